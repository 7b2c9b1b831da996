// What a node may learn of contacts, as values: for tests that go through several kinds of it.

import type { Refusal } from '../../src/base/errors.js';
import type { EncodedContact } from '../../src/base/wire/contact-codec.js';
import type { Found, HandedOver, Observed, Reported } from '../../src/dht/contacts/contact-rules.js';
import type { Contacts } from '../../src/dht/contacts/contacts.js';
import type { Sender } from '../../src/dht/contacts/rights.js';

export type Observation =
  | { readonly type: 'registered' }
  | { readonly type: 'unregistered' | 'released'; readonly withdrawal?: EncodedContact }
  | ({ readonly type: 'found' } & Found)
  | { readonly type: 'pinged' }
  | ({ readonly type: 'reported' } & Reported)
  | { readonly type: 'buried'; readonly from?: EncodedContact }
  | ({ readonly type: 'handedOver' } & HandedOver)
  | ({ readonly type: 'announced' | 'withdrawn' } & Sender);

export function observe(contacts: Contacts, contact: EncodedContact, how: Observation): Observed | Refusal {
  switch (how.type) {
    case 'registered':
      return contacts.register(contact);
    case 'unregistered':
      return contacts.unregister(contact, how.withdrawal);
    case 'released':
      return contacts.release(contact, how.withdrawal);
    case 'found':
      return contacts.found(contact, how);
    case 'pinged':
      return contacts.pinged(contact);
    case 'reported':
      return contacts.reported(contact, how);
    case 'buried':
      return contacts.buried(contact, how.from);
    case 'handedOver':
      return contacts.handedOver(contact, how);
    case 'announced':
    case 'withdrawn':
      return contacts[how.type](contact, how);
  }
}
