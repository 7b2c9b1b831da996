// The version of a contact for HTTP. It omits the host's address, so it is the same at all agents.

import { hash } from 'node:crypto';
import { canonicalJsonWithout } from '../../base/wire/json.js';
import type { Contact } from '../../index.js';

const LENGTH = 22;

/** A strong entity tag (RFC 9110 §8.8.3), with its quotes. */
export function etagOf(contact: Contact): string {
  const text = String(canonicalJsonWithout(['transport'], contact));
  return `"${hash('sha256', text, 'base64url').slice(0, LENGTH)}"`;
}
