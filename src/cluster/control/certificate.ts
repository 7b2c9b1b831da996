// A certificate proves that a node can read the store of the control plane. The store has a key pair, and all
// members know its public key. So they recognize a controller that their decisions do not list yet.

import { isSignedBy, signBytes, signingKeyOf } from '#platform';
import { base64Of, bytesOfBase64 } from '../../base/id/base64.js';
import { utf8 } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';

const statement = (node: ContactId) => utf8(`disgover controller ${node}`);

/** `secret`: 32 bytes in base64, as in the store. */
export const publicKeyOf = (secret: string) => base64Of(signingKeyOf(bytesOfBase64(secret)).publicKey);

export const certify = (secret: string, node: ContactId) =>
  base64Of(signBytes(signingKeyOf(bytesOfBase64(secret)), statement(node)));

/** Both values come from other nodes. */
export function isCertified(publicKey: string | undefined, node: ContactId, certificate: unknown): boolean {
  if (publicKey === undefined || typeof certificate !== 'string') return false;
  try {
    return isSignedBy(bytesOfBase64(publicKey), statement(node), bytesOfBase64(certificate));
  } catch {
    return false;
  }
}
