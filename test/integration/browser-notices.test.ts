// @slow

// A page follows a host in a TCP network, through a bridge. Once the page has a result, its clock is stopped. So no cached
// result expires and no watch polls, and only a notice can bring the next value.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { bandsAround } from '../../page/key-space/keys.ts';
import { Disgover, idOf } from '../../src/index.ts';
import { tcp } from '../../transports/tcp/index.ts';
import { ws } from '../../transports/ws/index.ts';
import { launchChromium } from '../support/chromium.ts';
import { serveFiles } from '../support/file-server.ts';
import { needs } from '../support/needs.ts';
import type { Child } from '../support/processes/child.ts';
import { ProcessGroup } from '../support/processes/process-group.ts';
import type { HostCalls } from '../support/processes/tcp-host.ts';
import { until } from '../support/until.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

const name = 'db';
const replicas = 3;
/** Ids for the nodes, the closest to the name first. The first `replicas` of them are its holders. */
const ids = bandsAround(
  idOf(name),
  Array.from({ length: 8 }, (_, i) => idOf(`node-${i}`)),
)
  .flatMap((band) => band.ids)
  .reverse();
/** Shorter timers still run when the clock has stopped. They are pauses within a call, and no period is that short. */
const PAUSE_MS = 500;

const programOf = (seed: string) => `(async () => {
  const { Disgover } = await import('/dist/browser/index.js');
  const { ws } = await import('/dist/browser/transports/ws.js');
  const runtime = {
    now: () => window.stoppedAt ?? Date.now(),
    setTimer(ms, run) {
      const timer = setTimeout(() => (!window.stoppedAt || ms < ${PAUSE_MS}) && run(), ms);
      return { cancel: () => clearTimeout(timer) };
    },
    randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
  };
  window.requests = 0;
  const metrics = { increment() {}, timing: (kind) => kind === 'request' && requests++ };
  window.node = await Disgover.start({ transport: ws(), seeds: ['${seed}'], replicas: ${replicas}, runtime, metrics });
})()`;

describe('notices in a browser', () => {
  let pages: Awaited<ReturnType<typeof serveFiles>>;
  let browser: Browser;

  before(async function () {
    needs(this, 'chromium');
    pages = await serveFiles({ '/dist/': join(root, 'dist'), '/examples/': join(root, 'examples') });
    browser = await launchChromium();
  });

  after(() => Promise.all([browser?.close(), pages?.close()]));

  for (const [title, bridgeId] of [
    ['that is a holder', ids[0]],
    ['that searches among holders which the page cannot dial', ids[5]],
  ] as const)
    context(`with a bridge ${title}`, () => {
      let processes: ProcessGroup;
      let nodes: Disgover[];
      let main: Child<HostCalls>;
      let page: Page;

      const stopClock = () => page.evaluate('window.stoppedAt = Date.now()');
      const find = () => page.evaluate(`node.find({ name: '${name}' }).then((contact) => contact?.data)`);
      const next = () => page.evaluate('watch.next().then(({ value }) => value?.data)');

      async function startHost(id: string | undefined, data: string): Promise<Child<HostCalls>> {
        const host = await processes.startBundled<HostCalls>(
          join(root, 'test/support/processes/tcp-host.ts'),
        );
        await host.call('start', { id: id as string, replicas, seeds: nodes.map(({ contact }) => contact) });
        await host.call('register', { name, data });
        return host;
      }

      /** The second find shows that the page now has the result in its cache. */
      async function findsAndCaches(data: string): Promise<void> {
        await until(async () => (await find()) === data);
        await until(async () => {
          const before = await page.evaluate('requests');
          expect(await find()).to.equal(data);
          return (await page.evaluate('requests')) === before;
        });
      }

      beforeEach(async () => {
        processes = new ProcessGroup();
        const transport = [tcp(), ws({ origins: [pages.origin] })];
        const bridge = await Disgover.start({ transport, id: bridgeId as string, replicas });
        nodes = [bridge];
        for (const id of ids.slice(0, 6).filter((id) => id !== bridgeId))
          nodes.push(await Disgover.start({ transport: tcp(), id, replicas, seeds: [bridge.contact] }));
        await until(() => nodes.every(({ routing }) => routing.size === nodes.length - 1));
        // The later registration wins.
        await startHost(ids[6], 'backup');
        main = await startHost(ids[7], 'main');
        const address = [bridge.contact.transport].flat().find((info) => info?.type === 'ws');
        page = await browser.newPage();
        await page.goto(`${pages.origin}/examples/browser/plain.html`);
        await page.evaluate(programOf(`ws://${address?.host}:${address?.port}`));
      });

      afterEach(async () => {
        await page?.close();
        await Promise.all([processes.close(), ...nodes.map((node) => node.close())]);
      });

      it('let a cached find follow an update, and then a kill', async () => {
        await stopClock();
        await findsAndCaches('main');
        await main.call('register', { name, data: 'moved' });
        await findsAndCaches('moved');
        await processes.kill(main);
        await findsAndCaches('backup');
      });

      it('let a watch follow an update, and then a kill', async () => {
        await page.evaluate(`void (window.watch = node.watch({ name: '${name}' }))`);
        expect(await next()).to.equal('main');
        await stopClock();
        await main.call('register', { name, data: 'moved' });
        expect(await next()).to.equal('moved');
        await processes.kill(main);
        expect(await next()).to.equal('backup');
      });
    });
});
