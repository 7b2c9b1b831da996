// A transport that listens and dials in a `MemoryNetwork`.

import {
  type Attach,
  Dials,
  DisgoverError,
  type Link,
  type MemoryAddress,
  type MemoryNetwork,
  quote,
  type Transport,
  type TransportInfo,
  typeName,
  type Wire,
} from '../../src/plugin.ts';
import { MemoryLink } from './memory-link.ts';

/** The lowest port that is assigned automatically. */
const FIRST_PORT = 1_024;
const LAST_PORT = 65_535;
const REFUSED = Object.freeze({ code: 'ECONNREFUSED' });

export class MemoryTransport implements Transport {
  readonly name = 'memory';
  readonly #network: MemoryNetwork;
  readonly #doesListen: boolean;
  /** The source address of dials. Its port may be 0 until `listen` has assigned one. */
  #address: MemoryAddress;
  #accept: Attach | undefined;
  /** The open links. Bounded by the engine's limit on sessions. */
  readonly #links = new Set<MemoryLink>();
  readonly #dials = new Dials();
  /** The crashes of the host before this transport's node has started. */
  #earlierCrashes: number | undefined;
  #wasListened = false;
  #isClosed = false;

  constructor(network: MemoryNetwork, at: MemoryAddress, doesListen: boolean) {
    this.#network = network;
    this.#address = addressOf(at, 0);
    this.#doesListen = doesListen;
  }

  get hasCrashed(): boolean {
    return this.#network.crashesOf?.(this.#address.host) !== this.#earlierCrashes;
  }

  async listen(onLink: (link: Link) => void): Promise<TransportInfo | undefined> {
    if (this.#isClosed) throw closed();
    if (this.#wasListened)
      throw new DisgoverError(
        'BAD_OPTION',
        'memory: one instance serves one node, so create a new one for each node',
      );
    this.#wasListened = true;
    this.#earlierCrashes = this.#network.crashesOf?.(this.#address.host);
    if (!this.#doesListen) return undefined;
    const address = free(this.#network, this.#address);
    this.#address = address;
    this.#accept = (wire) => {
      const link = this.#attach(wire);
      onLink(link);
      return link;
    };
    this.#network.listeners.set(`${address.host}:${address.port}`, this.#accept);
    return { type: this.name, ...address };
  }

  async dial(info: TransportInfo, { signal }: { readonly signal: AbortSignal }): Promise<Link> {
    if (this.#isClosed) throw closed();
    signal.throwIfAborted();
    const to = addressOf(info, 1);
    // The host may have restarted, but its former process stays dead.
    if (this.#wasListened && this.hasCrashed) throw new DisgoverError('DIAL_FAILED', 'this host has crashed');
    const from = this.#doesListen ? this.#address : { ...this.#address, port: 0 };
    return this.#dials.run<Link>(signal, (connected, failed) => {
      const attach = (wire: Wire) => {
        const link = this.#attach(wire);
        connected(link);
        return link;
      };
      const refused = () =>
        failed(new DisgoverError('DIAL_FAILED', `no listener at ${to.host}:${to.port}`, { cause: REFUSED }));
      const unreachable = () =>
        failed(new DisgoverError('DIAL_FAILED', `cannot reach ${to.host}:${to.port}`));
      return this.#network.connect(from, to, attach, refused, unreachable);
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const key = `${this.#address.host}:${this.#address.port}`;
    // After a simulated crash, the address may belong to a new transport.
    if (this.#network.listeners.get(key) === this.#accept) this.#network.listeners.delete(key);
    this.#dials.close();
    for (const link of this.#links) link.close();
    // Wait for the microtasks that call the links' `onClose`.
    await Promise.resolve();
  }

  // Defined outside `dial`: a closure from there would retain the dial's signal for the life of the link.
  readonly #attach = (wire: Wire): MemoryLink => {
    const link = new MemoryLink(wire, this.#forget);
    this.#links.add(link);
    return link;
  };

  readonly #forget = (link: MemoryLink): void => {
    this.#links.delete(link);
  };
}

function closed(): DisgoverError {
  return new DisgoverError('CLOSED', 'the transport is closed');
}

/** @throws DisgoverError `ERR_BAD_HOST`, `ERR_BAD_PORT` */
function addressOf(
  { host, port }: { readonly host?: unknown; readonly port?: unknown },
  lowest: number,
): MemoryAddress {
  if (typeof host !== 'string' || !/^[\w.:-]{1,253}$/.test(host)) {
    throw new DisgoverError(
      'BAD_HOST',
      typeof host === 'string' ? quote(host) : `expected string, got ${typeName(host)}`,
    );
  }
  if (typeof port !== 'number' || !Number.isInteger(port) || port < lowest || port > LAST_PORT) {
    const got = typeof port === 'number' ? port : typeName(port);
    throw new DisgoverError('BAD_PORT', `expected an integer ${lowest}..${LAST_PORT}, got ${got}`);
  }
  return { host, port };
}

/** @throws DisgoverError `ERR_ADDRESS_IN_USE` */
function free({ listeners }: MemoryNetwork, { host, port }: MemoryAddress): MemoryAddress {
  const isFree = (candidate: number) => !listeners.has(`${host}:${candidate}`);
  if (port !== 0) {
    if (isFree(port)) return { host, port };
    throw new DisgoverError('ADDRESS_IN_USE', `${host}:${port}`);
  }
  // Start where a port is probably free, so that many nodes on one host do not each scan all used ports.
  const count = LAST_PORT - FIRST_PORT + 1;
  for (let step = 0; step < count; step++) {
    const candidate = FIRST_PORT + ((listeners.size + step) % count);
    if (isFree(candidate)) return { host, port: candidate };
  }
  throw new DisgoverError('ADDRESS_IN_USE', `every port of ${host}`);
}
