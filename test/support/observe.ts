// What a node may learn of contacts, as values: for tests that go through several kinds of it.

import type { Refusal } from '../../src/base/errors.js';
import type { ContactId } from '../../src/base/id/contact-id.js';
import type { EncodedContact } from '../../src/base/wire/contact-codec.js';
import type { Contacts } from '../../src/dht/contacts/contacts.js';
import { asConfirmed, type Copy, unconfirmedCopy } from '../../src/dht/contacts/copy.js';
import type { Sender } from '../../src/dht/contacts/rights.js';

export type Observation =
  | { readonly type: 'registered' | 'pinged' }
  | { readonly type: 'released'; readonly withdrawal?: EncodedContact }
  | { readonly type: 'found' | 'handedOver'; readonly ttlMs: number; readonly host?: ContactId }
  | { readonly type: 'reported'; readonly ttlMs: number; readonly from: EncodedContact }
  | { readonly type: 'buried'; readonly from?: EncodedContact }
  | ({ readonly type: 'announced' | 'withdrawn' } & Sender);

export interface Observer {
  readonly contacts: Contacts;
  readonly now: number;
}

/** Returns a Refusal, or the other contacts that an announcer is told of. */
export function observe(
  { contacts, now }: Observer,
  contact: EncodedContact,
  how: Observation,
): readonly EncodedContact[] | Refusal | undefined {
  switch (how.type) {
    case 'registered':
      return void contacts.register(contact);
    case 'released':
      return void contacts.release(contact.id, how.withdrawal ?? contact);
    case 'found':
    case 'handedOver': {
      const copy = asConfirmed(unconfirmedCopy(contact, now + how.ttlMs, { stamp: 0, host: how.host }), now);
      return void (how.type === 'found' ? contacts.found(copy) : contacts.replicas.handedOver(copy));
    }
    case 'pinged':
      return contacts.pinged(contact);
    case 'reported':
      return contacts.reported(unconfirmedCopy(contact, now + how.ttlMs), how.from);
    case 'buried':
      return contacts.buried(contact, how.from);
    case 'announced':
    case 'withdrawn':
      return contacts.replicas[how.type](contact, how);
  }
}

/** The value that the node gives to others, with its remaining lifetime. */
export function served({ contacts, now }: Observer, id: ContactId) {
  const value: Copy | undefined = contacts.values.of(contacts.copiesOf(id));
  return value && { contact: value.contact, ttlMs: value.until - now };
}
