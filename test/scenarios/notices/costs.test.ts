// A response causes at most one notice, and only the use of a name causes checks of its host.

import { expect } from 'chai';
import { gSet } from '../../../arbiters/g-set.ts';
import { byRank } from '../../../arbiters/vector-clock.ts';
import { type Disgover, idOf } from '../../../src/index.ts';
import { recordWatch } from '../../support/record-watch.ts';
import { SimulatedGroup, type StartOptions } from '../../support/simulated-group.ts';
import { inGroup, isNotice, isSearch, name, Readers, type Scene, type Sent, sentDuring } from './readers.ts';

const isResponseOf = (host: Disgover) => (sent: Sent) => sent.from === host && sent.message.type === 'pong';

const isRenewal = ({ message }: Sent) => message.type === 'ping' && message.renewal !== undefined;

describe('a holder', () => {
  it(
    'sends a reader one notice for many changes, and the reader does not search until it needs the name',
    inGroup(async ({ group, others: [host], page, sleep }) => {
      await host.register({ name, data: 0 });
      await sleep(1_000);
      const asked = await sentDuring(group, () => page.find({ name }).then(() => sleep(1_000)));
      const sent = await sentDuring(group, async () => {
        for (let data = 1; data <= 10; data++) await host.register({ name, data }).then(() => sleep(200));
      });
      const fromPage = (one: Sent) => isSearch(one) && one.from === page;
      const notifiers = sent.filter(isNotice).map(({ from }) => group.nameOf(from));
      expect(notifiers).to.have.length.within(1, asked.filter(fromPage).length);
      expect(notifiers).to.deep.equal([...new Set(notifiers)]);
      expect(sent.filter(fromPage)).to.have.length(0);
    }),
  );

  it(
    'forgets a reader that has not come back',
    inGroup(async ({ group, others: [host], page, sleep }) => {
      await host.register({ name, data: 1 });
      await page.find({ name });
      await sleep(36_000);
      const sent = await sentDuring(group, () => host.register({ name, data: 2 }).then(() => sleep(1_000)));
      expect(sent.filter(isNotice)).to.have.length(0);
    }),
  );

  it(
    'sends no notice when a host repeats its registration',
    inGroup(async ({ group, others: [host], page }) => {
      const registered = await host.register({ name, data: 1 });
      const readers = new Readers(group, [page]);
      await readers.getSoon(1);
      const sent = await sentDuring(group, () => host.register(registered).then(() => readers.getSoon(1)));
      expect(sent.filter(isNotice)).to.have.length(0);
    }),
  );

  it('does not dial a killed host for the sake of a reader that does not come back', async () => {
    const dials: number[] = [];
    for (const hasReader of [false, true])
      await inGroup(async ({ group, others: [host], page, sleep }) => {
        await host.register({ name, data: 1 });
        if (hasReader) await page.find({ name });
        const traffic = group.network.trafficOf(group.nameOf(host));
        const { dialled } = traffic;
        group.kill(host);
        await sleep(5_000);
        dials.push(traffic.dialled - dialled);
      })();
    expect(dials[1]).to.be.at.most(dials[0] as number);
  });
});

describe('a cached miss', () => {
  it(
    'lasts 30 s if it rests on several holders',
    inGroup(async ({ group, page }) => {
      const readers = new Readers(group, [page]);
      await readers.get(undefined);
      const sent = await sentDuring(group, () => readers.keepGetting(undefined, 29_000));
      expect(sent.filter((one) => isSearch(one) || isRenewal(one))).to.have.length(0);
      const later = await sentDuring(group, () => readers.keepGetting(undefined, 2_000));
      expect(later.filter(isSearch)).to.have.length.above(0);
    }),
  );

  it('lasts 5 s if it rests on one', () =>
    new SimulatedGroup().run(async (group) => {
      await group.start('server');
      const readers = new Readers(group, [await group.start('page', ['server'], { listen: false })]);
      await group.runtime.sleep(40_000);
      const sent = await sentDuring(group, () => readers.keepGetting(undefined, 12_000));
      expect(sent.filter(isSearch)).to.have.length(3);
    }));
});

