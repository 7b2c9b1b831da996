import { expect } from 'chai';
import type { Disgover } from '../../../src/index.js';
import { groups, strangers } from '../../support/one-group.js';
import { ScriptedSource } from '../../support/scripted-source.js';
import { addressOf, SimulatedGroup, type StartOptions } from '../../support/simulated-group.js';
import { sized } from '../../support/size.js';

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
/** A crowd has more nodes than k. */
const [CROWD, K] = sized([12, 8], [30, 20]);
const BURST = sized(50, 100);

/** When each host is dialled from now on, by its name. */
function recordDials(nodes: SimulatedGroup): Map<string, number[]> {
  const dialled = new Map<string, number[]>();
  const { network, runtime } = nodes;
  const connect = network.connect.bind(network);
  network.connect = (from, to, ...rest) => {
    dialled.set(to.host, [...(dialled.get(to.host) ?? []), runtime.now()]);
    return connect(from, to, ...rest);
  };
  return dialled;
}

/** Starts as many, named after `prefix`, within `windowMs`. Resolves when each has started. */
function startCrowd(
  nodes: SimulatedGroup,
  prefix: string,
  count: number,
  windowMs: number,
  seeds: readonly string[],
  options: StartOptions = {},
): Promise<Disgover[]> {
  return Promise.all(
    Array.from({ length: count }, async (_, i) => {
      await nodes.runtime.sleep(nodes.runtime.integer(windowMs + 1));
      return nodes.start(`${prefix}${i}`, seeds, options);
    }),
  );
}

/** Starts a node with these in the place of seeds. */
function startWith(
  nodes: SimulatedGroup,
  name: string,
  ...seeds: NonNullable<StartOptions['seeds']>
): Promise<Disgover> {
  return nodes.start(name, [], { seeds });
}

/** The most dials of a host within a second. */
function peakOf(times: readonly number[] = []): number {
  return Math.max(...times.map((at) => times.filter((other) => other >= at && other < at + SECOND).length));
}

/** Milliseconds until the node has joined; at most `mostMs`. */
async function untilJoined(nodes: SimulatedGroup, node: Disgover, mostMs: number): Promise<number> {
  const startMs = nodes.runtime.now();
  while (node.state !== 'joined' && nodes.runtime.now() < startMs + mostMs) await nodes.runtime.sleep(10);
  expect(node.state).to.equal('joined');
  return nodes.runtime.now() - startMs;
}

async function expectOneGroup(nodes: SimulatedGroup): Promise<void> {
  expect(groups(nodes)).to.equal(1);
  expect(await strangers(nodes)).to.deep.equal([]);
}

function world(seed: number, scenario: (world: SimulatedGroup) => Promise<void>): Promise<void> {
  const nodes = new SimulatedGroup(seed, { k: K }, { latencyMs: { min: 1, max: 20 } });
  return nodes.run(() => scenario(nodes), { maxMs: 4 * 60 * MINUTE });
}

const faultAt = (node: Disgover, host: string) =>
  node.bootstrap.explain().seeds.find(({ transport }) => transport[0]?.host === host)?.fault?.code;

