// One search each second speaks for all names of a host that does not respond.

import { expect } from 'chai';
import type { Disgover } from '../../../src/index.ts';
import { inGroup, isSearch, K, name, type Scene, sentDuring } from './readers.ts';

const names = Array.from({ length: 40 }, (_, i) => `db-${i}`);

const findAll = async (reader: Disgover) =>
  (await Promise.all(names.map((name) => reader.find({ name })))).map((contact) => contact?.data);

async function use({ page, sleep }: Scene, ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 250) {
    findAll(page).catch(() => {});
    await sleep(250);
  }
}

async function startHost({ group, sleep }: Scene, host = 'host', data = 1): Promise<Disgover> {
  const node = await group.start(host, ['node-0']);
  await Promise.all(names.map((name) => node.register({ name, data })));
  await sleep(1_000);
  return node;
}

describe('the names of a dead host', () => {
  for (const silent of [false, true])
    it(
      `cost one search a second while they are in use, after ${silent ? 'a loss of power' : 'a kill'}`,
      inGroup(async (scene) => {
        const { group, page } = scene;
        const host = await startHost(scene);
        await use(scene, 5_000);
        group.kill(host, { silent });
        await use(scene, 65_000);
        const sent = await sentDuring(group, () => use(scene, 30_000));
        // Each result also expires once in this time.
        expect(sent.filter(isSearch).length).to.be.within(30, (30 + names.length) * (K + 2));
        expect(await findAll(page)).to.deep.equal(names.map(() => undefined));
      }),
    );

  it(
    'are all missed within 51 s of a loss of power',
    inGroup(async (scene) => {
      const host = await startHost(scene);
      await use(scene, 5_000);
      scene.group.kill(host, { silent: true });
      await use(scene, 51_000);
      expect(await findAll(scene.page)).to.deep.equal(names.map(() => undefined));
    }),
  );

  it(
    'lead to a successor within a second, each as it is registered',
    inGroup(async (scene) => {
      const { group, page, others } = scene;
      group.kill(await startHost(scene));
      await use(scene, 10_000);
      for (const name of names.slice(0, 3)) {
        await others[0].register({ name, data: 2 });
        await use(scene, 250);
        expect((await page.find({ name }))?.data).to.equal(2);
      }
    }),
  );

  it(
    'are all found again soon after the host returns from a pause',
    inGroup(async (scene) => {
      const resume = scene.group.pause(await startHost(scene));
      await use(scene, 70_000);
      expect(await findAll(scene.page)).to.deep.equal(names.map(() => undefined));
      resume();
      await use(scene, 2_000);
      expect(await findAll(scene.page)).to.deep.equal(names.map(() => 1));
    }),
  );

  it(
    'are each searched anew after a rest',
    inGroup(async (scene) => {
      const { group, page, sleep } = scene;
      group.kill(await startHost(scene));
      await use(scene, 5_000);
      await sleep(7_000);
      const sent = await sentDuring(group, () => findAll(page));
      expect(sent.filter(isSearch).length).to.be.at.least(names.length);
    }),
  );
});

describe('a host that runs for a moment between two freezes of under 30 s', () => {
  for (const listen of [true, false])
    for (const firstMs of [18_000, 20_000, 22_000, 24_000, 26_000, 28_000])
      it(
        `is never missed, if it ${listen ? 'listens' : 'is client-only'} and the first lasts ${firstMs} ms`,
        inGroup(async ({ group, page, sleep }) => {
          const host = await group.start('host', ['node-0'], { listen });
          await host.register({ name, data: 1 });
          const results: Promise<unknown>[] = [];
          const useFor = async (ms: number) => {
            for (let passedMs = 0; passedMs < ms; passedMs += 250) {
              results.push(page.find({ name }));
              await sleep(250);
            }
          };
          await useFor(5_000);
          for (const frozenMs of [firstMs, 29_000]) {
            const resume = group.pause(host);
            await useFor(frozenMs);
            resume();
            await useFor(250);
          }
          expect(await Promise.all(results)).to.not.include(undefined);
        }),
      );
});
