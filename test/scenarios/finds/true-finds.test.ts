// @slow
// A find returns the arbiter's result for what the hosts have registered now. With k = 4, most of the 24 nodes
// neither host nor hold the id.

import { expect } from 'chai';
import { gSet } from '../../../arbiters/g-set.js';
import type { Contact, Disgover, FindOptions } from '../../../src/index.js';
import { canonicalText, compareText } from '../../../src/plugin.js';
import { PausableProcess } from '../../../src/testing/process.js';
import { expectCode } from '../../support/expect-code.js';
import { idOf } from '../../support/ids.js';
import { byDistance } from '../../support/owner-nodes.js';
import { SimulatedGroup, type StartOptions } from '../../support/simulated-group.js';

const id = idOf('db');
const K = 4;

const priorityOf = ({ data }: Contact) => Number(data);
const byPriority = {
  arbiter: (a: Contact | undefined, b: Contact) =>
    a && (priorityOf(a) - priorityOf(b) || compareText(canonicalText(a), canonicalText(b))) >= 0 ? a : b,
};
const byCounter = {
  arbiter: (a: Contact | undefined, b: Contact) => (a && Number(a.counter) > Number(b.counter) ? a : b),
};

/** The names of the nodes, closest to the id first. */
const closestFirst = (nodes: SimulatedGroup) => byDistance(nodes, 'db');

/** The hosts are the nodes furthest from the id. */
function farthest(nodes: SimulatedGroup): [Disgover, Disgover, Disgover] {
  return closestFirst(nodes)
    .slice(-3)
    .map((name) => nodes.get(name)) as never;
}

/** The different data that the nodes find. */
async function foundByAll(nodes: SimulatedGroup, options: FindOptions = {}): Promise<unknown[]> {
  const found = await Promise.all(nodes.all.map((node) => node.find(id, options)));
  return [...new Set(found.map((contact) => contact && canonicalText(contact.data)))];
}

function world(options: StartOptions, scenario: (world: SimulatedGroup) => Promise<void>): Promise<void> {
  const nodes = new SimulatedGroup(1, { k: K, ...options });
  return nodes.run(async () => {
    await nodes.startMany(24);
    await nodes.runtime.sleep(90_000);
    await scenario(nodes);
  });
}

describe('a backup', () => {
  it('is found at once by a fresh find when the primary is killed, and by any find after 30 s', () =>
    world(byPriority, async (nodes) => {
      const [primary, backup] = farthest(nodes);
      await primary.register({ id, data: 2 });
      expect((await backup.register({ id, data: 1 })).data).to.equal(2);
      expect(await foundByAll(nodes)).to.deep.equal(['2']);
      nodes.kill(primary);
      expect((await backup.find(id, { fresh: true }))?.data).to.equal(1);
      await nodes.runtime.sleep(30_000);
      expect(await foundByAll(nodes)).to.deep.equal(['1']);
    }));

  it('wins when it registers after the primary has closed', () =>
    world(byPriority, async (nodes) => {
      const [primary, backup] = farthest(nodes);
      await primary.register({ id, data: 2 });
      await primary.close();
      nodes.take(primary);
      expect((await backup.register({ id, data: 1 })).data).to.equal(1);
      expect(await foundByAll(nodes)).to.deep.equal(['1']);
    }));

  it('answers a ping with the primary while that lives, and then with itself', () =>
    world(byPriority, async (nodes) => {
      const [primary, backup, asker] = farthest(nodes);
      const own = await backup.register({ id, data: 1 });
      await primary.register({ id, data: 2 });
      await nodes.runtime.sleep(60_000);
      expect((await asker.ping(own))?.data).to.equal(2);
      nodes.kill(primary);
      expect((await asker.ping(own))?.data).to.equal(1);
    }));

  it('is displaced again by a primary that returns, if it has been found meanwhile', () =>
    world(byPriority, async (nodes) => {
      const [primary, backup, asker] = farthest(nodes);
      const displaced: unknown[] = [];
      backup.on('displaced', ({ standing }) => displaced.push(standing.data));
      await backup.register({ id, data: 1 });
      for (let round = 0; round < 2; round++) {
        await primary.register({ id, data: 2 });
        await nodes.runtime.sleep(5_000);
        await primary.unregister(id);
        await nodes.runtime.sleep(35_000);
        expect((await asker.find(id))?.data).to.equal(1);
        await nodes.runtime.sleep(5_000);
      }
      expect(displaced).to.deep.equal([2, 2]);
    }));

  it('wins while the primary is silent, and is displaced when that returns', () =>
    world(byPriority, async (nodes) => {
      const [primary, backup] = farthest(nodes);
      const displaced: unknown[] = [];
      backup.on('displaced', ({ standing }) => displaced.push(standing.data));
      await primary.register({ id, data: 2 });
      const heal = nodes.cutOff(primary);
      expect((await backup.register({ id, data: 1 })).data).to.equal(1);
      expect(displaced).to.deep.equal([]);
      heal();
      await nodes.runtime.sleep(30_000);
      expect(displaced).to.deep.equal([2]);
    }));
});