describe('a group', () => {
  it('forms when all nodes start at once', () =>
    world(1, async (nodes) => {
      await startCrowd(nodes, 'n', CROWD, 0, ['n0', 'n1', 'n2']);
      await nodes.runtime.sleep(MINUTE);
      await expectOneGroup(nodes);
    }));

  it('stays connected when many new nodes join it', () =>
    world(2, async (nodes) => {
      await startCrowd(nodes, 'old', CROWD / 2, SECOND, ['old0', 'old1']);
      await nodes.runtime.sleep(MINUTE);
      await startCrowd(nodes, 'new', CROWD / 2, SECOND, ['old0', 'old1']);
      await nodes.runtime.sleep(MINUTE);
      await expectOneGroup(nodes);
    }));

  it('stays connected when one node joins it', () =>
    world(3, async (nodes) => {
      await startCrowd(nodes, 'old', CROWD / 2, SECOND, ['old0', 'old1']);
      await nodes.runtime.sleep(MINUTE);
      const newcomer = await nodes.start('new', ['old0', 'old1']);
      expect(newcomer.state).to.equal('joined');
      await expectOneGroup(nodes);
    }));

  it('stays connected when newcomers outnumber its members', () =>
    world(4, async (nodes) => {
      await startCrowd(nodes, 'old', 3, 0, ['old0', 'old1']);
      await nodes.runtime.sleep(MINUTE);
      await startCrowd(nodes, 'new', CROWD, SECOND, ['old0', 'old1', 'new0']);
      await nodes.runtime.sleep(MINUTE);
      await expectOneGroup(nodes);
    }));

  it('merges with another group when one node has seeds in both', () =>
    world(5, async (nodes) => {
      await startCrowd(nodes, 'a', sized(4, 8), SECOND, ['a0']);
      await startCrowd(nodes, 'b', sized(4, 8), SECOND, ['b0']);
      await nodes.runtime.sleep(MINUTE);
      expect(groups(nodes)).to.equal(2);
      await nodes.start('bridge', ['a0', 'b0']);
      await nodes.runtime.sleep(20 * MINUTE);
      await expectOneGroup(nodes);
    }));

  it('forms at once when two nodes have only each other as seeds', () =>
    world(6, async (nodes) => {
      const [a, b] = await Promise.all([nodes.start('a', ['b']), nodes.start('b', ['a'])]);
      expect(await untilJoined(nodes, a, 2 * SECOND)).to.be.below(2 * SECOND);
      expect([a.state, b.state]).to.deep.equal(['joined', 'joined']);
    }));

  it(`admits ${BURST} nodes that start within a second with the same two seeds @slow`, () =>
    world(7, async (nodes) => {
      await startCrowd(nodes, 'seed', 2, 0, ['seed0', 'seed1']);
      await nodes.runtime.sleep(MINUTE);
      const dialled = recordDials(nodes);
      const startMs = nodes.runtime.now();
      await startCrowd(nodes, 'n', BURST, SECOND, ['seed0', 'seed1'], { expect: BURST });
      expect(nodes.runtime.now() - startMs).to.be.below(15 * SECOND);
      expect(nodes.all.map(({ state }) => state)).to.deep.equal(nodes.all.map(() => 'joined'));
      expect(groups(nodes)).to.equal(1);
      for (const seed of ['seed0', 'seed1']) expect(peakOf(dialled.get(seed)), seed).to.be.at.most(20);
    }));
});

