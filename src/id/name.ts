// The name in an id: the reverse of `idOf`.

import { equalBytes, utf8 } from './bytes.js';
import { bytesOfContactId, type ContactId } from './contact-id.js';

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** `undefined` for random ids: their bytes are almost never UTF-8 without control characters. */
export function nameOf(id: ContactId): string | undefined {
  const bytes = bytesOfContactId(id);
  const name = decoder.decode(bytes);
  if (/\p{Cc}/u.test(name) || name.normalize('NFC') !== name) return undefined;
  // The decoder puts U+FFFD in the place of invalid bytes.
  return name.includes('\ufffd') && !equalBytes(utf8(name), bytes) ? undefined : name;
}
