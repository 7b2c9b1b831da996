// @slow

import { expect } from 'chai';
import type { Contact } from '../../../src/index.js';
import { PausableProcess } from '../../../src/testing/process.js';
import { closestFirst, farthest, foundByAll, id, K, withFewHolders } from '../../support/few-holders.js';

describe('an entity whose host is killed', () => {
  it('is found until its lifetime ends, but not with alive', () =>
    withFewHolders({}, async (nodes) => {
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
    withFewHolders({}, async (nodes) => {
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

describe('a holder that was paused', () => {
  it('does not take an announce that has waited for it for a sign of life', () =>
    withFewHolders({}, async (nodes) => {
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
