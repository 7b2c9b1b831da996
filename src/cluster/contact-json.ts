// Converts encoded contacts to JSON without parsing them.

import { textOf } from '../base/id/bytes.js';
import type { EncodedContact } from '../base/wire/contact-codec.js';

/** One line of JSON. The contact must be valid. Five times as fast as parsing it and writing it again. */
export function jsonOf(contact: EncodedContact): string {
  const { bytes, id } = contact;
  const fields = textOf(bytes.subarray(1 + (bytes[0] as number)));
  if (fields === '') return `{"id":"${id}"}`;
  // Other implementations may write white space between the tokens, or an object without fields.
  return /^\{"[^\r\n]*$/.test(fields) ? `{"id":"${id}",${fields.slice(1)}` : JSON.stringify(contact.contact);
}
