// A TCP proxy in front of a TLS 1.3 server, which leaves an unread byte in a socket just as a request is given that socket.
//
// A session ticket does so by chance. The proxy does it every time: the first byte of a TLS record is its type, so it can
// be sent before the server has written the record. The client still receives exactly the server's bytes.

import { once } from 'node:events';
import { ClientRequest } from 'node:http';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import sinon from 'sinon';

const HANDSHAKE = 0x16;
const APPLICATION_DATA = 0x17;

export class EarlyByteProxy {
  port = 0;
  /** The port of the server. */
  target = 0;
  earlyBytes = 0;
  readonly #clients = new Map<number | undefined, Socket>();
  readonly #ahead = new Set<Socket>();
  readonly #server = createServer({ noDelay: true }, (client) => this.#relay(client));
  readonly #sandbox = sinon.createSandbox();

  get connections(): number {
    return this.#clients.size;
  }

  async start(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.port = (this.#server.address() as AddressInfo).port;
    const { onSocket } = ClientRequest.prototype;
    const sendEarly = this.#sendEarly.bind(this);
    this.#sandbox.replace(ClientRequest.prototype, 'onSocket', function (this: ClientRequest, ...given) {
      sendEarly(given[0], () => onSocket.apply(this, given));
    });
    return this;
  }

  close(): void {
    this.#sandbox.restore();
    this.#server.close();
    for (const client of this.#clients.values()) client.destroy();
  }

  #sendEarly(socket: Socket | undefined, done: () => void): void {
    if (socket?.remotePort !== this.port) return done();
    const client = this.#clients.get(socket.localPort);
    if (client === undefined)
      return void this.#server.once('connection', () => this.#sendEarly(socket, done));
    client.write(Uint8Array.of(client.bytesWritten === 0 ? HANDSHAKE : APPLICATION_DATA));
    this.#ahead.add(client);
    this.earlyBytes++;
    done();
  }

  #relay(client: Socket): void {
    this.#clients.set(client.remotePort, client);
    const server = connect({ host: '127.0.0.1', port: this.target, noDelay: true });
    server.on('data', (bytes: Buffer) => client.write(bytes.subarray(this.#ahead.delete(client) ? 1 : 0)));
    server.on('error', () => {}).on('close', () => client.end());
    client.on('error', () => {}).on('close', () => server.destroy());
    client.pipe(server);
  }
}
