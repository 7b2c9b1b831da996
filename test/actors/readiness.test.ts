import { expect } from 'chai';
import { Reachability } from '../../src/actors/reachability/reachability.js';
import type { Disgover } from '../../src/index.js';
import { hostRange } from '../support/owners.js';
import type { SimulatedGroup } from '../support/simulated-group.js';
import { type Host, hostAt, ownerAt, withHosts } from './with-hosts.js';

const [FIRST, SECOND, THIRD] = hostRange(1, 4) as [string, string, string];
const reasonsOf = (host: Host) => host.readiness().reasons.map(({ name }) => name);
const firstKindAt = (node: Disgover) => Reachability.allAt(node)[0] as Reachability;

/** All probers fail to reach the first host, and the second complains about its rooms. */
function block(nodes: SimulatedGroup, complaint: 'unreached' | 'unanswered' = 'unreached'): Promise<void> {
  for (const { endpoints } of Reachability.allAt(nodes.get(FIRST)))
    endpoints.add({ ask: async () => false, overloadedAt: () => -Infinity });
  firstKindAt(nodes.get(SECOND)).complain(nodes.get(FIRST).contact, complaint);
  return nodes.runtime.sleep(10_000);
}

describe('the readiness of a host', () => {
  it(
    'ends when a drain begins, and has the reasons of its node',
    withHosts(async ([host], _log, nodes) => {
      expect(host.readiness()).to.deep.equal({ isReady: true, reasons: [] });
      void host.drain();
      expect([host.readiness().isReady, reasonsOf(host)]).to.deep.equal([false, ['draining']]);
      await nodes.get(FIRST).close();
      expect(reasonsOf(host)).to.deep.equal(['closed', 'draining']);
    }),
  );

  it(
    'ends for each kind at an unreachable url that has successors',
    withHosts(async ([rooms], log, nodes) => {
      for (const host of [SECOND, THIRD])
        for (const prefix of ['cart/', 'gateway/']) hostAt(nodes, host, log, { prefix });
      const others = [
        { prefix: 'cart/' },
        { prefix: 'only-here/' },
        { prefix: 'gateway/', maxActors: 0 },
      ].map((options) => hostAt(nodes, FIRST, log, options));
      await rooms.locate('a');
      await block(nodes);
      expect([rooms, ...others].map(reasonsOf)).to.deep.equal([['unreachable'], ['unreachable'], [], []]);
      expect(log).to.include(`${FIRST} has stopped a: drain`);
      expect(await ownerAt(rooms)).to.be.oneOf([SECOND, THIRD]);
    }),
  );

  it(
    'is not doubted while a slow handler explains its silence',
    withHosts(async ([host], _log, nodes) => {
      const poll = { isAnswered: false };
      firstKindAt(nodes.get(FIRST)).onRequest(poll);
      await nodes.runtime.sleep(3_000);
      await block(nodes, 'unanswered');
      expect(reasonsOf(host)).to.deep.equal([]);
      poll.isAnswered = true;
      await block(nodes, 'unanswered');
      expect(reasonsOf(host)).to.deep.equal(['unreachable']);
    }),
  );
});
