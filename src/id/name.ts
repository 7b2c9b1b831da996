// The name in an id: the reverse of `idOf`.

import { bytesOfContactId, type ContactId } from './contact-id.js';

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** `undefined` for random ids: their bytes are almost never UTF-8 without control characters. */
export function nameOf(id: ContactId): string | undefined {
  const name = decoder.decode(bytesOfContactId(id));
  return /[\p{Cc}\ufffd]/u.test(name) || name.normalize('NFC') !== name ? undefined : name;
}
