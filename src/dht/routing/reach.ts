// Which nodes a node can dial, as far as is known: it dials by each transport that it listens on, and by each that it has made a link with.

import { addressesOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/** Types of address. */
export type Reach = ReadonlySet<string>;

interface End {
  readonly peer: EncodedContact | undefined;
  readonly linkType: string;
}

/** Of sessions whose peer is known: asked for with each contact that it announces. */
const reaches = new WeakMap<End, Reach>();

/** What the other end of a session can dial. */
export function reachOf(session: End): Reach {
  const { peer, linkType } = session;
  if (peer === undefined) return new Set([linkType]);
  const reach = reaches.get(session) ?? new Set([linkType, ...typesOf(peer)]);
  reaches.set(session, reach);
  return reach;
}

/** Whether a node with the reach can dial the contact. */
export function isWithin(reach: Reach, contact: EncodedContact): boolean {
  for (const { type } of addressesOf(contact)) if (reach.has(type)) return true;
  return false;
}

/** Whether the node uses a transport outside `reach`: it may know nodes that are beyond it. */
export function isBridging(reach: Reach, contact: EncodedContact): boolean {
  return addressesOf(contact).some(({ type }) => !reach.has(type));
}

/** The types of the contact's addresses, each once. */
function typesOf(contact: EncodedContact): ReadonlySet<string> {
  return new Set(addressesOf(contact).map(({ type }) => type));
}

interface Kind {
  readonly types: ReadonlySet<string>;
  count: number;
}

/** How many contacts have addresses of which types: whether all can be dialled by somebody is known without a look at each. */
export class KindCounts {
  // Bounded by the contacts; mostly there are one to three.
  readonly #kinds = new Map<string, Kind>();

  add(contact: EncodedContact): void {
    const types = typesOf(contact);
    const name = nameOf(types);
    const kind = this.#kinds.get(name) ?? { types, count: 0 };
    kind.count++;
    this.#kinds.set(name, kind);
  }

  remove(contact: EncodedContact): void {
    const name = nameOf(typesOf(contact));
    const kind = this.#kinds.get(name);
    if (kind !== undefined && --kind.count === 0) this.#kinds.delete(name);
  }

  areAllWithin(reach: Reach): boolean {
    for (const { types } of this.#kinds.values()) if (!intersect(types, reach)) return false;
    return true;
  }
}

function intersect(types: ReadonlySet<string>, reach: Reach): boolean {
  for (const type of types) if (reach.has(type)) return true;
  return false;
}

function nameOf(types: ReadonlySet<string>): string {
  return JSON.stringify([...types].sort());
}
