// What readers get when a host loses its links, its power or its voice. Only a refused port is proof of its end.

import { expect } from 'chai';
import { gSet } from '../../../arbiters/g-set.ts';
import { byRank } from '../../../arbiters/vector-clock.ts';
import type { Message } from '../../../src/base/wire/messages.ts';
import type { Contact } from '../../../src/index.ts';
import { rewriting } from '../../support/overheard.ts';
import { recordWatch } from '../../support/record-watch.ts';
import { ID_OF_KEY, SimulatedGroup } from '../../support/simulated-group.ts';
import { inGroup, isNotice, isSearch, K, name, PROMPT_MS, Readers, sentDuring } from './readers.ts';

const BY_RANK = byRank(({ data }) => Number(data));
const WITH_LEASES = gSet({ path: 'workers', leases: true });

describe('the readers of a running host', () => {
  it('never miss a client-only host whose proxy hangs up on all its relays again and again', () =>
    new SimulatedGroup().run(async (group) => {
      await group.startMany(3);
      const host = await group.start('host', ['node-0'], { listen: false });
      await host.register({ name, data: 1 });
      const [finder, watcher] = [
        new Readers(group, group.all.slice(0, 3)),
        new Readers(group, [group.get('node-0')], 'watch'),
      ];
      for (const gapMs of [7_000, 7_000, 45_000]) {
        group.breakLinks(host);
        await finder.keepGetting(1, gapMs);
        await watcher.get(1);
      }
    }));

  it(
    'see no gap in a watch of a client-only host that reconnects at once',
    inGroup(async ({ group, holders, others, page, sleep }) => {
      await page.register({ name, data: 1 });
      const watches = [holders[0], others[0]].map((node) => recordWatch(group, node, name));
      for (let i = 0; i < 5; i++) {
        await sleep(60_000);
        group.breakLinks(page);
      }
      await sleep(5_000);
      expect(watches.flat().filter(({ contact }) => contact === undefined)).to.deep.equal([]);
    }),
  );

  for (const listen of [true, false]) {
    const kind = listen ? 'listening' : 'client-only';

    it(
      `never miss it when a proxy hangs up on all its connections, if it is ${kind}`,
      inGroup(async ({ group, holders, others, page }) => {
        const host = await group.start('host', ['node-0'], { listen });
        await host.register({ name, data: 1 });
        const readers = new Readers(group, [holders[1], others[0], page]);
        for (let i = 0; i < 3; i++) {
          await readers.keepGetting(1, 5_000);
          group.breakLinks(host);
        }
        await readers.keepGetting(1, 5_000);
      }),
    );

    it(
      `never miss it while it is silent for 25 s, if it is ${kind}`,
      inGroup(async ({ group, holders, others, page, sleep }) => {
        const host = await group.start('host', ['node-0'], { listen });
        await host.register({ name, data: 1 });
        const readers = new Readers(group, [holders[1], others[0], page]);
        await readers.keepGetting(1, 15_000);
        const resume = group.pause(host);
        await Promise.all([sleep(25_000).then(resume), readers.keepGetting(1, 40_000)]);
      }),
    );
  }
});

describe('the readers of a host that restarts with its key after a loss of power', () => {
  // The holders check it every few seconds, and each check hangs for as long.
  for (const downMs of [6_000, 7_500, 9_000, 10_500])
    it(
      `get its part of a set with leases at once, and keep it, after ${downMs} ms`,
      inGroup(async ({ group, holders, others: [other, watcher], sleep }) => {
        const run = async (worker: string) =>
          (await group.start('host', ['node-0'])).register({ name, data: { workers: [worker] } });
        await other.register({ name, data: { workers: ['other'] } });
        await run('first');
        const seen = [holders[0], watcher].map((node) => recordWatch(group, node, name));
        await sleep(2_000);
        group.kill('host', { silent: true });
        await sleep(downMs);
        await run('second');
        await sleep(PROMPT_MS / 2);
        const sinceThen = seen.map((values) => values.length - 1);
        await sleep(10_000);
        for (const [i, values] of seen.entries())
          expect(values.slice(sinceThen[i]).map(({ contact }) => contact?.data)).to.deep.equal([
            { workers: ['other', 'second'] },
          ]);
      }, WITH_LEASES),
    );
});

