import { expect } from 'chai';
import sinon from 'sinon';
import { DisgoverError } from '../../../../src/base/errors.ts';
import { limits } from '../../../../src/base/limits.ts';
import { Alarms } from '../../../../src/base/runtime/alarms.ts';
import { ElapsedClock } from '../../../../src/base/runtime/elapsed-clock.ts';
import { RepublishTriggers } from '../../../../src/dht/entities/host/republish-triggers.ts';
import { Liveness } from '../../../../src/dht/kademlia/liveness/liveness.ts';
import { VirtualRuntime } from '../../../../src/testing/virtual-runtime.ts';
import { encodedNodeOf } from '../../../support/contacts.ts';
import { idOf } from '../../../support/ids.ts';
import { SimulatedGroup } from '../../../support/simulated-group.ts';

function triggersWith(tableSize: number, registrations = { size: 1 }) {
  const runtime = new VirtualRuntime();
  const announcer = {
    announce: sinon.spy(),
    republish: sinon.spy(),
    republishThrottled: sinon.spy(),
    republishAll: sinon.spy(),
  };
  const relayed = { ids: [], isOutdated: () => false };
  const triggers = new RepublishTriggers({
    registrations,
    runtime,
    alarms: new Alarms(runtime),
    elapsed: new ElapsedClock(runtime),
    routing: { size: tableSize },
    announcer,
    relayed,
  });
  return { runtime, triggers, republishAll: announcer.republishAll };
}

/** How often everything is republished when these nodes fail, and two answers follow. */
async function republishesAfter(failed: string[], { known = 20, ms = 20_000 } = {}): Promise<number> {
  const { runtime, triggers, republishAll } = triggersWith(known);
  const liveness = new Liveness(runtime);
  for (const name of failed)
    liveness.recordFailure(encodedNodeOf(name), new DisgoverError('TIMEOUT', 'x'), true);
  await runtime.advance(ms);
  for (const name of ['a', 'b']) {
    const outage = liveness.recordResponse(encodedNodeOf(name), runtime.now());
    if (outage !== undefined) triggers.onOutageEnded(outage);
  }
  return republishAll.callCount;
}

describe('RepublishTriggers', () => {
  it('republishes once with the first answer after several nodes were silent for a while', async () => {
    expect(await republishesAfter(['a', 'b', 'c'])).to.equal(1);
  });

  it('needs fewer silent nodes if it knows fewer', async () => {
    expect(await republishesAfter(['a'], { known: 1 })).to.equal(1);
    expect(await republishesAfter(['a'], { known: 0 })).to.equal(1);
  });

  it('ignores a few failures, repeated failures of one node, and a short silence', async () => {
    expect(await republishesAfter([])).to.equal(0);
    expect(await republishesAfter(['a', 'b'])).to.equal(0);
    expect(await republishesAfter(['a', 'a', 'a'])).to.equal(0);
    expect(await republishesAfter(['a', 'b', 'c'], { ms: 5_000 })).to.equal(0);
  });

  for (const change of ['added', 'removed'] as const)
    it(`republishes each time that half of the routing table was ${change}`, () => {
      const { triggers, republishAll } = triggersWith(20);
      for (let changes = 1; changes <= 22; changes++) {
        triggers.onTableChanged(change);
        expect(republishAll.callCount).to.equal(Math.floor(changes / 10));
      }
    });

  it('forgets changes of the routing table after one republish period', async () => {
    const { runtime, triggers, republishAll } = triggersWith(20);
    for (let i = 0; i < 9; i++) triggers.onTableChanged('added');
    await runtime.advance(limits.republishMs + 1);
    triggers.onTableChanged('added');
    expect(republishAll.callCount).to.equal(0);
  });
});

describe('a group whose nodes are restarted, one after the other', () => {
  it('finds at any time what the one host that is not restarted has registered', async () => {
    const nodes = new SimulatedGroup(1, { k: 3 }, { latencyMs: 10 });
    await nodes.run(async () => {
      await nodes.startMany(8);
      const ids = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => idOf(name));
      for (const id of ids) await nodes.get('node-0').register({ id });
      for (let i = 1; i < 8; i++) {
        await nodes.get(`node-${i}`).close();
        const node = await nodes.start(`node-${i}`, [`node-${i === 1 ? 2 : 1}`], { id: idOf(`again-${i}`) });
        await nodes.runtime.sleep(10_000);
        for (const id of ids) expect(await node.find(id, { fresh: true }), `after ${i}`).to.include({ id });
      }
    });
  });
});

describe('a node that hosts nothing', () => {
  it('does not count the changes of its table, so that one later join republishes nothing', () => {
    const registrations = { size: 0 };
    const { triggers, republishAll } = triggersWith(20, registrations);
    for (let i = 0; i < 9; i++) triggers.onTableChanged('added');
    registrations.size = 1;
    triggers.onTableChanged('added');
    expect(republishAll.callCount).to.equal(0);
  });
});

describe('a sleep of the machine', () => {
  it('republishes everything, once', () => {
    const { runtime, triggers, republishAll } = triggersWith(20);
    runtime.shiftClock(61_000);
    triggers.onTick();
    triggers.onTick();
    expect(republishAll.callCount).to.equal(1);
  });

  it('is not assumed if the clock is set back, or slightly forward', () => {
    const { runtime, triggers, republishAll } = triggersWith(20);
    for (const ms of [-3_600_000, 5_000]) {
      runtime.shiftClock(ms);
      triggers.onTick();
    }
    expect(republishAll.callCount).to.equal(0);
  });
});
