// A node that held a contact once, and knows k closer nodes by now, does not hear when the entity moves or ends. A find goes on after its
// answer; where no holder has the contact, its host is asked. When the closer nodes leave, such a node answers with a time of 0 until it has
// asked the host itself.

import { Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Contacts } from '../contacts/contacts.js';
import type { QueryStep } from './run-lookup.js';

/** The contact of the id that such a node has answered. The host itself knows what is true now; of a set, only holders have anything. */
export function heardOfFormerHolder(
  step: QueryStep,
  id: ContactId,
  contacts: Pick<Contacts, 'isShared'>,
): EncodedContact | undefined {
  if (step.type === 'failed' || step.isOnBehalf) return undefined;
  if (step.peer.isHolder && step.nodes.exact?.ttlSeconds !== 0) return undefined;
  const contact = step.nodes.exact?.contact;
  if (contact?.id !== id || contact.parse() instanceof Refusal) return undefined;
  return haveSameAddresses(contact, step.peer.contact) || contacts.isShared(contact) ? undefined : contact;
}
