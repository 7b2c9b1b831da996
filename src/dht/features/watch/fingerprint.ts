// Fingerprints let a holder and a watcher tell whether the value of an id has changed.

import { sha256 } from '#platform';
import { binaryText } from '../../../base/id/bytes.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';

/** The fingerprint of an id with no contact or an unresponsive host. A watch yields `undefined` for both. */
export const NO_CONTACT = '';

/** The contact's bytes as a string, or the hash of a large set, which can be compared to detect a change. */
export function fingerprintOf(contact: EncodedContact | undefined): string {
  if (contact === undefined) return NO_CONTACT;
  return binaryText(contact.isLarge ? sha256(contact.bytes) : contact.bytes);
}
