import { expect } from 'chai';
import { Absence } from '../../../src/dht/registrar/absence.js';
import { idOf } from '../../support/ids.js';

const [a, b, c] = ['a', 'b', 'c'].map(idOf) as [ReturnType<typeof idOf>, ...ReturnType<typeof idOf>[]];

/** Whether the first answer after these nodes have failed ends an absence. */
function isBack(failed: readonly (typeof a | undefined)[], { known = 20, ms = 20_000 } = {}): boolean {
  let now = 0;
  const absence = new Absence(() => now);
  for (const id of failed) if (id !== undefined) absence.onFailed(id);
  now += ms;
  const outcome = absence.onAnswered(known);
  expect(absence.onAnswered(known), 'it is told once').to.equal(false);
  return outcome;
}

describe('Absence', () => {
  it('ends with the first answer after several nodes were silent for a while', () => {
    expect(isBack([a, b, c])).to.equal(true);
  });

  it('takes fewer nodes where no more are known', () => {
    expect(isBack([a], { known: 1 })).to.equal(true);
    expect(isBack([a], { known: 0 })).to.equal(true);
  });

  it('is none when few have failed, or one again and again, or for a moment', () => {
    expect(isBack([])).to.equal(false);
    expect(isBack([a, b])).to.equal(false);
    expect(isBack([a, a, a])).to.equal(false);
    expect(isBack([a, b, c], { ms: 5_000 })).to.equal(false);
  });
});
