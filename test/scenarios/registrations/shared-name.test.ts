import { expect } from 'chai';
import { byRank } from '../../../arbiters/vector-clock.js';
import { SimulatedGroup, type StartOptions } from '../../support/simulated-group.js';

/** The conditions of the earlier host after each of the minutes, if the later one closes after the last but one. */
async function conditionsOf(options: StartOptions, minutes: readonly number[]): Promise<unknown[]> {
  const seen: unknown[] = [];
  await new SimulatedGroup(1, options).run(async (group) => {
    await group.startMany(4);
    for (const host of ['node-1', 'node-2']) await group.get(host).register({ name: 'billing', data: host });
    for (const [i, count] of minutes.entries()) {
      if (i === minutes.length - 1) await group.take('node-2').close();
      await group.runtime.sleep(count * 60_000);
      const { warnings } = group.get('node-1').snapshot();
      seen.push(warnings.some(({ condition }) => condition === 'nameShared'));
    }
  });
  return seen;
}

describe('a host whose name another running host has registered too', () => {
  it('is told after minutes, until the other one has gone', async () =>
    expect(await conditionsOf({}, [1, 2, 3])).to.deep.equal([false, true, false]));

  it('is not told if it loses to an arbiter of the application', async () => {
    const rank = byRank((contact) => Number(contact.data === 'node-2'));
    expect(await conditionsOf(rank, [5, 1])).to.deep.equal([false, false]);
  });
});
