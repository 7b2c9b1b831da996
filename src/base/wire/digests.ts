// A digest names a contact by id and hash. A holder sends it to ask the host to confirm a handed-over replica.

import { sha256 } from '#platform';
import { equalBytes } from '../id/bytes.js';
import type { EncodedContact } from './contact-codec.js';
import { DIGEST_HASH_BYTES } from './layout.js';
import type { Digest } from './messages.js';

export function digestOf({ idBytes: id, bytes }: EncodedContact): Digest {
  return { id, hash: sha256(bytes).subarray(0, DIGEST_HASH_BYTES) };
}

export function isDigestOf({ hash }: Digest, contact: EncodedContact): boolean {
  return equalBytes(digestOf(contact).hash, hash);
}
