// Bridges are recently met nodes with a transport that we lack. They can look up what we cannot reach. They
// are kept apart from the routing table, which may have no room for them in a large network.
//
// A gateway is a bridge to a named local network, and may be the only one. Most outer nodes have never met it. But the holders
// of each inner name have, because every announce of an inner host makes the gateway look there for conflicts. So a node that
// lacks a contact names the gateways that it has met.

import { closestOf } from '../../../base/id/closest-list.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { Key } from '../../../base/id/key.js';
import { limits } from '../../../base/limits.js';
import { LatestMap } from '../../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { isBridging, isDialableWith, type Reach } from '../../../base/wire/reach.js';
import { partsOfType } from '../../seed.js';

/** They take the place of the furthest nodes in a response. */
const MAX_GATEWAYS_NAMED = 8;

export class Bridges {
  readonly #ownTransports: Reach;
  readonly #bridgesById = new LatestMap<ContactId, EncodedContact>(limits.bridges);
  readonly #metAt = new WeakMap<EncodedContact, number>();
  readonly #now: () => number;

  constructor(ownTransports: Reach, now: () => number) {
    this.#ownTransports = ownTransports;
    this.#now = now;
  }

  get size(): number {
    return this.#bridgesById.size;
  }

  /** The known bridges, starting with the one that responded most recently. */
  get contacts(): readonly EncodedContact[] {
    return [...this.#bridgesById.values()].reverse();
  }

  /**
   * Orders the candidates for our relays: the bridges, closest to `key` first, and then `otherNodes`. Bridges
   * make better relays, because more nodes can dial them.
   */
  bridgesFirst(otherNodes: readonly EncodedContact[], key: Key): readonly EncodedContact[] {
    const bridges = closestOf(key, this.#bridgesById.values(), limits.bridges);
    return [...bridges, ...otherNodes.filter(({ id }) => !this.#bridgesById.has(id))];
  }

  /** The gateways to name to a node with the transports in `reach`, one for each network. */
  gatewaysFor(reach: Reach): readonly EncodedContact[] {
    if (this.size === 0) return [];
    const metSince = this.#now() - limits.registrationMs;
    const isUsable = (bridge: EncodedContact) =>
      (this.#metAt.get(bridge) as number) > metSince && isDialableWith(reach, bridge) && isGateway(bridge);
    return bridgesBeyond(reach, this.contacts.filter(isUsable)).slice(0, MAX_GATEWAYS_NAMED);
  }

  /** Called when a node responds at its address. Keeps the node only if it has a transport that we lack. */
  recordResponse(contact: EncodedContact): void {
    if (!isBridging(this.#ownTransports, contact)) return void this.#bridgesById.delete(contact.id);
    this.#bridgesById.set(contact.id, contact);
    this.#metAt.set(contact, this.#now());
  }

  recordFailure(id: ContactId): void {
    this.#bridgesById.delete(id);
  }
}

export function isGateway({ addresses }: EncodedContact): boolean {
  return addresses.length > 1 && addresses.some(({ type }) => partsOfType(type).network !== undefined);
}

/** The first of the bridges for each transport that is not in `reach`. */
export function bridgesBeyond(
  reach: Iterable<string>,
  bridges: readonly EncodedContact[],
): readonly EncodedContact[] {
  const covered = new Set(reach);
  return bridges.filter((bridge) => {
    const leadsFurther = isBridging(covered, bridge);
    for (const { type } of bridge.addresses) covered.add(type);
    return leadsFurther;
  });
}