describe('a node that joins', () => {
  it('has joined within a second when one of five seeds is dead and one is silent', () =>
    world(10, async (nodes) => {
      await startCrowd(nodes, 'live', 3, 0, ['live0']);
      await nodes.start('silent');
      nodes.pause('silent');
      await nodes.runtime.sleep(MINUTE);
      for (let i = 0; i < sized(8, 20); i++) {
        const startMs = nodes.runtime.now();
        await nodes.start(`n${i}`, ['dead', 'silent', 'live0', 'live1', 'live2']);
        expect(nodes.runtime.now() - startMs).to.be.at.most(SECOND);
        expect(nodes.get(`n${i}`).state).to.equal('joined');
      }
    }));

  it('has joined within 65 seconds after a seed is back, when all were dead', () =>
    world(11, async (nodes) => {
      const node = await nodes.start('n', ['a', 'b']);
      expect(node.state).to.equal('isolated');
      await nodes.runtime.sleep(30 * MINUTE);
      await nodes.start('a');
      expect(await untilJoined(nodes, node, 65 * SECOND)).to.be.at.most(65 * SECOND);
    }));

  it('finds a seed again that had died and returns with another id', () =>
    world(12, async (nodes) => {
      await nodes.start('seed');
      const node = await nodes.start('n', ['seed']);
      await nodes.get('seed').close();
      nodes.kill('seed');
      await nodes.runtime.sleep(10 * MINUTE);
      expect(node.state).to.equal('isolated');
      await nodes.start('seed', [], { id: 'YW5vdGhlcg==' });
      await untilJoined(nodes, node, 65 * SECOND);
    }));

  it('asks a new seed at once, and keeps its routing table when the seeds change later', () =>
    world(13, async (nodes) => {
      await startCrowd(nodes, 'old', 4, 0, ['old0']);
      const source = new ScriptedSource([addressOf('dead')]);
      const node = await startWith(nodes, 'n', source);
      expect(node.state).to.equal('isolated');
      source.say(addressOf('dead'), addressOf('old1'));
      expect(await untilJoined(nodes, node, SECOND)).to.be.below(SECOND);
      await nodes.runtime.sleep(MINUTE);
      const { size } = node.routing;
      const left: unknown[] = [];
      node.on('nodeRemoved', (removed) => left.push(removed));
      node.on('state', (state) => left.push(state));
      source.say(addressOf('elsewhere'));
      await nodes.runtime.sleep(5 * MINUTE);
      expect([node.routing.size, left]).to.deep.equal([size, []]);
    }));

  it('skips a seed of another group, and reports the mismatch', () =>
    world(14, async (nodes) => {
      await nodes.start('foreign', [], { group: 'foreign' });
      await nodes.start('good');
      const node = await nodes.start('n', ['foreign', 'good']);
      expect(node.state).to.equal('joined');
      await node.bootstrap.retry();
      expect(faultAt(node, 'foreign')).to.equal('ERR_GROUP_MISMATCH');
      expect(node.snapshot().nodes).to.have.lengthOf(1);
    }));

  it('replaces its seeds when setSeeds is called', () =>
    world(17, async (nodes) => {
      await nodes.start('good');
      const node = await startWith(nodes, 'n', addressOf('gone'));
      expect(node.state).to.equal('isolated');
      expect(() => node.setSeeds(['host'])).to.throw('BAD_SEED');
      node.setSeeds([addressOf('good')]);
      await untilJoined(nodes, node, SECOND);
      expect(node.bootstrap.explain().seeds.map(({ state }) => state)).to.deep.equal(['known']);
    }));

  it('recognises itself among its seeds', () =>
    world(15, async (nodes) => {
      const node = await nodes.start('n', ['n']);
      expect(node.state).to.equal('alone');
      expect(node.bootstrap.explain().seeds.map(({ state }) => state)).to.deep.equal(['self']);
    }));

  it('starts from the nodes of its snapshot when its seeds are gone', () =>
    world(16, async (nodes) => {
      await startCrowd(nodes, 'old', 6, 0, ['old0']);
      const before = await nodes.start('n', ['old0']);
      await nodes.runtime.sleep(MINUTE);
      const { nodes: known } = before.snapshot();
      await before.close();
      await nodes.get('old0').close();
      nodes.byName.delete('old0');
      const after = await startWith(nodes, 'n', addressOf('old0'), ...known);
      expect(after.state).to.equal('joined');
      await expectOneGroup(nodes);
    }));

  it('stays joining until its sources list the expected number of nodes', () =>
    world(17, async (nodes) => {
      const source = new ScriptedSource([addressOf('dead')]);
      const node = await nodes.start('n', [], { seeds: [source], expect: 3 });
      await nodes.runtime.sleep(10 * MINUTE);
      expect(node.state).to.equal('joining');
      expect(node.bootstrap.explain().hint).to.match(/^3 nodes are expected, and 2 are named/);
      source.say(addressOf('dead'), addressOf('other'));
      await nodes.runtime.sleep(7 * SECOND);
      expect(node.state).to.equal('alone');
      await nodes.start('other', ['n']);
      expect(node.state).to.equal('joined');
    }));

  it('warns that it is alone, unless it expects one node', () =>
    world(18, async (nodes) => {
      const warned: string[] = [];
      const logger = {
        debug() {},
        info() {},
        warn: (_: object, text: string) => warned.push(text),
        error() {},
      };
      await nodes.start('a', [], { logger });
      expect(warned).to.deep.equal(['alone: a group of its own']);
      await nodes.start('b', [], { logger, expect: 1 });
      await nodes.runtime.sleep(10 * SECOND);
      expect([nodes.get('b').state, warned.length]).to.deep.equal(['alone', 1]);
    }));
});

