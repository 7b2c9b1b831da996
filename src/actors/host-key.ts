// A request of `fetch` names its actor, and so bypasses the application's `nameOf`, which may be all that keeps
// strangers out. Such a request must therefore prove that it comes from the group. It does so with the key of the
// receiving host: a random string in that host's contacts, which only nodes of the group can read.

import { timingSafeEqual } from 'node:crypto';
import type { Contact } from '../base/contracts/contact.js';
import type { Runtime } from '../base/contracts/runtime.js';
import { HOST_KEY } from '../base/local-view.js';

const KEY_BYTES = 12;
/** Ends the key of a host that knows the header `disgover-name`. Earlier releases take it as a part of the key. */
const CHECKS_NAMES = '.n';

export function newHostKey(runtime: Runtime): string {
  return Buffer.from(runtime.randomBytes(KEY_BYTES)).toString('base64url') + CHECKS_NAMES;
}

export function checksNames(host: Contact): boolean {
  return hostKeyOf(host)?.endsWith(CHECKS_NAMES) === true;
}

/** `undefined` for a host of release 0.5.0. */
export function hostKeyOf(contact: Contact): string | undefined {
  const key = contact[HOST_KEY];
  return typeof key === 'string' ? key : undefined;
}

export function withoutHostKey({ [HOST_KEY]: _key, ...contact }: Contact): Contact {
  return Object.freeze(contact);
}

export function isSameKey(given: string, own: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(own)];
  return a.length === b.length && timingSafeEqual(a, b);
}
