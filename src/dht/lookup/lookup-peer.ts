// A node heard of in a lookup, and the moves that are legal for it.

import { equalBytes } from '../../base/id/bytes.js';
import type { Key } from '../../base/id/key.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/** Other contacts of a node that are remembered, each from another teller: a false one must not keep out the right one. */
const MAX_OTHERS = 3;

/** A contact, and the node that named it. */
export interface Referral {
  readonly contact: EncodedContact;
  readonly by: LookupPeer | undefined;
}

/**
 * `heard`: named by another node, not asked. `asked`: a request is in flight. `late`: still in flight, for longer than the peer
 * usually takes; its answer still counts, the next request does not wait for it. `answered`, `failed`: for good.
 */
export type LookupPeerState = 'heard' | 'asked' | 'late' | 'answered' | 'failed';

export class LookupPeer {
  readonly contact: EncodedContact;
  readonly key: Key;
  /** The node that named it; absent for a node of our own table. */
  readonly toldBy: LookupPeer | undefined;
  /** 1 for a node of our own table, else one more than the depth of the node that named it. */
  readonly depth: number;
  /** Whether it is so close to the target that it is one of its holders, most likely. */
  readonly isLikely: boolean;
  state: LookupPeerState = 'heard';
  /** It is asked alone, as a likely holder. If it has the contact, it need not name its neighbours. */
  exactWillDo = false;
  /** Whether it is one of the k closest that were known when it answered. */
  isHolder = true;
  lateAt = 0;
  /** How it can be dialled; known where that matters. */
  kinds: readonly string[] | undefined;
  /** The same node at an address that was tried before this one. */
  #before: LookupPeer | undefined;
  // What others said of the same node. Bounded by MAX_OTHERS.
  #others: Referral[] | undefined;

  constructor(contact: EncodedContact, toldBy?: LookupPeer, isLikely = false) {
    this.contact = contact;
    this.key = contact.key;
    this.toldBy = toldBy;
    this.depth = (toldBy?.depth ?? 0) + 1;
    this.isLikely = isLikely;
  }

  /** The node was named again. A contact that differs may have the right address where this one has a former or a false one. */
  hear(contact: EncodedContact, by: LookupPeer | undefined): void {
    if (contact === this.contact || this.state === 'answered') return;
    this.#others ??= [];
    if (this.#others.length >= MAX_OTHERS || this.#others.some((other) => other.by === by)) return;
    if (!equalBytes(contact.bytes, this.contact.bytes)) this.#others.push({ contact, by });
  }

  /** The node at the next address that was named and not tried, if there is one. This one is told of it no more. */
  elsewhere(): LookupPeer | undefined {
    for (let other = this.#others?.shift(); other !== undefined; other = this.#others?.shift()) {
      if (this.wasTriedAt(other.contact)) continue;
      const next = new LookupPeer(other.contact, other.by, this.isLikely);
      next.#before = this;
      next.#others = this.#others;
      this.#others = undefined;
      return next;
    }
    return undefined;
  }

  /** A request at an earlier address that may still be answered. */
  get lateBefore(): LookupPeer | undefined {
    const before = this.#before;
    return before?.state === 'late' ? before : before?.lateBefore;
  }

  wasTriedAt(contact: EncodedContact): boolean {
    return haveSameAddresses(contact, this.contact) || (this.#before?.wasTriedAt(contact) ?? false);
  }
}
