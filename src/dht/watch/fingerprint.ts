// Fingerprints let a holder and a watcher tell whether the value of an id has changed.

import { binaryText } from '../../base/id/bytes.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/** The fingerprint of an id with no contact or an unresponsive host. A watch yields `undefined` for both. */
export const NO_CONTACT = '';

/** The contact's bytes as a string, which can be compared to detect a change. */
export function fingerprintOf(contact: EncodedContact | undefined): string {
  return contact === undefined ? NO_CONTACT : binaryText(contact.bytes);
}
