// A bridge or a gateway keeps the lease of its own search, and passes its end on.

import { expect } from 'chai';
import type { Disgover } from '../../../src/index.ts';
import { memory } from '../../../transports/memory/index.ts';
import { inNetwork, renamed } from '../../../transports/sockets/in-network.ts';
import { recordWatch } from '../../support/record-watch.ts';
import { SimulatedGroup } from '../../support/simulated-group.ts';
import { isSearch, K, name, Readers, sentDuring } from './readers.ts';

/** Starts five nodes of another transport or of a local network, behind the nodes that have both. */
async function startSide(group: SimulatedGroup, kind: 'bridge' | 'gateway', side: string, entrances = 1) {
  const inside = (host: string) =>
    (kind === 'bridge' ? renamed : inNetwork)(memory({ network: group.network, host, port: 2 }), side);
  const seeds = [];
  for (let i = 0; i < entrances; i++) {
    const host = `${side}-${kind}-${i}`;
    const transport = [group.transportOf(host), inside(host)];
    seeds.push((await group.start(host, ['node-0'], { transport })).contact);
  }
  const nodes: Disgover[] = [];
  for (const host of [0, 1, 2, 3, 4].map((i) => `${side}-${i}`))
    nodes.push(await group.start(host, [], { transport: inside(host), seeds }));
  return nodes;
}

type Sides = Record<'outer' | 'north' | 'south', readonly Disgover[]>;

const withSides =
  (
    kind: 'bridge' | 'gateway',
    story: (group: SimulatedGroup, sides: Sides) => Promise<void>,
    entrances = 1,
    seed = 1,
  ) =>
  () =>
    new SimulatedGroup(seed, { k: K }, { latencyMs: { min: 1, max: 9 } }).run(async (group) => {
      await group.startMany(8);
      const outer = group.all.slice(3);
      const north = await startSide(group, kind, 'north', entrances);
      const south = kind === 'gateway' ? await startSide(group, kind, 'south', entrances) : [];
      await group.runtime.sleep(40_000);
      await story(group, { outer, north, south });
    });

const WAYS = [
  ['bridge', 'outer', 'north'],
  ['bridge', 'north', 'outer'],
  ['gateway', 'outer', 'north'],
  ['gateway', 'north', 'outer'],
  ['gateway', 'north', 'south'],
] as const;

for (const [kind, from, to] of WAYS)
  describe(`through a ${kind}, from the ${from} nodes to the ${to} ones${from === 'outer' ? ' @slow' : ''}`, () => {
    for (const by of ['find', 'watch'] as const) {
      it(
        `${by} shows each change within a second`,
        withSides(kind, async (group, sides) => {
          const [first, second] = sides[from] as [Disgover, Disgover];
          const readers = new Readers(group, sides[to], by);
          await readers.getSoon(undefined);
          for (const [change, make, data] of [
            ['a new name', () => first.register({ name, data: 1 }), 1],
            ['an update', () => first.register({ name, data: 2 }), 2],
            ['a move', () => second.register({ name, data: 3 }).then(() => first.unregister({ name })), 3],
            ['an unregister', () => second.unregister({ name }), undefined],
            ['a return', () => first.register({ name, data: 4 }), 4],
            ['a kill', () => group.kill(first), undefined],
          ] as const) {
            await make();
            await readers.getSoon(data, change);
          }
        }),
      );

      it(
        `${by} shows a change within a second, after a ${kind} was killed @slow`,
        withSides(
          kind,
          async (group, sides) => {
            const host = sides[from][0] as Disgover;
            await host.register({ name, data: 1 });
            const readers = new Readers(group, sides[to], by);
            await readers.getSoon(1);
            group.kill(`north-${kind}-0`);
            await readers.keepGetting(1, 3_000);
            await host.register({ name, data: 2 });
            await readers.getSoon(2);
          },
          2,
        ),
      );
    }

    it(
      'an idle watch does not search, and still shows a change after two minutes @slow',
      withSides(kind, async (group, sides) => {
        const host = sides[from][0] as Disgover;
        await host.register({ name, data: 1 });
        const readers = new Readers(group, sides[to].slice(-1), 'watch');
        await group.runtime.sleep(20_000);
        const sent = await sentDuring(group, () => group.runtime.sleep(100_000));
        expect(sent.filter(isSearch)).to.have.length(0);
        await host.register({ name, data: 2 });
        await readers.getSoon(2);
      }),
    );
  });