describe('the readers of a host that has gone', () => {
  it(
    'still get a killed client-only host for 25 s, because a proxy that hangs up looks the same',
    inGroup(async ({ group, holders, others, page }) => {
      await page.register({ name, data: 1 });
      const readers = new Readers(group, [holders[1], others[0]]);
      await readers.keepGetting(1, 5_000);
      group.kill(page);
      await readers.keepGetting(1, 25_000);
      await readers.use(10_000);
      await readers.get(undefined);
    }),
  );

  it(
    'get the backup of a killed client-only host within a second',
    inGroup(async ({ group, holders, others: [backup, other], page }) => {
      await page.register({ name, data: 2 });
      await backup.register({ name, data: 1 });
      const readers = new Readers(group, [holders[1], other, backup]);
      await readers.getSoon(2);
      group.kill(page);
      await readers.getSoon(1);
    }, BY_RANK),
  );

  it(
    'miss a killed host after one search, because the holders have checked it when their links broke',
    inGroup(async ({ group, others: [host, other], page, sleep }) => {
      await host.register({ name, data: 1 });
      const readers = new Readers(group, [other, page]);
      await readers.get(1);
      group.kill(host);
      await sleep(100);
      const sent = await sentDuring(group, () => readers.keepGetting(undefined, 500));
      expect(sent.filter(isNotice)).to.deep.equal([]);
      expect(sent.filter(isSearch)).to.have.length(2 * K);
    }),
  );

  for (const pausedMs of [4_000, 8_000, 12_000, 16_000, 20_000])
    it(`miss it soon if it is killed after a pause of ${pausedMs / 1_000} s`, () =>
      new SimulatedGroup(1, ID_OF_KEY, { latencyMs: 2 }).run(async (group) => {
        await group.startMany(5);
        const host = group.get('node-3');
        const page = await group.start('page', ['node-0'], { listen: false });
        await host.register({ name, data: 1 });
        const readers = new Readers(group, [group.get('node-4'), page]);
        await readers.use(2_000);
        group.pause(host);
        await readers.use(pausedMs);
        group.kill(host);
        await readers.use(1_500);
        await readers.get(undefined);
      }));

  it('do not get it again when another node takes its address, and is paused', () =>
    new SimulatedGroup(1, ID_OF_KEY).run(async (group) => {
      await group.startMany(4);
      await group.get('node-3').register({ name, data: 1 });
      const readers = new Readers(group, group.all.slice(0, 3));
      group.kill('node-3');
      await readers.getSoon(undefined);
      const successor = await group.start('node-3', ['node-0']);
      await successor.register({ name: 'other' });
      await group.runtime.sleep(1_500);
      group.pause(successor);
      await readers.keepGetting(undefined, 20_000);
    }));

  it(
    'do not get its part of a set with leases again while only some holders have a new part',
    inGroup(async ({ group, holders, others: [gone, next, other], page, sleep }) => {
      await gone.register({ name, data: { workers: ['gone'] } });
      group.kill(gone);
      await sleep(1_000);
      group.cutOff(next, { from: holders.slice(1) });
      next.register({ name, data: { workers: ['next'] } }).catch(() => {});
      await sleep(3_000);
      await new Readers(group, [other, page]).get({ workers: ['next'] });
    }, WITH_LEASES),
  );

  it(
    'do not get it again while its backup is paused',
    inGroup(async ({ group, holders, others: [primary, other, backup], page }) => {
      await backup.register({ name, data: 1 });
      await primary.register({ name, data: 2 });
      const readers = new Readers(group, [holders[1], other, page]);
      group.kill(primary);
      await readers.getSoon(1);
      await readers.keepGetting(1, 20_000);
      group.pause(backup);
      await readers.keepGetting(1, 20_000);
    }, BY_RANK),
  );

  it(
    'keep its part of a set with leases until its next process registers one, if it has not withdrawn it',
    inGroup(async ({ group, holders, others: [host, other], page }) => {
      await host.register({ name, data: { workers: ['old'] } });
      const readers = new Readers(group, [holders[1], other, page]);
      await readers.keepGetting({ workers: ['old'] }, 5_000);
      await group.take(host).close({ withdraw: false });
      const restarted = await group.start(group.nameOf(host), [group.nameOf(other)], ID_OF_KEY);
      await readers.keepGetting({ workers: ['old'] }, 8_000);
      await restarted.register({ name, data: { workers: ['new'] } });
      await readers.getSoon({ workers: ['new'] });
    }, WITH_LEASES),
  );

  it(
    'lose its part of a set with leases when a new process takes the address of a machine without power',
    inGroup(async ({ group, holders, others: [host, other, stayer], page, sleep }) => {
      await host.register({ name, data: { workers: ['old'] } });
      await stayer.register({ name, data: { workers: ['stayer'] } });
      const readers = new Readers(group, [holders[1], other, page]);
      await readers.get({ workers: ['old', 'stayer'] });
      group.kill(host, { silent: true });
      await group.start(group.nameOf(host), [group.nameOf(other)], ID_OF_KEY);
      await sleep(3_000);
      await readers.get({ workers: ['stayer'] });
    }, WITH_LEASES),
  );

  it(
    'still get a host that has closed without a withdrawal, and then its next process',
    inGroup(async ({ group, holders, others: [host, other], page }) => {
      await host.register({ name, data: 1 });
      const readers = new Readers(group, [holders[1], other, page]);
      await readers.keepGetting(1, 40_000);
      await group.take(host).close({ withdraw: false });
      await readers.keepGetting(1, 15_000);
      const restarted = await group.start(group.nameOf(host), [group.nameOf(other)]);
      await restarted.register({ name, data: 2 });
      await readers.getSoon(2);
    }),
  );

  it(
    'still get a host that has closed without a withdrawal, beside the copy of a killed predecessor',
    inGroup(async ({ group, holders, others: [host, other, predecessor], page }) => {
      await predecessor.register({ name, data: 1 });
      group.kill(predecessor);
      await host.register({ name, data: 2 });
      const readers = new Readers(group, [holders[1], other, page]);
      await readers.keepGetting(2, 70_000);
      await group.take(host).close({ withdraw: false });
      await readers.keepGetting(2, 25_000);
    }, BY_RANK),
  );

  it(
    'still get a primary that has closed without a withdrawal together with its backup',
    inGroup(async ({ group, holders, others: [primary, other, backup], page }) => {
      await backup.register({ name, data: 1 });
      await primary.register({ name, data: 2 });
      const readers = new Readers(group, [holders[1], other, page]);
      await readers.keepGetting(2, 40_000);
      await Promise.all([primary, backup].map((host) => group.take(host).close({ withdraw: false })));
      await readers.keepGetting(2, 25_000);
    }, BY_RANK),
  );

  it(
    'get its next process within a second, after they have missed the killed one',
    inGroup(async ({ group, holders, others: [host, other], page }) => {
      await host.register({ name, data: 1 });
      const readers = new Readers(group, [holders[1], other, page]);
      await readers.get(1);
      group.kill(host);
      await readers.getSoon(undefined);
      const restarted = await group.start(group.nameOf(host), [group.nameOf(other)]);
      await restarted.register({ name, data: 1 });
      await readers.getSoon(1);
    }),
  );

  it(
    'keep missing it when its port no longer refuses connections, but stays silent',
    inGroup(async ({ group, holders, others: [host, other], page }) => {
      await host.register({ name, data: 1 });
      const readers = new Readers(group, [holders[1], other, page]);
      await readers.get(1);
      group.kill(host);
      await readers.getSoon(undefined);
      await readers.keepGetting(undefined, 3_000);
      group.network.crash(group.nameOf(host), { silent: true });
      await readers.keepGetting(undefined, 40_000);
    }),
  );

  it(
    'miss it at their first find, if it was killed while nobody used its name',
    inGroup(async ({ group, holders, others: [host, other], page }) => {
      await host.register({ name, data: 1 });
      group.kill(host);
      await new Readers(group, [holders[1], other, page]).getSoon(undefined);
    }),
  );
});