describe('a source of seeds', () => {
  it('that fails at first is read again, and the node joins its seeds', () =>
    world(20, async (nodes) => {
      await nodes.start('old');
      const source = new ScriptedSource().fail('DNS_TIMEOUT');
      const node = await startWith(nodes, 'n', source);
      expect(node.state).to.equal('isolated');
      expect(node.bootstrap.explain().sources[0]?.fault?.code).to.equal('ERR_DNS_TIMEOUT');
      await nodes.runtime.sleep(5 * MINUTE);
      source.say(addressOf('old'));
      await untilJoined(nodes, node, 61 * SECOND);
      expect(node.bootstrap.explain().sources[0]).to.include({ name: 'scripted', seeds: 1 });
    }));

  it('that keeps failing is read between once a second and once a minute, and blocks no other source', () =>
    world(21, async (nodes) => {
      await nodes.start('old');
      const bad = new ScriptedSource().fail('DNS_NOT_FOUND');
      const node = await startWith(nodes, 'n', bad, new ScriptedSource([addressOf('old')]));
      expect(node.state).to.equal('joined');
      await nodes.runtime.sleep(10 * SECOND);
      expect(bad.reads).to.be.within(2, 10);
      await nodes.runtime.sleep(60 * MINUTE);
      expect(bad.reads).to.be.within(60, 200);
    }));

  it('that fails later keeps the seeds that it has listed', () =>
    world(22, async (nodes) => {
      const source = new ScriptedSource([addressOf('later')]);
      const node = await startWith(nodes, 'n', source);
      source.fail('DNS_TIMEOUT');
      await nodes.runtime.sleep(10 * MINUTE);
      await nodes.start('later');
      await untilJoined(nodes, node, 65 * SECOND);
    }));

  it('that stays silent delays the start by five seconds', () =>
    world(23, async (nodes) => {
      const startMs = nodes.runtime.now();
      const node = await startWith(nodes, 'n', new ScriptedSource());
      expect(nodes.runtime.now() - startMs).to.be.within(4_900, 5_100);
      expect(node.state).to.equal('isolated');
    }));

  it('that floods or lists invalid seeds does not affect other sources', () =>
    world(24, async (nodes) => {
      await nodes.start('old');
      const flood = Array.from({ length: 5_000 }, (_, i) => addressOf(`nobody-${i}`));
      const liar = {
        name: 'liar',
        async *seeds() {
          yield { seeds: 'all' } as never;
        },
      };
      const node = await startWith(
        nodes,
        'n',
        new ScriptedSource(flood, 'flood'),
        liar,
        new ScriptedSource(['what', addressOf('old')], 'odd'),
      );
      expect(node.state).to.equal('joined');
      const { sources } = node.bootstrap.explain();
      expect(sources.map(({ name, seeds }) => [name, seeds])).to.deep.equal([
        ['flood', 64],
        ['liar', undefined],
        ['odd', 1],
      ]);
      expect(sources[1]?.fault?.code).to.equal('ERR_BAD_SEED');
      expect(sources[2]?.faults?.map(({ code }) => code)).to.deep.equal(['ERR_BAD_SEED']);
    }));

  it('has no reader left once the node is closed', () =>
    world(25, async (nodes) => {
      const source = new ScriptedSource([addressOf('nobody')]);
      const node = await startWith(nodes, 'n', source);
      expect(source.readers).to.equal(1);
      await node.close();
      await nodes.runtime.sleep(SECOND);
      expect(source.readers).to.equal(0);
    }));
});

describe('a node that `expect: 1` lets start without its seeds', () => {
  it('points to the errors of the seeds, instead of asking for seeds', () => {
    const nodes = new SimulatedGroup(1);
    return nodes.run(async () => {
      const node = await nodes.start('first', ['absent'], { expect: 1 });
      await nodes.runtime.sleep(10_000);
      const { state, hint } = node.bootstrap.explain();
      expect(state).to.equal('alone');
      expect(hint).to.include('every seed has failed');
    });
  });
});
