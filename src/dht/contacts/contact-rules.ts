// The interface between `Contacts` and the rules for single contacts (`SingleContacts`) or sets
// (`SharedContacts`).

import type { ContactId } from '../../base/id/contact-id.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Known } from './held-contacts.js';
import type { Sender } from './rights.js';

/** How a lookup found a contact. */
export interface Found {
  /** The remaining lifetime at the holder. */
  readonly ttlMs: number;
  /** The node that answered. */
  readonly from?: EncodedContact;
  /** The contact that the same lookup found earlier. */
  readonly earlier?: EncodedContact | undefined;
}

/** How a holder reported its contact for an id that this node announces. */
export interface Reported {
  /** The remaining lifetime at the holder. */
  readonly ttlMs: number;
  readonly from?: EncodedContact;
  /** Whether the holder had the contact before the announce arrived. Default false. */
  readonly isFormer?: boolean;
}

/** How a holder handed a contact over to this node. */
export interface HandedOver {
  readonly ttlMs: number;
  readonly from: EncodedContact;
  /** The node that announced the contact to that holder. */
  readonly announcer?: ContactId | undefined;
  /** The serial number of our newest tombstone when we asked the host to confirm the contact. */
  readonly afterMark?: number | undefined;
}

export interface Observed {
  /** The contact that is kept now. Absent after a withdrawal, or when a withdrawn contact is announced. */
  readonly current?: EncodedContact;
  /** The previous contact, if it differs. */
  readonly before?: EncodedContact;
  /** A node other than the host repeated a known contact. Nothing has changed. */
  readonly isEcho?: true;
}

/**
 * The rules for storing the contacts of an id. Most ids have one contact; in a set, each host has a part.
 * `Contacts` validates each contact and its sender first, and its methods of these names have the comments.
 */
export interface ContactRules {
  exact(id: ContactId): Known | undefined;
  known(id: ContactId): EncodedContact | undefined;

  register(contact: EncodedContact): Observed;
  unregister(contact: EncodedContact, withdrawal: EncodedContact | undefined): Observed;
  release(own: EncodedContact, withdrawal: EncodedContact | undefined): Observed;

  /** The result is empty if a tombstone blocks the contact. */
  found(contact: EncodedContact, how: Found): Observed;
  pinged(contact: EncodedContact): Observed;
  reported(contact: EncodedContact, how: Reported): Observed;
  buried(contact: EncodedContact): Observed;
  announced(contact: EncodedContact, sender: Sender): Observed;
  handedOver(contact: EncodedContact, how: HandedOver): Observed;
  /** `isVouched`: the owner signed the withdrawal, so any node may send it. */
  withdrawn(contact: EncodedContact, sender: Sender, isVouched: boolean): Observed;
}
