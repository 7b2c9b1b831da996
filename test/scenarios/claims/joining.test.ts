// @slow

import { expect } from 'chai';
import { limits } from '../../../src/base/limits.js';
import { amongOwners, areMine, namesOf } from '../../support/owner-nodes.js';
import { sizeOf } from '../../support/size-of.js';

const names = namesOf(100);

describe('nodes that join', () => {
  it('neither miss nor take living actors, although they replace all holders at once', () =>
    amongOwners(
      async (nodes) => {
        await nodes.claimAll('node-1', names);
        const join = async (host: string, i: number) => {
          await nodes.start(host);
          const some = names.filter((_, index) => index % 10 === i % 10);
          const [seen, claims] = await Promise.all([
            nodes.ownersSeenBy(host, some),
            nodes.claimAll(host, some),
          ]);
          expect([seen, areMine(claims)]).to.deep.equal([['node-1'], [false]]);
        };
        await Promise.all(nodes.range(2, 42).map(join));
      },
      { count: 2 },
    ));

  it('neither deny nor grant a name while its copy is on its way', () =>
    amongOwners(
      async (nodes) => {
        // A sender of this many copies waits for other newcomers.
        const many = namesOf(400);
        await nodes.claimAll('node-1', many);
        await Promise.all(nodes.range(2, 32).map((host) => nodes.start(host)));
        const [seen, claims] = await Promise.all([
          nodes.ownersSeenBy('node-9', names),
          nodes.claimAll('node-8', many),
        ]);
        expect([seen, areMine(claims)]).to.deep.equal([['node-1'], [false]]);
      },
      { count: 2 },
    ));

  it('get the copies of an owner that is paused, and take none of its names', () =>
    amongOwners(
      async (nodes) => {
        await nodes.claimAll('node-1', names);
        const resume = nodes.network.startProcess('node-1').pause();
        const started = Promise.all(nodes.range(5, 35).map((host) => nodes.start(host)));
        const claims = started.then(() => nodes.claimAll('node-20', names));
        await nodes.runtime.sleep(4_000);
        resume();
        expect(areMine(await claims)).to.deep.equal([false]);
      },
      { count: 5 },
    ));

  it('get a share that is larger than their room for unconfirmed copies', () =>
    amongOwners(
      async (nodes) => {
        const data = 'x'.repeat(800);
        const many = namesOf(Math.ceil((1.2 * limits.handedBytes) / (800 + limits.heldEntryOverheadBytes)));
        await Promise.all(many.map((name) => nodes.get('node-1').register({ name, data })));
        const heal = nodes.network.partition(['node-1'], ['late']);
        const late = await nodes.start('late');
        await nodes.runtime.sleep(2_000);
        expect(sizeOf(late, 'unconfirmed')).to.be.within(many.length / 2, many.length - 1);
        heal();
        await nodes.runtime.sleep(15_000);
        expect(sizeOf(late, 'held')).to.equal(many.length);
      },
      { count: 2 },
    ));

  it('are found as soon as their first claim has won, however slow they are', () =>
    amongOwners(async (nodes) => {
      const delay = nodes.network.startProcess('late');
      await nodes.start('late');
      const claim = nodes.claim('late');
      for (let i = 0; i < 40; i++) {
        await nodes.runtime.sleep(5);
        const resume = delay.pause();
        await nodes.runtime.sleep(300);
        resume();
        if ((await Promise.race([claim, undefined]))?.isMine) break;
      }
      expect([(await claim).isMine, await nodes.ownersSeenBy('node-1')]).to.deep.equal([true, ['late']]);
    }));

  it('claim in a young group with as few frames as in a settled one', async () => {
    const framesAfter = async (ms: number) => {
      let frames = 0;
      await amongOwners(
        async (nodes) => {
          await Promise.all(nodes.range(1, 25).map((host) => nodes.start(host)));
          await nodes.runtime.sleep(ms);
          const before = nodes.network.counts.frames;
          for (const name of names) await nodes.claimAll('node-7', [name]);
          frames = nodes.network.counts.frames - before;
        },
        { count: 1 },
      );
      return frames;
    };
    expect(await framesAfter(5_000)).to.be.at.most(1.2 * (await framesAfter(120_000)));
  });
});

describe('newcomers beside busy hosts', () => {
  for (const blockedMs of [4_000, 12_000])
    it(`neither deny nor grant the names of those that block for ${blockedMs} ms`, () =>
      amongOwners(
        async (nodes) => {
          const names = namesOf(60);
          await nodes.claimAll('node-1', names, { leaseMs: 30_000 });
          for (const host of nodes.range(1, 6))
            nodes.runtime.setTimer(blockedMs, nodes.network.startProcess(host).pause());
          await Promise.all(nodes.range(6, 30).map((host) => nodes.start(host)));
          for (let i = 0; i < 3; i++) {
            expect(await nodes.ownersSeenBy('node-29', names)).not.to.include(undefined);
            await nodes.runtime.sleep(3_000);
          }
          expect(areMine(await nodes.claimAll('node-28', names))).to.deep.equal([false]);
        },
        { count: 6 },
      ));
});