describe('beside two gateways, the watches of names of their own network', () => {
  it(
    'do not search while nothing changes',
    withSides('gateway', async (group, { outer }) => {
      const [host, watcher] = outer as [Disgover, Disgover];
      const names = ['a', 'b', 'c', 'd', 'e'];
      for (const name of names) await host.register({ name, data: 1 });
      const watches = names.map((name) => recordWatch(group, watcher, name));
      await group.runtime.sleep(20_000);
      const sent = await sentDuring(group, () => group.runtime.sleep(40_000));
      expect(sent.filter(isSearch)).to.have.length(0);
      await host.register({ name: 'c', data: 2 });
      await group.runtime.sleep(1_000);
      expect(watches.map((seen) => seen.at(-1)?.contact?.data)).to.deep.equal([1, 1, 2, 1, 1]);
    }),
  );
});

describe('gateways that watch the same name', () => {
  it('come to rest after a change, even if a search is quicker than a notice', () =>
    new SimulatedGroup(1, { k: K }, { latencyMs: 0.2 }).run(async (group) => {
      await group.startMany(5);
      const sites = ['north', 'south', 'west', 'east'];
      for (const site of sites) await startSide(group, 'gateway', site);
      await group.runtime.sleep(20_000);
      await group.get('node-3').register({ name, data: 1 });
      const readers = new Readers(
        group,
        sites.map((site) => group.get(`${site}-gateway-0`)),
        'watch',
      );
      await readers.getSoon(1);
      await group.get('node-3').register({ name, data: 2 });
      await readers.getSoon(2);
      await group.runtime.sleep(4_000);
      expect((await sentDuring(group, () => group.runtime.sleep(2_000))).filter(isSearch)).to.have.length(0);
    }));
});

describe('more watches than a bridge searches for at once', () => {
  for (const data of [1, undefined])
    it(
      `come to rest, if their names ${data ? 'exist' : 'do not exist'}`,
      withSides(
        'bridge',
        async (group, { outer, north }) => {
          const names = Array.from({ length: 60 }, (_, i) => `db-${i}`);
          if (data) await Promise.all(names.map((name) => outer[0]?.register({ name, data })));
          const watches = names.map((name) => recordWatch(group, north[0] as Disgover, name));
          await group.runtime.sleep(5_000);
          expect(watches.map((seen) => seen.map(({ contact }) => contact?.data))).to.deep.equal(
            names.map(() => [data]),
          );
          const sent = await sentDuring(group, () => group.runtime.sleep(20_000));
          expect(sent.filter(isSearch)).to.have.length(0);
        },
        3,
      ),
    );
});

describe("while another site's gateway is down, a find behind a gateway", () => {
  it(
    'shows a change of an outer name within a second',
    withSides('gateway', async (group, { outer, north }) => {
      const host = outer[0] as Disgover;
      await host.register({ name, data: 1 });
      group.kill('south-gateway-0');
      const readers = new Readers(group, north);
      await readers.getSoon(1);
      await host.register({ name, data: 2 });
      await readers.getSoon(2);
    }),
  );
});

describe("when one of a site's two gateways is killed, the outer readers of its name", () => {
  // With this seed and name, one reader asks the dead gateway, and after it that of the other site.
  const [seed, name] = [3, 'db3'];

  it(
    'keep getting it through the other one',
    withSides(
      'gateway',
      async (group, { outer, north }) => {
        const found = () => Promise.all(outer.map(async (node) => (await node.find({ name }))?.data));
        await north[0]?.register({ name, data: 1 });
        await group.runtime.sleep(1_000);
        await found();
        group.kill('north-gateway-0');
        for (let i = 0; i < 6; i++) {
          const [data] = await Promise.all([found(), group.runtime.sleep(250)]);
          expect(data).to.deep.equal(outer.map(() => 1));
        }
      },
      2,
      seed,
    ),
  );
});
