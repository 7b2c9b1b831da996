// @slow
// Behind a proxy that hangs up, requests fail within a round trip. No timeout then tells a claimant that it is cut off.

import { expect } from 'chai';
import { expectCode } from '../../support/expect-code.js';
import { amongOwners, byDistance, claimAll, claimAt } from '../../support/owners.js';

describe('a claim that a cut interrupts, behind a proxy that hangs up', () => {
  for (const holders of [1, 2])
    for (const afterMs of [0, 7])
      it(`has one owner if the cut comes after ${afterMs} ms, and leaves the claimant ${holders} of 3 holders`, () =>
        amongOwners(
          async (nodes) => {
            Object.assign(nodes.network, { cuts: 'hang-up', latencyMs: 5 });
            const hosts = byDistance(nodes);
            const [claimant, rival] = hosts.slice(-2) as [string, string];
            const terms = { leaseMs: 20_000 };
            // The first renewal of this lease reaches a majority just before the cut.
            await claimAll(nodes, claimant, ['other'], { leaseMs: 2_000 });
            await nodes.runtime.sleep(600);
            nodes.runtime.setTimer(afterMs, () => nodes.cutOff([claimant, ...hosts.slice(0, holders)]));
            const first = claimAt(nodes, claimant, terms).catch(() => undefined);
            await nodes.runtime.sleep(1_000);
            const second = await claimAt(nodes, rival, terms);
            expect([(await first)?.stillOwns() ?? false, second.stillOwns()]).to.deep.equal([false, true]);
          },
          { count: 8 },
        ));

  it('does not ignore an unresponsive holder because of a majority from before the cut', () =>
    amongOwners(
      async (nodes) => {
        Object.assign(nodes.network, { cuts: 'hang-up', latencyMs: 5 });
        const hosts = byDistance(nodes);
        const claimant = hosts.at(-1) as string;
        await claimAll(nodes, claimant, ['other'], { leaseMs: 2_000 });
        await nodes.runtime.sleep(600);
        nodes.cutOff([claimant, ...hosts.slice(1, 4)]);
        await nodes
          .get(claimant)
          .ping(nodes.get(hosts[0] as string).contact)
          .catch(() => {});
        await nodes.runtime.sleep(100);
        await expectCode(claimAt(nodes, claimant, { leaseMs: 20_000 }), 'ERR_CLAIM_UNDECIDED');
      },
      { count: 9 },
    ));
});
