// Another host, as the target of forwarded requests: its connections, and whether it is still there.
//
// A request that meets a closing server fails, and may not be sent again. Two rules keep that from happening in a
// deploy. A request goes only to a host that has shown within FRESH_MS that it has or takes actors. And a host that
// drains keeps serving for LINGER_MS after it has released its last name.

import { Agent, type ClientRequest, request } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Contact } from '../../base/contracts/contact.js';
import type { Disgover } from '../../node/disgover.js';
import type { Settings } from '../options.js';
import { connect, type Origin } from './connect.js';

const FRESH_MS = 500;
export const LINGER_MS = 3 * FRESH_MS;
/** Well below the 5 s after which a server of Node.js closes an idle connection. */
const IDLE_CONNECTION_MS = 2_000;
/** Of a response. Browsers take as much. */
const HEADER_BYTES = 256 * 1_024;

const TICK_MS = 250;
/** While requests or sockets are open, a host that has been quiet for this long is pinged. */
const PING_AFTER_MS = 1_000;
const SUSPECT_AFTER_MS = PING_AFTER_MS + TICK_MS;

export interface RemoteHostDeps {
  readonly node: Disgover;
  readonly settings: Settings;
  /** Locates the actor anew, which starts the wait for a dead owner. Resolves to whether it is still at that owner. */
  readonly isStillAt: (name: string, owner: Contact) => Promise<boolean>;
}

/** A forwarded request or socket. */
export interface Exchange {
  readonly name: string;
  readonly owner: Contact;
  /** The host has been unresponsive for its whole lease, so it has stopped the actor. Called at each further tick. */
  abandon(): void;
}

export class RemoteHost {
  readonly url: string;
  readonly #deps: RemoteHostDeps;
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_CONNECTION_MS });
  // Bounded by the connections of the application's server.
  readonly #open = new Set<Exchange>();
  #servedAt = Number.NEGATIVE_INFINITY;
  /** Counted in ticks, so that a pause of this process does not count against the host. */
  #quietMs = 0;
  #isWatching = false;

  constructor(deps: RemoteHostDeps, origin: Origin) {
    this.url = origin.url;
    this.#deps = deps;
    const createConnection = (_options: unknown, done: (error: unknown, socket?: Duplex) => void) =>
      void connect(origin, deps.node.dialGuard, deps.settings.tls).then((socket) => done(null, socket), done);
    Object.assign(this.#agent, { createConnection });
  }

  /** Whether a request may go to the host at this time, without asking it first. */
  isFreshAt(time: number): boolean {
    return time - this.#servedAt < FRESH_MS;
  }

  /** The host has answered, and had or took actors at that time or later. */
  onServed(at: number): void {
    this.#servedAt = Math.max(this.#servedAt, at);
    this.#quietMs = 0;
  }

  /** The request gets its socket only when that is connected. Until then nothing of it is sent. */
  request(method: string | undefined, path: string | undefined, headers: string[]): ClientRequest {
    return request({ agent: this.#agent, method, path, headers, maxHeaderSize: HEADER_BYTES });
  }

  add(exchange: Exchange): void {
    this.#open.add(exchange);
    if (!this.#isWatching) this.#tickLater();
  }

  remove(exchange: Exchange): void {
    this.#open.delete(exchange);
  }

  #tickLater(): void {
    this.#isWatching = true;
    this.#deps.node.runtime.setTimer(TICK_MS, () => this.#tick());
  }

  /** A host that is cut off closes no connections. Without this, its clients would wait for a stopped actor for ever. */
  #tick(): void {
    const { node, settings, isStillAt } = this.#deps;
    const [oldest] = this.#open;
    this.#isWatching = false;
    if (oldest === undefined) return;
    const onAnswer = () => {
      this.#quietMs = 0;
    };
    this.#quietMs += TICK_MS;
    if (this.#quietMs % PING_AFTER_MS === 0) node.ping(oldest.owner).then(onAnswer, () => {});
    if (this.#quietMs === SUSPECT_AFTER_MS)
      void isStillAt(oldest.name, oldest.owner).then((is) => is && onAnswer());
    if (this.#quietMs >= PING_AFTER_MS + settings.leaseMs)
      for (const exchange of this.#open) exchange.abandon();
    this.#tickLater();
  }
}
