// Takes the merges of grow-only sets that other nodes hand off. No host can confirm a merge, and nothing else has the
// elements of the hosts that have left.
//
// Invariant: a merge is only added to a set that this node has from a host. Until then it waits beside the hosts' copies
// that came with it. So a handoff can neither invent a set nor bring back a deleted one.

import { LRUCache } from 'lru-cache';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { times } from '../../times.js';
import { asConfirmed, asMerge, type Copy, isHostCopy, unconfirmedCopy } from '../contacts/copy.js';
import type { NodeDeps } from '../deps.js';
import type { HandoffReceiver } from './handoff-receiver.js';

export type HandedMergesDeps = Pick<NodeDeps, 'options' | 'arbitration' | 'contacts'>;

type Receiver = Pick<HandoffReceiver, 'maxBytes' | 'unconfirmedCopiesOf'>;

export class HandedMerges {
  readonly #deps: HandedMergesDeps;
  readonly #receiver: Receiver;
  #waiting: LRUCache<ContactId, { readonly merge: EncodedContact; readonly arrivedAt: number }> | undefined;

  constructor(deps: HandedMergesDeps, receiver: Receiver) {
    this.#deps = deps;
    this.#receiver = receiver;
  }

  /** Takes a merge, or a slice of a large one. The sender needs the same right as a host that adds to the set. */
  add(contact: EncodedContact, from: EncodedContact | undefined): void {
    const { arbitration, contacts, options } = this.#deps;
    if (!arbitration.mayBeSet(contact) || arbitration.isLeasedSet(contact)) return;
    if (contacts.screening.refusalOf(contact, { from, isAnnounced: true }) !== undefined) return;
    const earlier = this.waitingFor(contact.id)?.contact;
    const merge = earlier === undefined ? contact : arbitration.decide(earlier, contact);
    this.#waiting ??= new LRUCache({ maxSize: this.#receiver.maxBytes });
    const size = merge.bytes.length + limits.heldEntryOverheadBytes;
    this.#waiting.set(contact.id, { merge, arrivedAt: options.runtime.now() }, { size });
    merge.forgetParsed();
  }

  /** The id's waiting merge. It is dropped once no host is left that could confirm a copy. */
  waitingFor(id: ContactId): Copy | undefined {
    const entry = this.#waiting?.peek(id);
    if (entry === undefined) return undefined;
    const now = this.#deps.options.runtime.now();
    if (now - entry.arrivedAt < times.settlingMs || this.#receiver.unconfirmedCopiesOf(id).length > 0)
      return asMerge(asConfirmed(unconfirmedCopy(entry.merge, Infinity), now));
    this.#waiting?.delete(id);
    return undefined;
  }

  /** Adds the waiting merge to the set, if this node has that set by now. */
  storeIfSetExists(id: ContactId): void {
    const { arbitration, contacts } = this.#deps;
    const merge = this.waitingFor(id);
    if (merge === undefined) return;
    const copies = contacts.copiesOf(id);
    // Any peer can label a contact as merged, so our own arbiter must agree.
    const hostCopy = copies.find(isHostCopy);
    if (hostCopy !== undefined) arbitration.probeForMerging(hostCopy.contact);
    const isSet =
      copies.some(({ contact }) => arbitration.mayBeSet(contact)) &&
      contacts.values.isGrowOnlySet([...copies, merge]) &&
      arbitration.isKnownToMerge(merge.contact);
    if (isSet) {
      this.#waiting?.delete(id);
      contacts.replicas.addToSet(merge);
    }
    merge.contact.forgetParsed();
  }
}
