// Local networks whose nodes reach the rest of the group only through a gateway.

import { expect } from 'chai';
import type { Disgover } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import { inNetwork } from '../../../transports/sockets/in-network.js';
import { SimulatedGroup } from '../../support/simulated-group.js';

const NAMES = Array.from({ length: 20 }, (_, i) => i);
const OUTER_NODES = 40;

async function startSite(group: SimulatedGroup, site: string) {
  const local = (host: string) => inNetwork(memory({ network: group.network, host, port: 2 }), site);
  const host = `gateway-${site}`;
  const gateway = await group.start(host, ['node-0'], { transport: [group.transportOf(host), local(host)] });
  const inner: Disgover[] = [];
  for (const name of [0, 1, 2].map((i) => `${site}-${i}`))
    inner.push(await group.start(name, [], { transport: local(name), seeds: [gateway.contact] }));
  return inner;
}

/** What the readers get for 20 names that the hosts have registered, without repeats. */
async function outcomesOf(label: string, hosts: readonly Disgover[], readers: readonly Disgover[]) {
  const at = (nodes: readonly Disgover[], i: number) => nodes[i % nodes.length] as Disgover;
  await Promise.all(NAMES.map((i) => at(hosts, i).register({ name: `${label} ${i}`, data: 'found' })));
  const find = (i: number) =>
    at(readers, i)
      .find({ name: `${label} ${i}` })
      .then(
        (found) => found?.data,
        ({ code }) => code,
      );
  return [...new Set(await Promise.all(NAMES.map(find)))];
}

describe('nodes behind a gateway @slow', () => {
  for (const size of [OUTER_NODES, 300])
    it(`find the names of ${size} outer nodes and of another site, and are found by them`, () =>
      new SimulatedGroup().run(async (group) => {
        await group.startMany(size);
        const outer = group.all;
        const [north, south] = [await startSite(group, 'north'), await startSite(group, 'south')];
        await group.runtime.sleep(10_000);
        expect({
          outwards: await outcomesOf('a', outer, north),
          inwards: await outcomesOf('b', north, outer),
          across: await outcomesOf('c', north, south),
        }).to.deep.equal({ outwards: ['found'], inwards: ['found'], across: ['found'] });
        expect(await south[0]?.find({ name: 'unknown' })).to.equal(undefined);
      }));

  it('say that they cannot reach their holders if their network has no name, until they can', () =>
    new SimulatedGroup().run(async (group) => {
      await group.startMany(OUTER_NODES);
      const heal = group.cutOff('inner', { from: group.all.slice(1) });
      const inner = await group.start('inner', ['node-0']);
      const conditions = () => inner.snapshot().warnings.map(({ condition }) => condition);
      await inner.register({ name: 'printer' }, { timeoutMs: 30_000 }).catch(() => {});
      await group.runtime.sleep(5 * 60_000);
      expect(conditions()).to.include('holdersUnreachable');
      heal();
      await group.runtime.sleep(25 * 60_000);
      expect(conditions()).not.to.include('holdersUnreachable');
    }));
});