describe('a primary that one holder cannot reach', () => {
  it('is found by all others', () =>
    world(byPriority, async (nodes) => {
      const [primary, backup] = farthest(nodes);
      await primary.register({ id, data: 2 });
      await backup.register({ id, data: 1 });
      nodes.cutOff(closestFirst(nodes)[0] as string, { from: [primary] });
      await nodes.runtime.sleep(31_000);
      for (const node of nodes.all) expect((await node.find(id, { fresh: true }))?.data).to.equal(2);
    }));
});

describe('a new host that reaches neither the old one nor a holder', () => {
  it('is found by all, and the old host is displaced', () =>
    world({}, async (nodes) => {
      const [old, next] = farthest(nodes);
      const displaced: unknown[] = [];
      old.on('displaced', ({ standing }) => displaced.push(standing.data));
      await old.register({ id, data: 1 });
      nodes.cutOff(next, { from: [old, closestFirst(nodes)[0] as string] });
      await next.register({ id, data: 2 });
      await nodes.runtime.sleep(31_000);
      expect(displaced).to.deep.equal([2]);
      expect(await foundByAll(nodes)).to.deep.equal(['2']);
    }));
});

describe('a batch whose rivals do not fit into one reply', () => {
  it('follows the version of each', () =>
    world({}, async (nodes) => {
      const [old, next] = farthest(nodes);
      const names = Array.from({ length: 300 }, (_, i) => `e${i}`);
      await Promise.all(names.map((name) => old.register({ name, data: 'x'.repeat(2_500), vectorClock: 5 })));
      nodes.cutOff(old);
      const registered = await Promise.all(names.map((name) => next.register({ name })));
      expect([...new Set(registered.map(({ vectorClock }) => vectorClock))]).to.deep.equal([6]);
    }));
});

describe('a host that only dials, and is cut off while its entities move', () => {
  it('does not win them back with the versions for its new relays', () =>
    world({}, async (nodes) => {
      const host = await nodes.start('browser', ['node-0'], { listen: false });
      const next = nodes.get('node-5');
      const names = Array.from({ length: 12 }, (_, i) => `e${i}`);
      for (const name of names) await host.register({ name, data: 'old' });
      await nodes.runtime.sleep(3_000);
      const heal = nodes.cutOff('browser');
      await Promise.all(names.map((name) => next.register({ name, data: 'new' })));
      await nodes.runtime.sleep(10_000);
      heal();
      await nodes.runtime.sleep(40_000);
      for (const name of names) expect((await next.find({ name }, { fresh: true }))?.data).to.equal('new');
    }));
});

describe('a host that only dials, and an arbiter without versions', () => {
  it('is confirmed after all its relays have died, although the arbiter prefers its first contact', () => {
    const arbiter = (a: Contact | undefined, b: Contact) => (a && priorityOf(a) >= priorityOf(b) ? a : b);
    return world({ arbiter }, async (nodes) => {
      const host = await nodes.start('browser', ['node-0'], { listen: false });
      const { transport } = await host.register({ id, data: 1 });
      const relays = [transport].flat().map((address) => address?.via);
      for (const node of nodes.all) if (relays.includes(node.id)) nodes.kill(node);
      await nodes.runtime.sleep(60_000);
      expect(await foundByAll(nodes, { alive: true })).to.deep.equal(['1']);
    });
  });
});

describe('a host that has only heard of a better contact', () => {
  it('answers a ping with its own until that is confirmed', () =>
    world(byPriority, async (nodes) => {
      const [primary, backup, caller] = farthest(nodes);
      await primary.register({ id, data: 2 });
      nodes.cutOff(primary);
      const registered = backup.register({ id, data: 1 });
      await nodes.runtime.sleep(300);
      expect((await caller.ping({ ...backup.contact, id }))?.data).to.equal(1);
      await registered;
    }));
});

