// Counts how many of an id's holders have acknowledged a contact or its withdrawal. Unresponsive nodes still count
// as holders: they may be back soon, and lookups ask them first.

import type { FaultCode } from '../../../../base/errors.js';
import { ClosestList } from '../../../../base/id/closest-list.js';
import type { ContactId } from '../../../../base/id/contact-id.js';
import type { Key } from '../../../../base/id/key.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Nodes } from '../../../../base/wire/messages.js';

/** How many of the intended holders have acknowledged an announce or a withdrawal. */
export type AckLevel = 'enough' | 'few' | 'none';

/**
 * What a holder has done with a contact that we sent.
 * - `passedOn`: the holder is closing, and forwards the contact to other nodes.
 * - `deferred`: the holder has yet to verify our address, or that the announce is not outdated.
 */
export type Receipt = 'stored' | 'passedOn' | 'deferred';

/** The same for one contact of a request, which the holder may also leave to closer nodes, or refuse with a code. */
export type HolderVerdict = Receipt | 'notHeld' | FaultCode;

export function receiptOf(response: Nodes): Receipt {
  if (response.deferred || response.dialBackFailed) return 'deferred';
  return response.unsure === 'closing' ? 'passedOn' : 'stored';
}

/** Reports ids that a sweep has finished. */
export type OnSwept = (ids: readonly ContactId[], ackLevel: AckLevel) => void;

/** The fraction of holders that must acknowledge. Below 1, since routing tables always list a few dead nodes. */
const ENOUGH_ACKS_FRACTION = 0.75;

export class AckCounter {
  readonly #closestNodes: ClosestList<EncodedContact>;
  readonly #isHostedHere: (id: ContactId) => boolean;
  // At most one per request of the lookup.
  readonly #ackedNodeIds = new Set<ContactId>();
  // Nodes that we are not allowed to dial, so no ack is expected. At most one per request of the lookup.
  readonly #excludedNodeIds = new Set<ContactId>();
  // Nodes that have refused the connection. At most one per request of the lookup.
  readonly #exitedNodeIds = new Set<ContactId>();

  constructor(target: Key, holderCount: number, isHostedHere: (id: ContactId) => boolean) {
    this.#closestNodes = new ClosestList(target, holderCount);
    this.#isHostedHere = isHostedHere;
  }

  /** Adds possible holders, responsive or not. Only those closest to the target are kept. */
  add(nodes: Iterable<EncodedContact>): void {
    for (const node of nodes)
      if (!this.#isHostedHere(node.id) && !this.#excludedNodeIds.has(node.id)) this.#closestNodes.add(node);
  }

  ack({ id }: EncodedContact): void {
    this.#ackedNodeIds.add(id);
  }

  exclude({ id, key }: EncodedContact): void {
    this.#excludedNodeIds.add(id);
    this.#closestNodes.remove(key);
  }

  markExited({ id }: EncodedContact): void {
    this.#exitedNodeIds.add(id);
  }

  /** The closest nodes that have not acknowledged, and may still be running. */
  get holdersToRetry(): readonly EncodedContact[] {
    return this.#closestNodes.items.filter(
      ({ id }) => !this.#ackedNodeIds.has(id) && !this.#exitedNodeIds.has(id),
    );
  }

  get ackLevel(): AckLevel {
    if (this.#ackedNodeIds.size === 0) return 'none';
    const holders = this.#closestNodes.items;
    const ackCount = holders.filter(({ id }) => this.#ackedNodeIds.has(id)).length;
    return ackLevelOf(ackCount, holders.length);
  }
}

/** Whether enough holders have acknowledged. Never returns 'none': the caller handles that case. */
export function ackLevelOf(ackCount: number, holderCount: number): AckLevel {
  return ackCount < ENOUGH_ACKS_FRACTION * holderCount ? 'few' : 'enough';
}
