// The WebSocket transport on Node. It imports the `ws` package at the first listen or dial, because that
// takes half as long as loading the engine and a node may never need it.
import type { Socket } from 'node:net';
import type { DialOptions, Link, Transport, TransportInfo } from '../../src/plugin.js';
import type { CheckedTls } from '../sockets/check-tls.js';
import { EndedLink } from '../sockets/ended-link.js';
import { closed, OpenSockets } from '../sockets/open-sockets.js';
import { ONE_NODE, refuseOption } from '../sockets/option-checks.js';
import type { Trust } from '../sockets/peer-trust.js';
import { hostNameOf, resolveName } from '../sockets/resolve.js';
import type { CheckedOptions } from './check-options.js';
import { SharedServer } from './shared-server.js';
import { addressOf } from './url.js';
import type { WsListener } from './ws-listener.js';

export class WsTransport implements Transport {
  readonly name = 'ws';

  readonly #options: CheckedOptions;
  readonly #sockets = new OpenSockets();
  #wasListened = false;
  /** Created before the import of `ws`, so that no event of the server is missed. */
  #shared: SharedServer | undefined;
  #listener: WsListener | undefined;
  #listening: Promise<TransportInfo> | undefined;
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
    if (this.#wasListened) refuseOption('ws', ONE_NODE);
    this.#wasListened = true;
    if (!this.#options.listen) return undefined;
    const { server } = this.#options;
    this.#shared = server && new SharedServer(server);
    this.#listening = this.#accept(onLink);
    return this.#listening;
  }

  async #accept(onLink: (link: Link) => void): Promise<TransportInfo> {
    const { WsListener } = await import('./ws-listener.js');
    this.#checkOpen();
    this.#listener = new WsListener(
      this.#options,
      this.#shared?.listening,
      (link, socket) => {
        this.#sockets.add(socket, link);
        // A socket without an address has already closed.
        if (this.#closing || socket.remoteAddress === undefined) link.close({ code: 'CLOSED' });
        else onLink(link);
      },
      (remote, reason) => {
        if (!this.#closing) onLink(new EndedLink(remote, reason));
      },
    );
    return this.#listener.listen();
  }

  resolveName(info: TransportInfo): Promise<TransportInfo[]> {
    return resolveName(info);
  }

  async dial(info: TransportInfo, { signal, guard }: DialOptions): Promise<Link> {
    const { dial } = await import('./dial.js');
    signal.throwIfAborted();
    this.#checkOpen();
    const onSocket = (socket: Socket) => this.#sockets.add(socket);
    try {
      const settings = { signal, guard, name: hostNameOf(info), tls: this.#options.tls, onSocket };
      const { link, socket } = await dial(addressOf(info), settings);
      this.#sockets.carries(socket, link);
      return link;
    } catch (error) {
      // Report that the transport closed, and not the socket error that this caused.
      if (this.#closing && !signal.aborted) throw closed();
      throw error;
    }
  }

  close(): Promise<void> {
    this.#closing ??= this.#end();
    return this.#closing;
  }

  async #end(): Promise<void> {
    this.#shared?.close();
    await Promise.all([this.#sockets.end(), this.#listener?.close()]);
    await this.#listening?.catch(() => undefined);
  }

  #checkOpen(): void {
    if (this.#closing) throw closed();
  }
}