describe('an entity whose host is killed', () => {
  it('is found until its lifetime ends, but not with alive', () =>
    world({}, async (nodes) => {
      const [host] = farthest(nodes);
      await host.register({ id, data: 1 }, { ttlMs: 120_000 });
      nodes.kill(host);
      await nodes.runtime.sleep(31_000);
      expect(await foundByAll(nodes)).to.deep.equal(['1']);
      expect(await foundByAll(nodes, { alive: true })).to.deep.equal([undefined]);
      await nodes.runtime.sleep(90_000);
      expect(await foundByAll(nodes)).to.deep.equal([undefined]);
    }));

  it('has the contact of the next process, although that has registered an earlier version while alone', () =>
    world({}, async (nodes) => {
      const [host] = farthest(nodes);
      const name = nodes.nameOf(host);
      await host.register({ id, data: 9, vectorClock: 5 });
      nodes.kill(host);
      const next = await nodes.start(name);
      await next.register({ id, data: 1 });
      next.add(nodes.all[0]?.contact as Contact);
      await nodes.runtime.sleep(31_000);
      expect(await foundByAll(nodes)).to.deep.equal(['1']);
    }));
});

describe('a holder that was cut off', () => {
  it('serves an ended contact for 30 s at most, unless any age will do', () =>
    world({}, async (nodes) => {
      const [host] = farthest(nodes);
      const [holder = ''] = closestFirst(nodes);
      await host.register({ id, data: 1 });
      const heal = nodes.cutOff(holder);
      await host.unregister(id);
      await nodes.runtime.sleep(5_000);
      heal();
      expect((await nodes.get(holder).find(id, { maxAgeMs: Infinity }))?.data).to.equal(1);
      expect(await nodes.get(holder).find(id, { maxAgeMs: 1_000 })).to.equal(undefined);
    }));

  it('gets the announce that it has missed within seconds of its return', () =>
    world({}, async (nodes) => {
      const [host] = farthest(nodes);
      const holder = closestFirst(nodes)[K - 1] as string;
      const heal = nodes.cutOff(holder, { from: [host] });
      await host.register({ id, data: 1 });
      heal();
      await nodes.runtime.sleep(12_000);
      expect(nodes.get(holder).snapshot().collections).to.deep.include({
        name: 'held',
        size: 1,
        cap: 50_000,
      });
    }));
});

describe('hosts whose contacts tie', () => {
  it('are ranked by the order of their registrations at every node', () =>
    world(byCounter, async (nodes) => {
      const hosts = farthest(nodes);
      for (const [i, host] of [...hosts, hosts[0]].entries()) {
        expect((await host.register({ id, data: 9 - i, counter: 1 })).data).to.equal(9 - i);
        expect(await foundByAll(nodes, { fresh: true })).to.deep.equal([`${9 - i}`]);
      }
    }));
});

describe('a set that an arbiter of the user merges at a nested path', () => {
  it('is whole at its hosts and all others, and the arbiter sees no invented contact', () => {
    const membersOf = ({ data }: Contact) => (data as { pool: { members: number[] } })?.pool.members;
    const seen = new Set<string>();
    const arbiter = (a: Contact | undefined, b: Contact) => {
      if (a === undefined || a.id !== id) return b;
      for (const contact of [a, b]) seen.add(String(membersOf(contact)));
      return { id, data: { pool: { members: [...new Set([...membersOf(a), ...membersOf(b)])].sort() } } };
    };
    return world({ arbiter }, async (nodes) => {
      for (const [i, host] of farthest(nodes).entries())
        await host.register({ id, data: { pool: { members: [2 * i, 2 * i + 1] } } });
      await nodes.runtime.sleep(31_000);
      expect(await foundByAll(nodes)).to.deep.equal(['{"pool":{"members":[0,1,2,3,4,5]}}']);
      for (const members of seen)
        expect(members)
          .to.match(/^(0,1,?)?(2,3,?)?(4,5)?$/)
          .and.not.equal('');
    });
  });
});

describe('a node that reaches only one other', () => {
  it('rejects a find, and does not report a miss', () =>
    world({}, async (nodes) => {
      const [host, finder, other] = farthest(nodes);
      await host.register({ id, data: 1 });
      nodes.cutOff([finder, other]);
      for (let i = 0; i < 2; i++) {
        const outcome = await finder.find(id).then(
          () => 'resolved',
          ({ code }) => code,
        );
        expect(outcome).to.be.oneOf(['ERR_LOOKUP_TIMEOUT', 'ERR_NO_NODES']);
      }
    }));
});

