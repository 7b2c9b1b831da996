// A result is served only until one of its sources sends a notice, ends, or fails a renewal.

import { expect } from 'chai';
import { gSet } from '../../../arbiters/g-set.ts';
import { closestOf } from '../../../src/base/id/closest-list.ts';
import { keyOfId } from '../../../src/base/id/key.ts';
import type { Message } from '../../../src/base/wire/messages.ts';
import { type Contact, type Disgover, idOf } from '../../../src/index.ts';
import { byPriority } from '../../support/few-holders.ts';
import { rewriting } from '../../support/overheard.ts';
import { byDistance } from '../../support/owners.ts';
import { SimulatedGroup } from '../../support/simulated-group.ts';
import { sizeOf } from '../../support/size-of.ts';
import {
  inGroup,
  isNotice,
  isSearch,
  K,
  name,
  Readers,
  type Scene,
  sentDuring,
  sourcesDuring,
} from './readers.ts';

/** Values of `sessionIdleMs`. */
const [SHORT_MS, LONG_MS] = [60_000, 3_600_000];

/** Starts K nodes that are closer to the name than all holders so far. */
async function replaceHolders(group: SimulatedGroup): Promise<void> {
  const hosts = Array.from({ length: 500 }, (_, i) => `new-${i}`);
  const candidates = hosts.map((host) => ({ host, key: keyOfId(idOf(host)) }));
  const closest = closestOf(keyOfId(idOf(name)), candidates, K).map(({ host }) => host);
  for (const host of closest) await group.start(host, ['node-0']);
  expect(byDistance(group, name).slice(0, K)).to.deep.equal(closest);
}

const readerOf = ({ others, page }: Scene, kind: string) => (kind === 'listening' ? others[1] : page);

for (const by of ['find', 'watch'] as const)
  for (const kind of ['listening', 'client-only'])
    describe(`${by} at a ${kind} node shows a change within a second${kind === 'listening' ? ' @slow' : ''}`, () => {
      const ENDS: Readonly<Record<string, (group: SimulatedGroup, source: Disgover) => unknown>> = {
        'has closed': (group, source) => group.take(source).close(),
        'was killed': (group, source) => group.kill(source),
        'has lost its connections': (group, source) => group.breakLinks(source),
        'has restarted': async (group, source) => {
          group.kill(source);
          await group.start(group.nameOf(source), [group.nameOf(group.all[0] as Disgover)]);
        },
      };

      for (const [end, happen] of Object.entries(ENDS))
        it(
          `after its source ${end}`,
          inGroup(async (scene) => {
            const { group, others } = scene;
            await others[0].register({ name, data: 1 });
            let readers!: Readers;
            const sources = await sourcesDuring(group, () => {
              readers = new Readers(group, [readerOf(scene, kind)], by);
              return readers.getSoon(1);
            });
            for (const source of sources.filter((one) => one !== others[0]).slice(0, 2))
              await happen(group, source);
            await others[0].register({ name, data: 2 });
            await readers.getSoon(2);
            await others[0].register({ name, data: 3 });
            await readers.getSoon(3);
          }),
        );

      it(
        'after its own connections broke',
        inGroup(async (scene) => {
          const { group, others } = scene;
          await others[0].register({ name, data: 1 });
          const readers = new Readers(group, [readerOf(scene, kind)], by);
          await readers.getSoon(1);
          group.breakLinks(readerOf(scene, kind));
          await others[0].register({ name, data: 2 });
          await readers.getSoon(2);
        }),
      );

      for (const before of [1, undefined])
        it(
          `after closer nodes have replaced the sources of its ${before ? 'result' : 'miss'}`,
          inGroup(async (scene) => {
            const { group, others } = scene;
            if (before) await others[0].register({ name, data: before });
            const readers = new Readers(group, [readerOf(scene, kind)], by);
            await readers.getSoon(before);
            await replaceHolders(group);
            await others[0].register({ name, data: 2 });
            await readers.getSoon(2);
          }),
        );

      for (const side of ['reader', 'holders'])
        it(
          `although idle sessions are soon closed by the ${side}`,
          inGroup(
            async ({ group, others: [host], sleep }) => {
              const own = {
                listen: kind === 'listening',
                sessionIdleMs: side === 'reader' ? SHORT_MS : LONG_MS,
              };
              const readers = new Readers(group, [await group.start('outsider', ['node-0'], own)], by);
              await host.register({ name, data: 0 });
              for (const [i, restMs] of [5_000, 12_000, 25_000, 70_000].entries()) {
                await readers.getSoon(i);
                await sleep(restMs);
                await host.register({ name, data: i + 1 });
              }
              await readers.getSoon(4);
              await sleep(25_000);
              group.kill(host);
              await readers.getSoon(undefined);
            },
            { sessionIdleMs: side === 'holders' ? SHORT_MS : LONG_MS },
          ),
        );
    });

describe('a holder that closer nodes have replaced', () => {
  it(
    'no longer relies on its own replica',
    inGroup(async ({ group, holders, others: [host] }) => {
      await host.register({ name, data: 1 });
      const readers = new Readers(group, holders);
      await readers.getSoon(1);
      await replaceHolders(group);
      await host.register({ name, data: 2 });
      await readers.getSoon(2);
    }),
  );
});

