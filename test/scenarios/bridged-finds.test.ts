// Two transports with four bridges, which are cut off or busy.

import { expect } from 'chai';
import type { Disgover } from '../../src/index.js';
import { memory } from '../../transports/memory/index.js';
import { renamed } from '../support/renamed.js';
import { SimulatedNodes } from '../support/simulated-nodes.js';

const PORTS = { red: 1, blue: 2 };

async function startMixed(world: SimulatedNodes): Promise<void> {
  const { network } = world;
  for (let i = 0; i < 30; i++) {
    const types = i < 4 ? (['red', 'blue'] as const) : ([i % 2 === 0 ? 'red' : 'blue'] as const);
    const host = `n${i}`;
    const transport = types.map((type) => renamed(memory({ network, host, port: PORTS[type] }), type));
    await world.start(host, [], { transport, seeds: world.all.slice(0, 2).map(({ contact }) => contact) });
  }
}

describe('finds across transports, while most bridges are cut off and afterwards', () => {
  it('may reject, but miss no living entity', () => {
    const world = new SimulatedNodes(10, { k: 6 });
    const { runtime, network } = world;
    return world.run(async () => {
      await startMixed(world);
      const names = [...world.byName.keys()];
      const away = names.filter((_, i) => i < 3 || (i > 3 && runtime.integer(5) < 2));
      const staying = names.filter((name) => !away.includes(name));
      const anyNode = () => world.get(staying[runtime.integer(staying.length)] as string);
      for (let i = 0; i < 40; i++) await anyNode().register({ name: `e${i}` });
      await runtime.sleep(60_000);

      const outcomes: Promise<string>[] = [];
      const find = (node: Disgover) =>
        node.find({ name: `e${runtime.integer(40)}` }, { fresh: true }).then(
          (contact) => (contact === undefined ? 'missed' : 'found'),
          () => 'rejected',
        );
      const findFor = async (ms: number) => {
        for (let i = 0; i < ms / 50; i++) {
          outcomes.push(find(anyNode()));
          void find(world.get(away[runtime.integer(away.length)] as string));
          await runtime.sleep(50);
        }
      };
      await findFor(2_000);
      const heal = network.partition(away, staying);
      await findFor(5_000);
      heal();
      await findFor(10_000);
      expect(await Promise.all(outcomes)).not.to.include('missed');
    });
  });
});

describe('many finds at once, after a move to the other transport', () => {
  it('wait for the busy bridges, and return the new host', () => {
    const world = new SimulatedNodes(1, { k: 4 });
    return world.run(async () => {
      await startMixed(world);
      await world.runtime.sleep(30_000);
      const names = Array.from({ length: 16 }, (_, i) => `e${i}`);
      for (const name of names) await world.get('n4').register({ name, data: 'old' });
      for (const name of names) await world.get('n5').register({ name, data: 'new', vectorClock: 9 });
      await world.runtime.sleep(31_000);
      const found = await Promise.all(names.flatMap((name) => world.all.map((node) => node.find({ name }))));
      expect([...new Set(found.map((contact) => contact?.data))]).to.deep.equal(['new']);
    });
  });
});

describe('a register among two transports', () => {
  it('follows the version of a host that has crashed', () => {
    const world = new SimulatedNodes(1, { k: 4 });
    return world.run(async () => {
      await startMixed(world);
      await world.runtime.sleep(30_000);
      await world.get('n4').register({ name: 'e', vectorClock: 5 });
      world.network.crash('n4');
      expect((await world.get('n6').register({ name: 'e' })).vectorClock).to.equal(6);
    });
  });
});
