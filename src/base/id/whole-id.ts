// Tells the id of a node from a name or a prefix that happens to be valid base64, such as `web3`.

import { Refusal } from '../errors.js';
import { bytesOfContactId, type ContactId, checkContactId } from './contact-id.js';
import { nameOf } from './name.js';

/** Shorter ids are neither random nor derived from a key. */
const MIN_RANDOM_BYTES = 16;

/** The id of a key ends with `=`. An id without padding counts if it has a capital, and is long or spells a word. */
export function isWholeId(text: string): text is ContactId {
  const id = checkContactId(text);
  if (id instanceof Refusal) return false;
  if (id.endsWith('=')) return true;
  const isLong = bytesOfContactId(id).length >= MIN_RANDOM_BYTES;
  return /[A-Z]/.test(id) && (isLong || /^[\w .:-]+$/.test(nameOf(id) ?? ''));
}
