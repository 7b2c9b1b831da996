import { expect } from 'chai';
import { DisgoverError } from '../../../../../src/base/errors.ts';
import { limits } from '../../../../../src/base/limits.ts';
import { Notices } from '../../../../../src/dht/entities/contacts/confirm/notices.ts';
import { AskedHosts, answerAbout, hostedAt } from '../../../../support/asked-hosts.ts';

const MINUTE = 60_000;
const loser = hostedAt('host');

function told() {
  const world = new AskedHosts();
  const notices = new Notices({ ...world, options: world });
  for (let i = 0; i < 2; i++) notices.notifyLoser(world.copy(loser));
  return { world, notices };
}

describe('Notices', () => {
  it('tells a host once that it is outranked, and does not repeat it to one that is gone', async () => {
    for (const answer of [
      answerAbout(loser),
      new DisgoverError('DIAL_FAILED', 'refused', { cause: { code: 'ECONNREFUSED' } }),
    ]) {
      const { world, notices } = told();
      world.answers.set('host', answer);
      await world.runtime.advance(MINUTE);
      expect([world.pings.map(({ question }) => question?.isOutranked), notices.size]).to.deep.equal([
        [true],
        0,
      ]);
    }
  });

  it('tells a silent host soon after its return', async () => {
    const { world, notices } = told();
    await world.runtime.advance(2 * MINUTE);
    expect(notices.size).to.equal(1);
    world.answers.set('host', answerAbout(loser));
    await world.runtime.advance(20_000);
    expect(notices.size).to.equal(0);
  });

  it('gives up a host that stays silent', async () => {
    const { world, notices } = told();
    await world.runtime.advance(10 * MINUTE);
    const pings = world.pings.length;
    await world.runtime.advance(10 * MINUTE);
    // What remains is the check of a host that is given up, once a minute.
    expect([world.pings.length - pings, notices.size]).to.deep.equal([10, 0]);
  });

  it('runs a bounded number at once', () => {
    const { world, notices } = told();
    for (let i = 0; i < limits.noticesAtOnce; i++)
      notices.notifyLoser(world.copy(hostedAt('host', {}, `thing-${i}`)));
    expect(notices.size).to.equal(limits.noticesAtOnce);
  });
});