describe('after a loss of power, the readers of a name in use', () => {
  for (const place of ['others', 'holders'] as const)
    for (const usedMs of [33_000, 37_000, 41_000])
      it(
        `get the backup within 12 s, if the primary is ${place === 'holders' ? 'the closest' : 'no'} holder, after ${usedMs / 1_000} s of use${usedMs > 33_000 ? ' @slow' : ''}`,
        inGroup(async (scene) => {
          const { group, holders, others, page } = scene;
          const [primary, backup] = [scene[place][0], others[1]];
          await primary.register({ name, data: 2 });
          await backup.register({ name, data: 1 });
          const readers = new Readers(group, [holders[1], others[2], page, backup]);
          await readers.keepGetting(2, usedMs);
          group.kill(primary, { silent: true });
          await readers.use(12_000);
          await readers.get(1);
        }, BY_RANK),
      );

  it(
    'do not go back to the primary because another holder has not checked it yet',
    inGroup(async ({ group, others: [primary, backup], page, sleep }) => {
      await primary.register({ name, data: 2 });
      await backup.register({ name, data: 1 });
      const readers = new Readers(group, [page]);
      await readers.keepGetting(2, 10_000);
      group.kill(primary, { silent: true });
      const hasNotice = async () => (await sentDuring(group, () => readers.use(250))).some(isNotice);
      for (let i = 0; i < 48 && !(await hasNotice()); i++);
      await sleep(100);
      await readers.get(1);
    }, BY_RANK),
  );

  it(
    'miss a sole host within 51 s',
    inGroup(async ({ group, holders, others: [host, other], page }) => {
      await host.register({ name, data: 1 });
      const readers = new Readers(group, [holders[1], other, page]);
      await readers.keepGetting(1, 33_000);
      group.kill(host, { silent: true });
      await readers.use(51_000);
      await readers.get(undefined);
    }),
  );

  it(
    'get the primary again within 12 s of its return',
    inGroup(async ({ group, holders, others: [primary, backup, other], page }) => {
      await primary.register({ name, data: 2 });
      await backup.register({ name, data: 1 });
      const readers = new Readers(group, [holders[1], other, page]);
      await readers.keepGetting(2, 10_000);
      const resume = group.pause(primary);
      await readers.use(15_000);
      await readers.get(1);
      resume();
      await readers.use(12_000);
      await readers.get(2);
    }, BY_RANK),
  );
});

