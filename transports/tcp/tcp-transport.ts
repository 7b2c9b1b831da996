// The TCP transport: listens, dials, and wraps each socket in a `TcpLink`.
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import {
  checkHost,
  checkPort,
  type DialOptions,
  type Link,
  type Transport,
  type TransportInfo,
  unmapped,
} from '../../src/plugin.js';
import { bind } from '../sockets/bind.js';
import { type CheckedTls, systemTrust } from '../sockets/check-tls.js';
import { connect, socketOptions } from '../sockets/connect.js';
import { EndedLink } from '../sockets/ended-link.js';
import type { ListenOptions } from '../sockets/listen-options.js';
import { closed, OpenSockets } from '../sockets/open-sockets.js';
import { ONE_NODE, refuseOption } from '../sockets/option-checks.js';
import type { Trust } from '../sockets/peer-trust.js';
import { hostNameOf, resolveName } from '../sockets/resolve.js';
import { TlsAcceptor } from '../sockets/tls-acceptor.js';
import { TcpLink } from './tcp-link.js';

type CheckedOptions = ListenOptions & { readonly tls: CheckedTls | undefined };

export class TcpTransport implements Transport {
  readonly name = 'tcp';

  readonly #options: CheckedOptions;
  readonly #sockets = new OpenSockets();
  #wasListened = false;
  #server: Server | undefined;
  #listening: Promise<void> | undefined;
  #closing: Promise<void> | undefined;

  constructor(options: CheckedOptions) {
    this.#options = options;
  }

  /** For `renewTls`. */
  get tls(): CheckedTls | undefined {
    return this.#options.tls;
  }

  /** For `renewTls`. */
  applyTrust(trust: Trust): void {
    this.#sockets.applyTrust(trust);
  }

  get certificates(): Transport['certificates'] {
    return this.tls?.certificates;
  }

  async listen(onLink: (link: Link) => void): Promise<TransportInfo | undefined> {
    this.#checkOpen();
    if (this.#wasListened) refuseOption('tcp', ONE_NODE);
    this.#wasListened = true;
    if (!this.#options.listen) return undefined;
    const { tls, advertise } = this.#options;
    const acceptor = tls && this.#acceptorOf(tls, onLink);
    const server = createServer(socketOptions, (socket) => {
      this.#sockets.add(socket);
      // A socket without an address was closed while it waited to be accepted.
      if (this.#closing || socket.remoteAddress === undefined) socket.destroy();
      else if (acceptor) acceptor.accept(socket);
      else onLink(this.#link(socket));
    });
    this.#server = server;
    this.#listening = bind(server, this.#options);
    await this.#listening;
    this.#checkOpen();
    const { address, port } = server.address() as AddressInfo;
    return Object.freeze({
      type: 'tcp',
      host: unmapped(address),
      port,
      ...(tls && { tls: true }),
      ...advertise,
    });
  }

  resolveName(info: TransportInfo): Promise<TransportInfo[]> {
    return resolveName(info);
  }

  async dial(info: TransportInfo, { signal, guard }: DialOptions): Promise<Link> {
    signal.throwIfAborted();
    this.#checkOpen();
    // If TLS is configured, no contact can turn it off.
    const tls = this.#options.tls ?? (info.tls === true ? systemTrust() : undefined);
    const to = { host: checkHost(info.host), name: hostNameOf(info), port: checkPort(info.port), tls };
    const onSocket = (socket: Socket) => this.#sockets.add(socket);
    return connect(to, { signal, guard, onSocket }, (socket) => this.#link(socket));
  }

  close(): Promise<void> {
    this.#closing ??= this.#end();
    return this.#closing;
  }

  async #end(): Promise<void> {
    await this.#sockets.end();
    // Wait for the bind: a server that is closed earlier would still bind its port.
    await this.#listening?.catch(() => undefined);
    const server = this.#server;
    if (server?.listening) await new Promise((resolve) => server.close(resolve));
  }

  #checkOpen(): void {
    if (this.#closing) throw closed();
  }

  #acceptorOf(tls: CheckedTls, onLink: (link: Link) => void): TlsAcceptor {
    return new TlsAcceptor(tls, {
      onSecure: (socket, tcpSocket) => {
        // Track only the TLS socket: closing it flushes the last frame and closes both.
        this.#sockets.leave(tcpSocket);
        this.#sockets.add(socket);
        onLink(this.#link(socket));
      },
      onRejected: (remote, reason) => {
        if (!this.#closing) onLink(new EndedLink(remote, reason));
      },
    });
  }

  #link(socket: Socket): TcpLink {
    const link = new TcpLink(socket);
    this.#sockets.carries(socket, link);
    return link;
  }
}
