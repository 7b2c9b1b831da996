import { expect } from 'chai';
import { DisgoverError } from '../../../../src/base/errors.ts';
import { Liveness } from '../../../../src/dht/kademlia/liveness/liveness.ts';
import { VirtualRuntime } from '../../../../src/testing/virtual-runtime.ts';
import { encodedNodeOf } from '../../../support/contacts.ts';

describe('a node that has said goodbye', () => {
  for (const { title, afterMs = 5_000, isInTable = false, isGone = false } of [
    { title: 'stays gone when a dial to its address times out', isGone: true },
    { title: 'can be unresponsive once it is back in the routing table', isInTable: true },
    { title: 'can be unresponsive after 30 s, since it may have restarted', afterMs: 30_000 },
  ])
    it(title, async () => {
      const runtime = new VirtualRuntime();
      const [liveness, node] = [new Liveness(runtime), encodedNodeOf('peer')];
      liveness.track(node);
      liveness.report(node, { type: 'left' });
      await runtime.advance(afterMs);
      liveness.recordFailure(node, new DisgoverError('TIMEOUT', 'no response'), isInTable);
      expect([liveness.isSurelyGone(node), liveness.isSilent(node)]).to.deep.equal([isGone, !isGone]);
    });
});