describe('a find and a watch of a silent host', () => {
  it(
    'differ, and yet do not keep waking each other',
    inGroup(async ({ group, others: [host, finder], page }) => {
      await host.register({ name, data: 1 });
      const [finds, watch] = [new Readers(group, [finder]), new Readers(group, [page], 'watch')];
      await finds.keepGetting(1, 5_000);
      group.pause(host);
      await finds.use(10_000);
      const sent = await sentDuring(group, () => finds.keepGetting(1, 10_000));
      await watch.get(undefined);
      expect(sent.filter((one) => isSearch(one) && one.from === page)).to.have.length(0);
    }),
  );
});

describe('watches rest', () => {
  it(
    'while a restarted host has registered only some of its names, and see the others as they come',
    inGroup(async ({ group, others: [watcher], sleep }) => {
      const first = await group.start('host', ['node-0']);
      const [contact] = await Promise.all([name, 'other'].map((name) => first.register({ name, data: 1 })));
      const readers = new Readers(group, [watcher], 'watch');
      recordWatch(group, watcher, 'other');
      await readers.getSoon(1);
      group.kill(first);
      await readers.getSoon(undefined);
      const second = await group.start('host', ['node-0']);
      await second.register({ name: 'other', data: 1 });
      await readers.getSoon(undefined);
      expect((await sentDuring(group, () => sleep(4_000))).filter(isSearch)).to.have.length(0);
      await second.register(contact as Contact);
      await readers.getSoon(1);
    }),
  );

  it(
    'between the checks of a host that answers too late, and see it again when it is quick',
    inGroup(async ({ group, others: [host, watcher], sleep }) => {
      await host.register({ name, data: 1 });
      const readers = new Readers(group, [watcher], 'watch');
      await readers.getSoon(1);
      const repair = group.slowDown(host, 1_300);
      await sleep(10_000);
      expect((await sentDuring(group, () => sleep(10_000))).filter(isSearch).length).to.be.at.most(10 * K);
      repair();
      await sleep(4_000);
      await readers.getSoon(1);
    }),
  );
});

describe('a holder that gets the goodbye of a closing host, but not its withdrawals', () => {
  it('serves its names no longer', () =>
    new SimulatedGroup().run(async (group) => {
      await group.startMany(3);
      const withoutWithdrawals = (message: Message) =>
        message.type === 'findNode' ? { ...message, withdrawn: [], closing: undefined } : message;
      const transport = rewriting(group.transportOf('holder'), withoutWithdrawals);
      const readers = new Readers(group, [await group.start('holder', ['node-0'], { transport })]);
      await group.runtime.sleep(15_000);
      await group.get('node-2').register({ name, data: 1 });
      await readers.get(1);
      await group.take('node-2').close();
      await readers.getSoon(undefined);
    }));
});