describe('a source that loses power', () => {
  for (const [by, withinMs] of [
    ['find', 30_000],
    ['watch', 1_000],
  ] as const)
    it(
      `hides a change from ${by} for at most ${withinMs / 1_000} s`,
      inGroup(async ({ group, others: [host], page }) => {
        await host.register({ name, data: 1 });
        let readers!: Readers;
        const [source] = await sourcesDuring(group, () => {
          readers = new Readers(group, [page], by);
          return readers.getSoon(1);
        });
        group.kill(source as Disgover, { silent: true });
        await Promise.all([
          host.register({ name, data: 2 }),
          readers.use(withinMs).then(() => readers.get(2)),
        ]);
      }),
    );
});

describe('a lost notice', () => {
  const withoutNotice = (message: Message) =>
    message.type === 'ping' && message.changed ? { ...message, changed: undefined } : message;
  const startDeaf = (group: SimulatedGroup) =>
    group.start('deaf', ['node-0'], {
      transport: rewriting(group.transportOf('deaf', { listen: false }), withoutNotice),
    });

  for (const before of [1, undefined])
    it(
      `leaves a cached ${before ? 'result' : 'miss'} for at most 30 s`,
      inGroup(async ({ group, others: [host] }) => {
        if (before) await host.register({ name, data: before });
        const readers = new Readers(group, [await startDeaf(group)]);
        await readers.get(before);
        await host.register({ name, data: 2 });
        await readers.getSoon(before);
        await readers.use(29_250);
        await readers.get(2);
      }),
    );

  it(
    'is repeated to a watch in the response to its next renewal',
    inGroup(async ({ group, others: [host], sleep }) => {
      await host.register({ name, data: 1 });
      const readers = new Readers(group, [await startDeaf(group)], 'watch');
      await sleep(5_000);
      await host.register({ name, data: 2 });
      await readers.getSoon(1);
      await sleep(17_000);
      await readers.get(2);
    }),
  );
});

describe('a watch that gets no lease', () => {
  async function watchWithout({ group, others: [host] }: Scene, lacksLease: () => boolean) {
    const strip = (message: Message) =>
      message.type === 'nodes' && lacksLease() ? { ...message, renewMs: undefined } : message;
    const transport = rewriting(group.transportOf('watcher', { listen: false }), strip);
    const watcher = await group.start('watcher', ['node-0'], { transport });
    await host.register({ name, data: 1 });
    return new Readers(group, [watcher], 'watch');
  }

  it(
    'from one search, as when that runs during a move, still shows the next change within a second',
    inGroup(async (scene) => {
      let lacksLease = true;
      const readers = await watchWithout(scene, () => lacksLease);
      await scene.sleep(100);
      await readers.get(1);
      lacksLease = false;
      await scene.others[0].register({ name, data: 2 });
      await readers.getSoon(2);
    }),
  );

  it(
    'from any search runs one every 2 s',
    inGroup(async (scene) => {
      const readers = await watchWithout(scene, () => true);
      await scene.sleep(5_000);
      const sent = await sentDuring(scene.group, () => scene.sleep(21_000));
      const responses = sent.filter(({ message }) => message.type === 'nodes' && message.exact !== undefined);
      expect(responses.filter(({ from }) => from === scene.holders[0])).to.have.length.within(10, 11);
      await scene.others[0].register({ name, data: 2 });
      await scene.sleep(2_200);
      await readers.get(2);
    }),
  );
});

