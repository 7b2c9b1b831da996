import { expect } from 'chai';
import { gSet } from '../../../../arbiters/g-set.ts';
import type { Disgover } from '../../../../src/index.ts';
import { expectCode } from '../../../support/expect-code.ts';
import { idOf } from '../../../support/ids.ts';
import { SimulatedGroup, type StartOptions } from '../../../support/simulated-group.ts';

const ids = Array.from({ length: 20 }, (_, i) => idOf(`entity-${i}`));

/** A call of `register` that the test can abort. */
interface Call {
  readonly id: string;
  readonly data: number;
  readonly isNew: boolean;
  readonly controller: AbortController;
  isUnderWay: boolean;
}

/** Makes calls at one host, and says by the simple rule what must be found afterwards: what the last call for an id has asked for. */
class Caller {
  readonly wanted = new Map<string, Call>();
  readonly calls: Call[] = [];
  readonly settled: Promise<unknown>[] = [];
  readonly #host: Disgover;

  constructor(host: Disgover) {
    this.#host = host;
  }

  register(id: string): void {
    const { wanted, calls } = this;
    const controller = new AbortController();
    const call = { id, data: calls.length, isNew: !wanted.has(id), controller, isUnderWay: true };
    const { signal } = controller;
    const end = () => {
      call.isUnderWay = false;
    };
    this.settled.push(this.#host.register({ id, data: call.data }, { signal }).then(end, end));
    calls.push(call);
    wanted.set(id, call);
  }

  unregister(id: string): void {
    this.settled.push(this.#host.unregister(id));
    this.wanted.delete(id);
  }

  /** What was not registered before is taken back. */
  abort(call: Call): void {
    call.controller.abort('enough');
    if (call.isUnderWay && this.wanted.get(call.id) === call) this.wanted.delete(call.id);
  }

  act(id: string, choice: number): void {
    const latest = this.calls.findLast((call) => call.id === id);
    if (choice < 4) this.register(id);
    else if (choice < 7 || latest === undefined) this.unregister(id);
    else if (latest.isNew) this.abort(latest);
  }
}

/** Calls for one id, or for all of them at once, which are swept, with random pauses between them. */
async function overlap(nodes: SimulatedGroup, steps: number, listen: boolean): Promise<void> {
  const { runtime } = nodes;
  await nodes.startMany(3);
  const host = await nodes.start('host', ['node-0'], { listen });
  const caller = new Caller(host);
  for (let step = 0; step < steps; step++) {
    const acted = runtime.integer(3) === 0 ? ids : [ids[runtime.integer(3)] as string];
    const choice = runtime.integer(8);
    for (const id of acted) caller.act(id, choice);
    await runtime.sleep(runtime.integer(80));
  }
  await Promise.all(caller.settled);
  await runtime.sleep(1_000);
  const data = (id: string) => caller.wanted.get(id)?.data;
  for (const node of nodes.all)
    for (const id of ids) expect((await node.find(id, { fresh: true }))?.data).to.equal(data(id));
}

/** What the holders have, whether its host runs or not. */
const HELD = { fresh: true, maxAgeMs: Number.POSITIVE_INFINITY };

describe('Registrar', () => {
  context('when calls for an id overlap', () => {
    for (const [where, listen, seeds] of [
      ['a node', true, [2, 4, 8]],
      ['a node that nobody can dial', false, [3, 8]],
    ] as const)
      for (const seed of seeds)
        it(`applies the last call at ${where}, seed ${seed}`, () => {
          const nodes = new SimulatedGroup(seed, {}, { latencyMs: { min: 1, max: 40 } });
          return nodes.run(() => overlap(nodes, 2 + (seed % 6), listen));
        });
  });

  context('when an entity begins and ends while no other node is known', () => {
    it('leaves nothing to send', async () => {
      const nodes = new SimulatedGroup(1);
      const id = idOf('thing');
      await nodes.run(async () => {
        const host = await nodes.start('host');
        for (let i = 0; i < 3; i++) {
          await host.register({ id });
          await host.unregister(id);
        }
        const owed = host
          .snapshot()
          .collections.filter(({ name }) => /republications|withdrawals/.test(name));
        expect(owed.map(({ size }) => size)).to.deep.equal([0, 0]);
      });
    });
  });

  context('when an entity ends while its host has lost all other nodes', () => {
    for (const [times, often] of [
      [1, ''],
      [2, ', also when it ends twice'],
    ] as const)
      it(`is withdrawn as soon as there is one again${often}`, async () => {
        const nodes = new SimulatedGroup(1);
        const id = idOf('thing');
        await nodes.run(async () => {
          await nodes.startMany(4);
          const host = await nodes.start('host', ['node-0'], { strict: false });
          await host.register({ id });
          nodes.cutOff('host', {
            from: nodes.all.slice(0, 4).map(({ id }) => Buffer.from(id, 'base64').toString()),
          });
          for (const { id } of nodes.all) await host.find(id, { fresh: true }).catch(() => undefined);
          await nodes.runtime.sleep(60_000);
          expect(host.routing.size).to.equal(0);
          for (let i = 1; i < times; i++) {
            await host.unregister(id);
            await host.register({ id });
          }
          expect(await host.unregister(id)).to.equal(true);
          nodes.heal();
          await nodes.runtime.sleep(120_000);
          expect(await nodes.get('node-1').find(id, { fresh: true })).to.equal(undefined);
        });
      });
  });

  context('when nodes have joined that are closer than some of the holders', () => {
    for (const count of [4, ids.length])
      it(`withdraws ${count} entities at all nodes that hold them`, async () => {
        const nodes = new SimulatedGroup(1, { k: 4 });
        await nodes.run(async () => {
          await nodes.startMany(8);
          await nodes.runtime.sleep(60_000);
          const host = nodes.get('node-3');
          const entities = ids.slice(0, count);
          await Promise.all(entities.map((id) => host.register({ id })));
          for (const name of ['late', 'later']) await nodes.start(name, ['node-0']);
          await nodes.runtime.sleep(60_000);
          await Promise.all(entities.map((id) => host.unregister(id)));
          for (const node of nodes.all)
            for (const id of entities) expect(await node.find(id)).to.equal(undefined);
        });
      });
  });

  context('when a registration has a ttlMs', () => {
    const ttlMs = 30_000;
    for (const [where, listen] of [
      ['a node', true],
      ['a node that nobody can dial', false],
    ] as const)
      it(`is found for as long as its host lives, and not much longer, at ${where}`, async () => {
        const nodes = new SimulatedGroup(1);
        await nodes.run(async () => {
          await nodes.startMany(5);
          const host = await nodes.start('host', ['node-0'], { listen });
          const id = idOf('short');
          await host.register({ id, data: 1 }, { ttlMs });
          await host.register({ id: idOf('usual') });
          const others = nodes.all.filter((node) => node !== host);
          for (const sleepMs of [0, 40_000, 300_000]) {
            await nodes.runtime.sleep(sleepMs);
            for (const node of others) expect((await node.find(id))?.data).to.equal(1);
          }
          nodes.kill('host');
          await nodes.runtime.sleep(ttlMs + 5_000);
          for (const node of others) expect(await node.find(id, HELD)).to.equal(undefined);
          expect((await others[0]?.find(idOf('usual'), HELD))?.id).to.equal(idOf('usual'));
        });
      });

    it('is announced in a sweep with others, each for its own time', async () => {
      const nodes = new SimulatedGroup(1);
      await nodes.run(async () => {
        await nodes.startMany(5);
        const host = await nodes.start('host', ['node-0']);
        const all = ids.map((id, i) => host.register({ id }, i % 2 === 0 ? { ttlMs } : {}));
        await Promise.all(all);
        nodes.kill('host');
        await nodes.runtime.sleep(ttlMs + 5_000);
        for (const [i, id] of ids.entries())
          expect((await nodes.get('node-2').find(id, HELD)) === undefined, id).to.equal(i % 2 === 0);
      });
    });

    it('has the usual time again when it is registered without one', async () => {
      const nodes = new SimulatedGroup(1);
      await nodes.run(async () => {
        await nodes.startMany(3);
        const host = nodes.get('node-0');
        const id = idOf('thing');
        await host.register({ id }, { ttlMs });
        await host.register({ id });
        nodes.kill('node-0');
        await nodes.runtime.sleep(2 * ttlMs);
        expect((await nodes.get('node-2').find(id, HELD))?.id).to.equal(id);
      });
    });
  });

  context('when the node closes', () => {
    const id = idOf('thing');
    const closing = (
      options: StartOptions,
      scenario: (nodes: SimulatedGroup, host: Disgover) => Promise<void>,
    ) => {
      const nodes = new SimulatedGroup(1, options);
      return nodes.run(async () => {
        await nodes.startMany(5);
        await scenario(nodes, nodes.get('node-4'));
      });
    };
    const found = async (nodes: SimulatedGroup, id: string) =>
      (await nodes.get('node-1').find(id, HELD))?.data;

    it('withdraws what it has registered, many in a sweep', () =>
      closing({}, async (nodes, host) => {
        await Promise.all([...ids, id].map((id) => host.register({ id, data: 1 })));
        const { frames } = nodes.network.counts;
        await host.close();
        expect(nodes.network.counts.frames - frames).to.be.below(2 * ids.length);
        for (const each of [...ids, id]) expect(await found(nodes, each)).to.equal(undefined);
      }));

    it('leaves it to expire where withdrawOnClose is false', () =>
      closing({ withdrawOnClose: false }, async (nodes, host) => {
        await host.register({ id, data: 1 });
        await host.close();
        expect(await found(nodes, id)).to.equal(1);
      }));

    it('withdraws nothing with withdraw: false', () =>
      closing({}, async (nodes, host) => {
        await host.register({ id, data: 1 });
        await host.close({ withdraw: false });
        expect(await found(nodes, id)).to.equal(1);
      }));

    it('does not withdraw an entity that has moved to another host', () =>
      closing({}, async (nodes, host) => {
        await host.register({ id, data: 'here' });
        await nodes.get('node-2').register({ id, data: 'there' });
        await host.close();
        expect(await found(nodes, id)).to.equal('there');
      }));

    it('does not withdraw a set that other hosts share', () =>
      closing(gSet({ path: 'workers' }), async (nodes, host) => {
        await host.register({ id, data: { workers: { a: 1 } } });
        await nodes.get('node-2').register({ id, data: { workers: { b: 1 } } });
        await host.close();
        expect(await found(nodes, id)).to.deep.equal({ workers: { a: 1, b: 1 } });
      }));

    it('completes a running unregister, and rejects a running register', () =>
      closing({}, async (nodes, host) => {
        await host.register({ id, data: 1 });
        const gone = host.unregister(id);
        const refused = expectCode(host.register({ id: idOf('late') }), 'ERR_CLOSED');
        await host.close();
        expect(await gone).to.equal(true);
        await refused;
        for (const each of [id, idOf('late')]) expect(await found(nodes, each)).to.equal(undefined);
      }));

    it('waits only briefly for nodes that do not answer', () =>
      closing({}, async (nodes, host) => {
        await host.register({ id });
        for (const name of nodes.byName.keys()) if (name !== 'node-4') nodes.pause(name);
        const startMs = nodes.runtime.now();
        await Promise.all([host.close(), host.close()]);
        expect(nodes.runtime.now() - startMs).to.be.within(100, 1_600);
      }));

    it('withdraws nothing when it has crashed, and takes no time for it', () =>
      closing({}, async (nodes, host) => {
        await host.register({ id, data: 1 });
        // Not `kill`, which would close the node itself.
        nodes.network.crash('node-4');
        const startMs = nodes.runtime.now();
        await host.close();
        expect(nodes.runtime.now() - startMs).to.be.below(100);
        expect(await found(nodes, id)).to.equal(1);
      }));
  });
});
