// A server for the demo's health check. It can fail and recover.

import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

export class DemoServer {
  /** The status of its answers. */
  status = 200;
  readonly #server = createServer((_request, response) => response.writeHead(this.status).end());

  /** Resolves to its URL. The server does not keep the process running. */
  async listen(): Promise<string> {
    return `${await listen(this.#server)}/health`;
  }
}

/** Listens at a free port, without keeping the process running. Resolves to the server's origin. */
export async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