describe('a notice', () => {
  it(
    'counts although it overtakes the search that it ends',
    inGroup(
      async ({ group, holders: [closest], others: [host], page, sleep }) => {
        await host.register({ name, data: { of: ['a'] } });
        // The find of a set waits for three holders, and then rests on the first one.
        group.network.latencyMs = (_, from, to) =>
          to === 'page' && from !== group.nameOf(closest) ? 150 : 5;
        const update = sleep(80).then(() => host.register({ name, data: { of: ['b'] } }));
        const [found] = await Promise.all([page.find({ name }), update]);
        expect(found?.data).to.deep.equal({ of: ['a'] });
        await new Readers(group, [page]).getSoon({ of: ['a', 'b'] });
      },
      gSet({ path: 'of' }),
    ),
  );

  it(
    'counts although it overtakes the response of a holder that waits for a host',
    inGroup(
      async ({ group, others: [slow, fast], page, sleep }) => {
        await slow.register({ name, data: { of: ['slow'] } });
        await fast.register({ name, data: { of: ['fast'] } });
        await sleep(35_000);
        group.slowDown(slow, 200);
        const end = sleep(100).then(() => fast.unregister({ name }));
        await Promise.all([page.find({ name }), end]);
        await new Readers(group, [page]).getSoon({ of: ['slow'] });
      },
      gSet({ path: 'of', leases: true }),
    ),
  );

  it(
    "leaves the cached contact as the incumbent of the reader's arbiter",
    inGroup(async ({ group, others: [first, second] }) => {
      const pairs: unknown[] = [];
      const arbiter = (incumbent: Contact | undefined, candidate: Contact) => {
        if (candidate.id === idOf(name)) pairs.push([incumbent?.data, candidate.data]);
        return byPriority.arbiter(incumbent, candidate);
      };
      const reader = await group.start('outsider', ['node-0'], { listen: false, arbiter });
      const readers = new Readers(group, [reader]);
      await first.register({ name, data: 1 });
      await readers.getSoon(1);
      await second.register({ name, data: 2 });
      await readers.getSoon(2);
      expect(pairs).to.deep.include([1, 2]);
    }, byPriority),
  );

  it(
    "leaves a set's other members to the host that registers its part again",
    inGroup(
      async ({ group, others: [a, b] }) => {
        await b.register({ name, data: { of: ['b'] } });
        await a.register({ name, data: { of: ['a'] } });
        await new Readers(group, [a]).getSoon({ of: ['a', 'b'] });
        group.breakLinks(a);
        await group.runtime.sleep(100);
        expect((await a.register({ name, data: { of: ['a'] } })).data).to.deep.equal({ of: ['a', 'b'] });
      },
      gSet({ path: 'of', leases: true }),
    ),
  );

  it(
    'is not sent when the idle sessions of a client-only host close',
    inGroup(async ({ group, others: [reader], page, sleep }) => {
      await page.register({ name, data: 1 });
      await sleep(45_000);
      const sessionCount = sizeOf(page, 'sessions');
      const readers = new Readers(group, [reader]);
      const sent = await sentDuring(group, () => readers.keepGetting(1, 60_000));
      expect(sizeOf(page, 'sessions')).to.be.below(sessionCount);
      expect(sent.filter(isNotice)).to.have.length(0);
    }),
  );

  it(
    'has no effect if it comes from a node that is no source',
    inGroup(async ({ group, others: [host, stranger], sleep }) => {
      let isForging = false;
      const forge = (message: Message) =>
        isForging && message.type === 'ping' ? { ...message, changed: [idOf(name)] } : message;
      const transport = rewriting(group.transportOf('outsider'), forge);
      const reader = await group.start('outsider', ['node-0'], { transport });
      expect(byDistance(group, name).slice(0, K)).not.to.include('outsider');
      await host.register({ name, data: 1 });
      await sleep(1_000);
      const readers = new Readers(group, [reader]);
      await readers.get(1);
      isForging = true;
      await stranger.ping(reader.contact);
      isForging = false;
      const sent = await sentDuring(group, () => readers.getSoon(1));
      expect(sent.filter(isSearch)).to.have.length(0);
    }),
  );
});

describe('a reader whose cache overflows', () => {
  it(
    'serves no result whose lease it has dropped @slow',
    inGroup(async ({ group, others: [host], page }) => {
      await host.register({ name, data: 1 });
      const readers = new Readers(group, [page]);
      await readers.get(1);
      for (let round = 0; round < 25; round++)
        await Promise.all(Array.from({ length: 100 }, (_, i) => page.find({ name: `${round} ${i}` })));
      expect(sizeOf(page, 'cache')).to.be.at.most(1_000);
      await host.register({ name, data: 2 });
      await readers.getSoon(2);
    }),
  );
});

describe('a reader that was paused reads its input before it answers a find', () => {
  const cases = [
    { whose: 'a result that is in use', listen: false, finds: 2, restMs: 0 },
    { whose: 'a result that it has just found', listen: false, finds: 1, restMs: 0 },
    { whose: 'a result that it has not used since', listen: false, finds: 1, restMs: 20_000 },
    { whose: 'its own replica, after a long rest', listen: true, finds: 0, restMs: 45_000 },
  ];
  for (const { whose, listen, finds, restMs } of cases)
    it(`from ${whose}`, () =>
      new SimulatedGroup().run(async (group) => {
        await group.startMany(3);
        const [host, reader] = [group.get('node-0'), await group.start('reader', ['node-1'], { listen })];
        await group.runtime.sleep(40_000);
        await host.register({ name, data: 0 });
        for (let i = 0; i < finds; i++) await reader.find({ name });
        await group.runtime.sleep(restMs);
        // A holder trusts only a recent copy.
        if (listen) await host.register({ name, data: 1 });
        const resume = group.pause(reader);
        await host.register({ name, data: 2 });
        await group.runtime.sleep(1_100);
        resume();
        expect((await reader.find({ name }))?.data).to.equal(2);
      }));
});

describe('a find beside a search that waits for a frozen holder', () => {
  it(
    'gets a change that was made over a second before it began',
    inGroup(async ({ group, holders, others: [host], page, sleep }) => {
      const find = () => page.find({ name }, { agree: K });
      await host.register({ name, data: 1 });
      group.pause(holders[0]);
      const slow = find();
      await sleep(100);
      void host.register({ name, data: 2 });
      await sleep(1_100);
      expect([await Promise.race([slow, 'running']), (await find())?.data]).to.deep.equal(['running', 2]);
      await slow;
    }),
  );
});