describe('a holder that is cut off', () => {
  it('rejects a find, and does not return its old copy', () =>
    world({}, async (nodes) => {
      const [host] = farthest(nodes);
      await host.register({ id, data: 1 });
      const [name] = closestFirst(nodes) as [string];
      nodes.cutOff(name);
      await host.unregister(id);
      for (let i = 0; i < 4; i++) {
        await nodes.runtime.sleep(35_000);
        await expectCode(nodes.get(name).find(id), 'ERR_LOOKUP_TIMEOUT');
      }
    }));

  it('does not keep a closing host from withdrawing at the others', () =>
    world({}, async (nodes) => {
      const [host] = farthest(nodes);
      await host.register({ id, data: 1 });
      const heal = nodes.cutOff(closestFirst(nodes)[0] as string);
      await host.close();
      nodes.kill(host);
      heal();
      await nodes.runtime.sleep(31_000);
      expect(await foundByAll(nodes)).to.deep.equal([undefined]);
    }));
});

describe('a host with many registrations', () => {
  for (const listen of [true, false])
    it(`withdraws them all on closing, although a node is silent, if it ${listen ? 'listens' : 'only dials'}`, () =>
      world({ k: 20 }, async (nodes) => {
        const [finder, silent] = farthest(nodes);
        const host = await nodes.start('host', ['node-0'], { listen });
        const names = Array.from({ length: 100 }, (_, i) => `e${i}`);
        await Promise.all(names.map((name) => host.register({ name })));
        const heal = nodes.cutOff(silent);
        await host.close();
        nodes.kill(host);
        heal();
        await nodes.runtime.sleep(31_000);
        const found = await Promise.all(names.map((name) => finder.find({ name })));
        expect(found.filter(Boolean)).to.deep.equal([]);
      }));
});

describe('a host with short lifetimes that cannot reach some nodes', () => {
  for (const count of [14, 40])
    it(`keeps its ${count} registrations findable`, () =>
      world({ k: 8 }, async (nodes) => {
        const [host, finder] = farthest(nodes);
        const names = Array.from({ length: count }, (_, i) => `e${i}`);
        await Promise.all(names.map((name) => host.register({ name }, { ttlMs: 10_000 })));
        nodes.cutOff(host, { from: closestFirst(nodes).filter((_, i) => i % 4 === 0 && i < 20) });
        for (let second = 0; second < 25; second++) {
          await nodes.runtime.sleep(1_000);
          const found = await Promise.all(names.map((name) => finder.find({ name })));
          expect(found).not.to.include(undefined);
        }
      }));
});

describe('holders that restart with their ids, one after the other', () => {
  it('get their copies back', () =>
    world({ k: 12 }, async (nodes) => {
      await farthest(nodes)[0].register({ id, data: 1 });
      for (const name of closestFirst(nodes).slice(0, K)) {
        nodes.kill(nodes.get(name));
        const node = await nodes.start(name, [closestFirst(nodes).at(-1) as string]);
        await nodes.runtime.sleep(15_000);
        expect(node.snapshot().collections.find((one) => one.name === 'held')?.size, name).to.equal(1);
      }
    }));
});

describe('a set with leases and a silent host', () => {
  const leased = { ...gSet({ path: 'of', leases: true }), k: 8 };
  const fill = async (nodes: SimulatedGroup) => {
    const [first, second] = farthest(nodes);
    await first.register({ id, data: { of: ['a'] } });
    await second.register({ id, data: { of: ['b'] } });
    await nodes.runtime.sleep(31_000);
    return first;
  };

  it('lacks its part only in finds with `alive`', () =>
    world(leased, async (nodes) => {
      nodes.kill(await fill(nodes));
      expect(await foundByAll(nodes, { alive: true })).to.deep.equal(['{"of":["b"]}']);
      expect(await foundByAll(nodes)).to.deep.equal(['{"of":["a","b"]}']);
    }));

  it('lacks its part if most holders got the withdrawal', () =>
    world(leased, async (nodes) => {
      const host = await fill(nodes);
      const heal = nodes.cutOff(closestFirst(nodes).slice(0, 2));
      await host.close();
      nodes.kill(host);
      heal();
      await nodes.runtime.sleep(31_000);
      expect(await foundByAll(nodes)).to.deep.equal(['{"of":["b"]}']);
    }));
});

describe('a grow-only set whose hosts have all ended', () => {
  it('begins anew for the next register', () =>
    world(gSet({ path: 'of' }), async (nodes) => {
      const [first, second] = farthest(nodes);
      await first.register({ id, data: { of: ['a'] } });
      await first.unregister(id);
      expect((await second.register({ id, data: { of: ['b'] } })).data).to.deep.equal({ of: ['b'] });
    }));
});

