import { expect } from 'chai';
import { Alarms } from '../../../../../src/base/runtime/alarms.js';
import { ElapsedClock } from '../../../../../src/base/runtime/elapsed-clock.js';
import { Leases, type LeasesDeps } from '../../../../../src/dht/features/claim/owner/leases.js';
import { Liveness } from '../../../../../src/dht/kademlia/liveness/liveness.js';
import { VirtualRuntime } from '../../../../../src/testing/virtual-runtime.js';
import { encodedNodeOf } from '../../../../support/contacts.js';

describe('Leases', () => {
  it('ends a lease in time although its slow ballot began before that of a running lease', async () => {
    const runtime = new VirtualRuntime();
    const cutOff = {
      options: { runtime, k: 20 },
      elapsed: new ElapsedClock(runtime),
      alarms: new Alarms(runtime),
      self: { contact: encodedNodeOf('own') },
      routing: { verifyWaitingNodes() {}, closest: () => ['a', 'b', 'c'].map((name) => encodedNodeOf(name)) },
      liveness: new Liveness(runtime),
      peers: { offerConnectedPeers() {} },
      majority: { ping: async () => {} },
      registrar: { relays: [] },
    };
    const [slowAt, quickAt] = [runtime.now(), runtime.now() + 4_000];
    const endedAfterMs: number[] = [];
    const endExpired = () => {
      endedAfterMs.push(runtime.now() - slowAt);
      return quickAt;
    };
    const leases = new Leases(cutOff as unknown as LeasesDeps, { endExpired, endUnfinished() {}, end() {} });
    const terms = { leaseMs: 5_000, isResumable: false };
    await runtime.advance(4_000);
    leases.add(terms, quickAt);
    leases.add(terms, slowAt);
    await runtime.advance(2_000);
    expect(endedAfterMs[0]).to.be.within(4_500, 4_600);
  });
});
