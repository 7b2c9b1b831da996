// A claim names a contact by id and hash. A holder sends it to ask the host to confirm a handed-over replica.

import { sha256 } from '#platform';
import { equalBytes } from '../id/bytes.js';
import type { EncodedContact } from './contact-codec.js';
import { CLAIM_HASH_BYTES, type Claim } from './messages.js';

export function claimOf({ idBytes: id, bytes }: EncodedContact): Claim {
  return { id, hash: sha256(bytes).subarray(0, CLAIM_HASH_BYTES) };
}

export function isClaimOf({ hash }: Claim, contact: EncodedContact): boolean {
  return equalBytes(claimOf(contact).hash, hash);
}