describe('the options of a find', () => {
  it('are checked', () =>
    world({}, async (nodes) => {
      await expectCode(nodes.any().find(id, { maxAgeMs: -1 }), 'ERR_BAD_DURATION');
      await expectCode(nodes.any().find(id, { maxAgeMs: Number.NaN }), 'ERR_BAD_DURATION');
      await expectCode(nodes.any().find(id, { alive: 1 as never }), 'ERR_BAD_OPTION');
    }));
});

describe('a set', () => {
  for (const leases of [false, true])
    it(`keeps its members while the network doubles at once, ${leases ? 'with' : 'without'} leases`, () =>
      world({ k: 20, ...gSet({ path: 'of', leases }) }, async (nodes) => {
        for (const [i, host] of farthest(nodes).entries()) await host.register({ id, data: { of: [i] } });
        await nodes.runtime.sleep(40_000);
        await Promise.all(Array.from({ length: 30 }, (_, i) => nodes.start(`new-${i}`, ['node-0'])));
        for (let i = 0; i < 8; i++) {
          expect(await foundByAll(nodes, { maxAgeMs: 0 })).to.deep.equal(['{"of":[0,1,2]}']);
          await nodes.runtime.sleep(500);
        }
      }));

  it('without leases is missed with `alive` when all its hosts are dead', () =>
    world(gSet({ path: 'of' }), async (nodes) => {
      const hosts = farthest(nodes);
      for (const [i, host] of hosts.entries()) await host.register({ id, data: { of: [i] } });
      for (const host of hosts) nodes.kill(host);
      await nodes.runtime.sleep(40_000);
      expect(await foundByAll(nodes, { alive: true })).to.deep.equal([undefined]);
    }));
});

describe('a holder that was paused', () => {
  it('does not take an announce that has waited for it for a sign of life', () =>
    world({}, async (nodes) => {
      const { runtime } = nodes;
      const process = new PausableProcess(runtime);
      const name = closestFirst(nodes)[0] as string;
      await nodes.get(name).close();
      const holder = await nodes.start(name, [closestFirst(nodes)[1] as string], { runtime: process });
      const [host] = farthest(nodes);
      await runtime.sleep(30_000);
      // Only its timers stop, as if it had just resumed and read its input first.
      const resume = process.pause();
      await runtime.sleep(80_000);
      await host.register({ id, data: 1 });
      const others = closestFirst(nodes)
        .slice(1, K)
        .map((other) => nodes.get(other));
      for (const node of [host, ...others]) nodes.kill(node);
      resume();
      expect(await holder.find(id, { alive: true })).to.equal(undefined);
    }));
});

describe('a holder that has just been cut off', () => {
  it('rejects an alive find, instead of leaving out the members that it cannot confirm', () =>
    world(gSet({ path: 'of', leases: true }), async (nodes) => {
      const [old, young] = farthest(nodes);
      await old.register({ id, data: { of: ['old'] } });
      await nodes.runtime.sleep(40_000);
      await young.register({ id, data: { of: ['young'] } }, { ttlMs: 30_000 });
      const name = closestFirst(nodes)[K - 1] as string;
      await nodes.runtime.sleep(35_000);
      nodes.cutOff(name);
      const found = await nodes
        .get(name)
        .find(id, { alive: true })
        .catch(({ code }) => code);
      expect(found).to.be.oneOf(['ERR_NO_NODES', 'ERR_LOOKUP_TIMEOUT']);
    }));
});

describe('a find with a short deadline, in a slow network', () => {
  it('rejects or returns the primary, and never takes its host for silent', () => {
    const world = new SimulatedGroup(1, { k: K, ...byPriority }, { latencyMs: 50 });
    return world.run(async () => {
      await world.startMany(24);
      const [primary, standby] = farthest(world);
      await primary.register({ id, data: 2 });
      await standby.register({ id, data: 1 });
      await world.runtime.sleep(31_000);
      for (const timeoutMs of [150, 300, 380]) {
        await foundByAll(world, { fresh: true });
        const finds = world.all.map((node) =>
          node.find(id, { timeoutMs, maxAgeMs: 0 }).then(
            (contact) => contact?.data,
            ({ code }) => code,
          ),
        );
        expect([2, 'ERR_LOOKUP_TIMEOUT']).to.include.members([...new Set(await Promise.all(finds))]);
      }
    });
  });
});
