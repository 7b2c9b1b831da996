// The nodes that were heard: until when their packets hold, and the time of the latest, so that older packets are ignored.

import { parseIp } from '../../base/address/ip.js';
import { rangeOf, type Scope } from '../../base/address/ranges.js';
import type { Seed } from '../../base/contracts/bootstrap-source.js';
import type { TransportInfo } from '../../base/contracts/transport.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Packet } from './packet.js';

interface Entry {
  /** `undefined`: the node has said goodbye. It is remembered so that an old packet does not bring it back. */
  readonly seed: Seed | undefined;
  readonly time: number;
  readonly expiresAt: number;
}

/** A wire where more nodes are heard has seeds enough. */
const MAX_HEARD = 256;
const MAX_LIFETIME_S = 300;
const GOODBYE_REMEMBERED_MS = 300_000;
/** Of what strangers name, nothing is dialled where other services live. */
const FIRST_PORT = 1_024;
/** Where nodes may be: not where only a link, all of it, or a cloud's own services answer. */
const places: ReadonlySet<Scope> = new Set(['private', 'public', 'reserved']);

export class Heard {
  // Bounded by MAX_HEARD; entries leave when they expire.
  readonly #entries = new Map<string, Entry>();

  /** Whether the seeds have changed. `isLocal`: it was said on this machine, whose loopback addresses are ours as well. */
  take({ body, lifetime, time }: Packet, ownId: string, isLocal: boolean, now: number): boolean {
    const { id, transport } = contactOf(body) ?? {};
    if (id === undefined || id === ownId) return false;
    this.#expire(now);
    const before = this.#entries.get(id);
    if (before === undefined ? this.#entries.size >= MAX_HEARD : time <= before.time) return false;
    const addresses = [transport ?? []].flat().filter((address) => mayBeDialled(address, isLocal));
    const isGoodbye = lifetime === 0 || addresses.length === 0;
    const forMs = isGoodbye ? GOODBYE_REMEMBERED_MS : 1_000 * Math.min(lifetime, MAX_LIFETIME_S);
    const seed = isGoodbye ? undefined : { id, transport: addresses };
    this.#entries.delete(id); // so that the last heard stands last
    this.#entries.set(id, { seed, time, expiresAt: now + forMs });
    return JSON.stringify(seed) !== JSON.stringify(before?.seed);
  }

  /** The last heard first. */
  seeds(now: number): Seed[] {
    this.#expire(now);
    return [...this.#entries.values()].flatMap(({ seed }) => (seed === undefined ? [] : [seed])).reverse();
  }

  /** When the first of them expires. */
  get nextExpiry(): number {
    return Math.min(...[...this.#entries.values()].map(({ expiresAt }) => expiresAt));
  }

  #expire(now: number): void {
    for (const [id, { expiresAt }] of this.#entries) if (expiresAt <= now) this.#entries.delete(id);
  }
}

/** The contact in a packet, when its id and addresses are well-formed. Any host on the wire may have written it. */
function contactOf(body: unknown): EncodedContact['contact'] | undefined {
  if (typeof body !== 'object' || body === null) return undefined;
  const { id, transport } = body as { readonly id?: unknown; readonly transport?: unknown };
  try {
    return EncodedContact.from({ id, ...(transport !== undefined && { transport }) } as { id: string })
      .contact;
  } catch {
    return undefined;
  }
}

function mayBeDialled({ host, port }: TransportInfo, isLocal: boolean): boolean {
  const bytes = typeof host === 'string' ? parseIp(host) : undefined;
  if (bytes === undefined || typeof port !== 'number' || port < FIRST_PORT || port > 65_535) return false;
  const { scope } = rangeOf(bytes);
  return scope === 'loopback' ? isLocal : places.has(scope);
}
