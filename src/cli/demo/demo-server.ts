// A server for the demo's health check. It can fail and recover.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

export class DemoServer {
  /** The status of its answers. */
  status = 200;
  readonly #server = createServer((_request, response) => response.writeHead(this.status).end());

  /** Resolves to its URL. The server does not keep the process running. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1').unref(), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/health`;
  }
}