describe('the checks of a host', () => {
  /** Only the page uses the name, so one holder checks. */
  for (const [use, least, most] of [
    ['a sole host', 9, 14],
    ['a host with a backup', 12, 19],
  ] as const)
    it(
      `come ${least} to ${most} times in two minutes for ${use}`,
      inGroup(
        async ({ group, others: [host, backup], page }) => {
          await host.register({ name, data: 2 });
          if (use !== 'a sole host') await backup.register({ name, data: 1 });
          const readers = new Readers(group, [page]);
          await readers.keepGetting(2, 20_000);
          const sent = await sentDuring(group, () => readers.keepGetting(2, 120_000));
          expect(sent.filter(isResponseOf(host))).to.have.length.within(least, most);
        },
        byRank(({ data }) => Number(data)),
      ),
    );

  it(
    'do not come for a name that was found once, or that is no longer used',
    inGroup(async ({ group, others: [host], page, sleep }) => {
      const countIn = async (ms: number) =>
        (await sentDuring(group, () => sleep(ms))).filter(
          (one) => isRenewal(one) || (one.message.type === 'ping' && isAboutName(one.message.id)),
        ).length;
      await host.register({ name, data: 1 });
      await page.find({ name });
      expect(await countIn(60_000)).to.equal(0);
      await new Readers(group, [page]).keepGetting(1, 40_000);
      await sleep(40_000);
      expect(await countIn(60_000)).to.equal(0);
    }),
  );

  it('serve all its names and all their watchers', async () => {
    const checksFor = async (count: number) => {
      let checks = 0;
      await new SimulatedGroup().run(async (group) => {
        await group.startMany(2);
        const host = await group.start('host', ['node-0'], { listen: false });
        const names = Array.from({ length: count }, (_, i) => `db-${i}`);
        for (const name of names) await host.register({ name });
        for (const each of names) {
          const page = await group.start(`page-${each}`, ['node-0'], { listen: false });
          for (const name of names) recordWatch(group, page, name);
        }
        await group.runtime.sleep(10_000);
        checks = (await sentDuring(group, () => group.runtime.sleep(18_000))).filter(
          isResponseOf(host),
        ).length;
      });
      return checks;
    };
    const forOne = await checksFor(1);
    expect(forOne).to.be.at.least(6);
    expect(await checksFor(6)).to.be.at.most(forOne + 2);
  });
});

const isAboutName = (id: Uint8Array) => id.toBase64() === idOf(name);

describe('an idle watch', () => {
  it(
    'pings two holders every 3 s, lists its id every 15 s, and never searches',
    inGroup(async ({ group, others: [host], page, sleep }) => {
      await host.register({ name, data: 1 });
      recordWatch(group, page, name);
      await sleep(10_000);
      const sent = await sentDuring(group, () => sleep(60_000));
      const renewals = sent.flatMap(({ message }) => (message.type === 'ping' && message.renewal) || []);
      expect(renewals).to.have.length(2 * 20);
      expect(renewals.filter(({ ids }) => ids.length > 0)).to.have.length(2 * 4);
      expect(sent.filter(isSearch)).to.have.length(0);
    }),
  );

  const member = (node: Disgover, element: string) => node.register({ name, data: { of: [element] } });
  /** The nodes `a` and `b` are hosts. */
  const STATES: Record<
    string,
    [(scene: Scene, a: Disgover, b: Disgover) => Promise<unknown>, StartOptions?]
  > = {
    'a missing name': [async () => {}],
    'a killed host': [({ group }, a) => a.register({ name }).then(() => group.kill(a))],
    'a silent host': [({ group }, a) => a.register({ name }).then(() => group.pause(a))],
    'the backup of a silent host': [
      async ({ group }, a, b) => {
        await b.register({ name, data: 1 });
        await a.register({ name, data: 2 });
        group.pause(a);
      },
      byRank(({ data }) => Number(data)),
    ],
    "a watcher's own name": [({ page }) => page.register({ name })],
    'a grow-only set': [(_, a, b) => member(a, 'a').then(() => member(b, 'b')), gSet({ path: 'of' })],
    'a set with leases, one of whose hosts is silent': [
      async ({ group }, a, b) => {
        await member(a, 'a');
        await member(b, 'b');
        group.pause(a);
      },
      gSet({ path: 'of', leases: true }),
    ],
  };

  for (const [state, [prepare, options]] of Object.entries(STATES))
    it(
      `of ${state} does not search either`,
      inGroup(async (scene) => {
        const { group, holders, others, page, sleep } = scene;
        const watchers = [holders[1], others[2], page];
        for (const node of watchers) recordWatch(group, node, name);
        await prepare(scene, others[0], others[1]);
        await sleep(70_000);
        const searches = (await sentDuring(group, () => sleep(60_000))).filter(isSearch);
        expect([...new Set(searches.map(({ from }) => group.nameOf(from)))]).to.deep.equal([]);
      }, options),
    );

  it('does not search among 300 watchers of one holder either, and all see a change within a second @slow', () =>
    new SimulatedGroup().run(async (group) => {
      await group.startMany(2);
      const host = group.get('node-0');
      await host.register({ name, data: 1 });
      const pages: Disgover[] = [];
      while (pages.length < 300)
        pages.push(await group.start(`page-${pages.length}`, ['node-0'], { listen: false }));
      const readers = new Readers(group, pages, 'watch');
      await group.runtime.sleep(10_000);
      expect((await sentDuring(group, () => group.runtime.sleep(10_000))).filter(isSearch)).to.have.length(0);
      await host.register({ name, data: 2 });
      await readers.getSoon(2);
    }));
});

describe('a flood of finds', () => {
  it(
    'does not delay a watch at the same node',
    inGroup(async ({ group, others: [host], page, sleep }) => {
      await host.register({ name, data: 1 });
      const seen = recordWatch(group, page, name);
      await sleep(1_000);
      let ended = 0;
      const flood = Array.from({ length: 3_000 }, (_, i) =>
        page.find({ name: `cold-${i}` }).then(() => ended++),
      );
      await host.register({ name, data: 2 });
      await sleep(150);
      expect([seen.at(-1)?.contact?.data, ended < flood.length / 2]).to.deep.equal([2, true]);
      await Promise.all(flood);
    }),
  );
});
