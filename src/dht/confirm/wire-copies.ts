// Converts copies to and from their form in a response. The wire format has no status, so an outranked copy
// is sent with a very high age, and an unconfirmed copy with a lifetime of 0. Either makes nodes of every
// release ask the host.

import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { CopyFacts, Exact, Silence } from '../../base/wire/messages.js';
import { asMerge, type Copy, type Silent } from '../contacts/copy.js';

const SILENCE_OF: Record<Silent, Silence> = { host: 'all', parts: 'some', winner: 'some' };

/** The copy as it is sent in the response to a request that arrived at `now`. */
export function exactOf(copy: Copy, now: number): Exact {
  const { contact, until, status, stamp, host, leaseMs, isMerge = false, silent } = copy;
  const silence = silent === undefined ? 'none' : SILENCE_OF[silent];
  const facts = { stamp, host, leaseMs, ageMs: ageOf(copy, now), isMerge, silence };
  const leftMs = Math.min(Math.max(0, until - now), limits.registrationMs);
  return { contact, ttlMs: status === 'unconfirmed' && !isMerge ? 0 : leftMs, facts };
}

/**
 * When a contact from a response expires. A lifetime of 0 marks an unconfirmed copy, which is kept for
 * limits.cacheMs so that there is time to ask its host.
 */
export function expiryOf(ttlSeconds: number, askedAt: number): number {
  return askedAt + Math.min(1_000 * ttlSeconds || limits.cacheMs, limits.registrationMs);
}

/** The copy in the response to a request that was sent at `askedAt`. */
export function copyOfAnswer(
  { contact, ttlSeconds }: { readonly contact: EncodedContact; readonly ttlSeconds: number },
  { ageMs, stamp, host, leaseMs, silence, isMerge }: CopyFacts,
  askedAt: number,
): Copy {
  const until = expiryOf(ttlSeconds, askedAt);
  const some: Silent = isMerge ? 'parts' : 'winner';
  const silent = { none: undefined, some, all: 'host' as const }[silence];
  const copy: Copy = {
    contact,
    until,
    status: 'confirmed',
    seenAt: askedAt - ageMs,
    stamp,
    host,
    leaseMs,
    silent,
  };
  return isMerge ? asMerge(copy) : copy;
}

/** The age to send for the copy. It is inflated if the receiver has to confirm the copy with its host. */
function ageOf(copy: Copy, now: number): number {
  if (copy.status === 'unconfirmed') return Number.POSITIVE_INFINITY;
  const ageMs = Math.ceil(Math.max(0, now - copy.seenAt));
  return copy.status === 'outranked' ? ageMs + limits.registrationMs : ageMs;
}
