// The contract between `Contacts` and the rules for one kind of id: single contacts (`single-contacts.ts`) or sets (`shared-contacts.ts`).

import type { ContactId } from '../../base/id/contact-id.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Known } from './held-contacts.js';
import type { Sender } from './rights.js';

/** A lookup has found a contact. */
export interface Found {
  /** How long the holder vouches for the contact. */
  readonly ttlMs: number;
  /** The node that answered. */
  readonly from?: EncodedContact;
  /** The contact that the same lookup found earlier. */
  readonly earlier?: EncodedContact | undefined;
}

/** A holder has a contact of an id that this node announces. */
export interface Reported {
  /** How long the holder keeps the contact. */
  readonly ttlMs: number;
  readonly from?: EncodedContact;
  /** Whether the holder had the contact before the announce arrived. Default false. */
  readonly isFormer?: boolean;
}

/** A holder passes on a contact that it held until now. */
export interface HandedOver {
  readonly ttlMs: number;
  readonly from: EncodedContact;
  /** The node that announced the contact to that holder. */
  readonly announcer?: ContactId | undefined;
  /** The number of the last tombstone when the host was asked to confirm the contact. */
  readonly afterMark?: number | undefined;
}

export interface Observed {
  /** The contact that is kept now. Absent when none is kept: after a withdrawal, or when a withdrawn contact is announced. */
  readonly current?: EncodedContact;
  /** The contact that was kept before, if it was another one. */
  readonly before?: EncodedContact;
  /** A node that does not host the entity repeated a known contact: nothing has changed. */
  readonly isEcho?: true;
}

/**
 * The rules by which the contacts of an id are kept. Most ids have one contact; in a set, each host has a part. `Contacts` has checked that
 * each contact parses, and that its sender may announce or withdraw it.
 */
export interface ContactRules {
  /** The contact that this node can vouch for: hosted here, or held for another node. */
  exact(id: ContactId): Known | undefined;
  /** The contact that this node knows: hosted, held or cached. */
  known(id: ContactId): EncodedContact | undefined;

  /** The application registers the contact. */
  register(contact: EncodedContact): Observed;
  /** The application unregisters the contact. `withdrawal`: the contact to remember as withdrawn. Default: the contact itself. */
  unregister(contact: EncodedContact, withdrawal: EncodedContact | undefined): Observed;
  /** Ends the registration `own`, also when other nodes have a newer contact. */
  release(own: EncodedContact, withdrawal: EncodedContact | undefined): Observed;

  /** The result is empty if this node remembers that the contact was withdrawn. */
  found(contact: EncodedContact, how: Found): Observed;
  /** The host answered a ping with the contact of its entity. */
  pinged(contact: EncodedContact): Observed;
  reported(contact: EncodedContact, how: Reported): Observed;
  /** A holder refuses our contact because this one was withdrawn. */
  buried(contact: EncodedContact): Observed;
  announced(contact: EncodedContact, sender: Sender): Observed;
  handedOver(contact: EncodedContact, how: HandedOver): Observed;
  /** `isVouched`: the owner of the contact signed the withdrawal, so any node may send it. */
  withdrawn(contact: EncodedContact, sender: Sender, isVouched: boolean): Observed;
}
