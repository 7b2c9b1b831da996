// How to read the answers of earlier releases. Their holders tell neither the age of a copy nor whether it is
// a merge, and their hosts and relays answer a question as they do any PING.

import { limits } from '../../base/limits.js';
import { haveSameAddresses, isRelayedOnly } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { CopyFacts } from '../../base/wire/messages.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import { type Copy, hearsay, NEVER, type Word } from '../contacts/copy.js';

type Arbiter = Pick<Arbitration, 'mayMerge' | 'merges' | 'keeps'>;

/** What to assume of the contact that the node `from` has answered with. */
export function assumedFacts(contact: EncodedContact, from: EncodedContact, arbiter: Arbiter): CopyFacts {
  const ageMs = haveSameAddresses(contact, from) ? 0 : limits.registrationMs;
  const isMerge = contact.addresses.length === 0 || arbiter.merges(contact);
  return { stamp: 0, ageMs, isMerge, silence: 'none' };
}

/**
 * The value after the host of a holder's `copy` was asked. If the host has less, the holder may have missed a
 * change, or its copy may be a merge. It then counts like the copy of a silent host.
 */
export function orMerge(copy: Copy, value: Copy | undefined, arbiter: Arbiter): Copy | undefined {
  const isUnclear = arbiter.mayMerge && (value === undefined || arbiter.keeps(copy.contact, value.contact));
  return isUnclear ? { ...copy, isMerge: true, silence: 'all' } : value;
}

/** The host of `asked` has answered with another contact: a merge, its next version, or one that outranks it. */
export function wordOfReleased(asked: Copy, seen: Copy, contact: EncodedContact, arbiter: Arbiter): Word {
  if (arbiter.merges(contact) && asked.seenAt !== NEVER) return { type: 'confirmed', copy: seen };
  // A relay may have asked another of its hosts.
  if (haveSameAddresses(contact, asked.contact) && !isRelayedOnly(contact))
    return { type: 'confirmed', copy: { ...seen, contact } };
  const better = hearsay(contact, asked.until);
  return asked.seenAt === NEVER ? { type: 'denied', better } : { type: 'confirmed', copy: seen, better };
}
