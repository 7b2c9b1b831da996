// Takes the merges of grow-only sets that other nodes hand off. No host can confirm a merge, and nothing else has the
// elements of the hosts that have left.
//
// Invariant: a merge is only added to a set that this node has from a host. Until then it waits beside the hosts' copies
// that came with it. So a handoff can neither invent a set nor bring back a deleted one.
//
// But the name may be used again while the merge of the deleted set is still under way. So for a while after this node has
// seen a set lose its last host, a merge must also include the part of a current host.

import { LRUCache } from 'lru-cache';
import type { ContactId } from '../../../../base/id/contact-id.js';
import { limits } from '../../../../base/limits.js';
import { LatestMap } from '../../../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import { times } from '../../../times.js';
import { asConfirmed, asMerge, type Copy, isHostCopy, unconfirmedCopy } from '../../contacts/copy.js';
import type { NodeDeps } from '../../deps.js';
import type { HandoffReceiver } from '../handoff/handoff-receiver.js';

export type HandedMergesDeps = Pick<NodeDeps, 'options' | 'arbitration' | 'contacts'>;

type Receiver = Pick<HandoffReceiver, 'maxBytes' | 'unconfirmedCopiesOf'>;

interface Waiting {
  readonly merge: EncodedContact;
  readonly sender: ContactId | undefined;
  readonly arrivedAt: number;
}

/** Longer than a node takes to close, plus the time for which its merge then waits. */
const DOUBT_MS = 2 * times.settlingMs;

export class HandedMerges {
  readonly #deps: HandedMergesDeps;
  readonly #receiver: Receiver;
  #waiting: LRUCache<ContactId, Waiting> | undefined;
  readonly #endedAt = new LatestMap<ContactId, number>(limits.setsToComplete);

  constructor(deps: HandedMergesDeps, receiver: Receiver) {
    this.#deps = deps;
    this.#receiver = receiver;
  }

  /** Takes a merge, or a slice of a large one. The sender needs the same right as a host that adds to the set. */
  add(contact: EncodedContact, from: EncodedContact | undefined): void {
    const { arbitration, contacts, options } = this.#deps;
    if (!arbitration.mayBeSet(contact) || arbitration.isLeasedSet(contact)) return;
    if (contacts.screening.refusalOf(contact, { from, isAnnounced: true }) !== undefined) return;
    // Another sender's merge may be that of the deleted set.
    if (this.#mayHaveEnded(contact.id) && this.#waiting?.peek(contact.id)?.sender !== from?.id)
      this.#waiting?.delete(contact.id);
    const earlier = this.waitingFor(contact.id)?.contact;
    const merge = earlier === undefined ? contact : arbitration.decide(earlier, contact);
    this.#waiting ??= new LRUCache({ maxSize: this.#receiver.maxBytes });
    const size = merge.bytes.length + limits.heldEntryOverheadBytes;
    this.#waiting.set(contact.id, { merge, sender: from?.id, arrivedAt: options.runtime.now() }, { size });
    merge.forgetParsed();
  }

  /** Called when a host has withdrawn or denied its contact. */
  onPartEnded(id: ContactId): void {
    const { arbitration, contacts, options } = this.#deps;
    if (arbitration.mayMerge(id) && contacts.held.hostCountOf(id) === 0 && !contacts.registrations.has(id))
      this.#endedAt.set(id, options.runtime.now());
  }

  #mayHaveEnded(id: ContactId): boolean {
    return this.#deps.options.runtime.now() - (this.#endedAt.get(id) ?? -Infinity) < DOUBT_MS;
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
    const hasPart = ({ contact }: Copy) => arbitration.includes(merge.contact, contact);
    if (isSet && (!this.#mayHaveEnded(id) || copies.filter(isHostCopy).some(hasPart))) {
      this.#waiting?.delete(id);
      contacts.replicas.addToSet(merge);
    }
    merge.contact.forgetParsed();
  }
}
