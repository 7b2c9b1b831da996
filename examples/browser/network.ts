// Serves the pages and starts a network for them: three TCP nodes, two nodes with TCP and WebSocket, and one
// entity.

import { fileURLToPath } from 'node:url';
import { Disgover, idOf, type Seed } from 'disgover';
import { tcp } from 'disgover/transports/tcp';
import { ws } from 'disgover/transports/ws';
import { createServer } from 'vite';

/** The path of the page on the web server. */
const path = '/examples/browser/';
let seed = '';

const pages = await createServer({
  root: fileURLToPath(new URL('../..', import.meta.url)),
  plugins: [
    {
      name: 'page',
      configureServer({ middlewares }) {
        middlewares.use((request, response, next) => {
          if (request.url !== '/') return next();
          response.writeHead(302, { Location: `${path}?seed=${seed}` }).end();
        });
      },
    },
  ],
});
await pages.listen();

/** Only pages from this web server may join. */
const local = pages.resolvedUrls?.local[0] ?? '';
const { protocol, port } = new URL(local);
const origins = ['localhost', '127.0.0.1'].map((host) => `${protocol}//${host}:${port}`);

const first = await Disgover.start({
  transport: [tcp(), ws({ origins, port: Number(process.argv[2] ?? 0) })],
});
const seeds: Seed[] = [first.contact];
const nodes = [
  first,
  await Disgover.start({ transport: [tcp(), ws({ origins })], seeds }),
  await Disgover.start({ transport: tcp(), seeds }),
  await Disgover.start({ transport: tcp(), seeds }),
];
const host = await Disgover.start({ transport: tcp(), seeds });
await host.register({ id: idOf('greeter'), data: { greeting: 'hello from a node that speaks TCP alone' } });

process.once('SIGINT', async () => {
  await Promise.all([...nodes, host].map((node) => node.close()));
  await pages.close();
});

const info = [first.contact.transport].flat().find((info) => info?.type === 'ws');
seed = `ws://${info?.host}:${info?.port}`;
console.log('seed: ', seed);
console.log('page: ', local);
console.log('plain:', `${local.slice(0, -1)}${path}plain.html?seed=${seed}`);
