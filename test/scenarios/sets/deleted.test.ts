// @slow

import { expect } from 'chai';
import { gSet } from '../../../arbiters/g-set.js';
import type { Disgover } from '../../../src/index.js';
import { SimulatedGroup } from '../../support/simulated-group.js';
import { namesIn } from '../../support/worker-pools.js';

const NAMES = Array.from({ length: 16 }, (_, i) => `set-${i}`);
const partOf = (name: string, worker: string) => ({ name, data: { workers: { [worker]: 1 } } });

describe('a deleted set whose name is used again', () => {
  for (const closing of [1, 3])
    for (const gapMs of [0, 1_000])
      it(`does not return through the handoffs of ${closing} closing nodes, after ${gapMs} ms`, () =>
        new SimulatedGroup(1, { ...gSet({ path: 'workers' }), replicas: 3 }).run(async (group) => {
          const sleep = (ms: number) => group.runtime.sleep(ms);
          await group.startMany(4 + closing);
          await sleep(20_000);
          const [host, other, reader] = group.all as [Disgover, Disgover, Disgover];
          for (const name of NAMES) {
            await other.register(partOf(name, 'old'));
            await host.register(partOf(name, 'first'));
          }
          await sleep(1_000);
          const replace = async (name: string, i: number) => {
            await sleep(10 * i);
            for (const node of [other, host]) await node.unregister({ name });
            await sleep(gapMs);
            await host.register(partOf(name, 'new'));
          };
          const close = (node: Disgover) => sleep(100).then(() => group.take(node).close());
          await Promise.all([...NAMES.map(replace), ...group.all.slice(4).map(close)]);
          await sleep(20_000);
          for (const name of NAMES)
            expect(namesIn(await reader.find({ name }, { fresh: true })), name).to.deep.equal(['new']);
        }));
});
