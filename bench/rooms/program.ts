// The process of one host of rooms, of a standby, or of a bare proxy.

import { once } from 'node:events';
import { openSync, writeSync } from 'node:fs';
import { Agent, createServer, type IncomingMessage, request as send } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { WebSocketServer } from 'ws';
import type { Actors } from '../../src/actors/index.js';
import type { Contact, Disgover } from '../../src/index.js';
import { serve } from '../lib/child.js';
import { machineTime } from '../owners/machine-time.js';
import { exportsOf } from '../upgrade/released.js';

type Package = typeof import('../../src/index.js') &
  typeof import('../../src/actors/index.js') &
  typeof import('../../transports/tcp/index.js');

const [folder, host] = process.argv.slice(2) as [string, string];
const loading = exportsOf<Package>(folder, ['', '/actors', '/transports/tcp']);
const server = createServer();
let node: Disgover;
let rooms: Actors<unknown> | undefined;

const nameOf = ({ url = '' }: IncomingMessage) => url.slice(1);

async function listen(): Promise<string> {
  await once(server.listen(0, host), 'listening');
  return `http://${host}:${(server.address() as AddressInfo).port}`;
}

const calls = {
  load: async (_: undefined) => void (await loading),

  async join(seeds: readonly Contact[]) {
    const { Disgover, tcp } = await loading;
    node = await Disgover.start({
      transport: tcp({ host }),
      replicas: 3,
      ...(seeds.length > 0 ? { seeds } : { expect: 1 }),
    });
    return node.contact;
  },

  /** Resolves to its URL. Each entry of the journal is written at once, so that it outlives a kill. */
  async host(journal: string | undefined) {
    const file = journal === undefined ? undefined : openSync(journal, 'a');
    const write = (entry: object) =>
      file && writeSync(file, `${JSON.stringify({ ...entry, at: machineTime() })}\n`);
    const url = await listen();
    rooms = (await loading).actors(node, {
      prefix: 'room/',
      url,
      activate: (name) => write({ type: 'started', name }),
      deactivate: (_room, { name, reason }) => write({ type: reason === 'lost' ? 'lost' : 'stopped', name }),
    });
    const { route, upgrade } = rooms;
    const sockets = new WebSocketServer({ noServer: true });
    server.on('request', (request, response) =>
      route(nameOf(request), request, response, async () => {
        write({ type: 'posted', name: nameOf(request), number: await text(request) });
        response.end('ok');
      }),
    );
    server.on('upgrade', (request, socket, head) =>
      upgrade(nameOf(request), request, socket, head, () =>
        sockets.handleUpgrade(request, socket, head, (ws) => ws.on('error', () => {})),
      ),
    );
    return url;
  },

  /** The least that a proxy in Node.js does. Resolves to its URL. */
  proxy(target: string) {
    const { hostname, port } = new URL(target);
    const agent = new Agent({ keepAlive: true });
    server.on('request', (request, response) => {
      const { method, url: path, headers } = request;
      const outgoing = send({ agent, hostname, port, method, path, headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode as number, answer.headers)),
      );
      request.pipe(outgoing.on('error', () => response.destroy()));
    });
    return listen();
  },

  /** Resolves to the time at which this process has got the job. */
  standBy: (_: undefined) => node.claim({ name: 'job' }, { wait: true, leaseMs: 5_000 }).then(machineTime),

  /** As the guide does at SIGTERM. */
  async close(_: undefined) {
    await rooms?.drain();
    if (server.listening) await once(server.close(), 'close');
    await node.close();
  },
};

export type Calls = typeof calls;

serve(({ call, given }: { call: keyof Calls; given: never }) => calls[call](given));
