// Converts copies to and from their form in a response. The wire format has no field for "confirm this with the
// host", so two values stand for it:
// - a very high age, for a copy that may be superseded;
// - a lifetime of 0, for a copy that its host has not confirmed.

import { limits } from '../../../../base/limits.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import type { CopyFacts, Exact, Silence } from '../../../../base/wire/messages.ts';
import { isAllSilent } from '../../../../base/wire/messages.ts';
import { asMerge, type Copy, type Silent } from '../copy.ts';

const SILENCE_ON_WIRE: Record<Silent, Silence> = { host: 'all', parts: 'some', winner: 'some' };
/** On the wire, this lifetime marks a copy that its host has not confirmed. */
const UNCONFIRMED_TTL = 0;
/** Their number takes one byte. Only a bridge can have merged more. */
const MAX_LISTED_PARTS = 255;

/** Converts a stored copy to its form in a FIND-NODE response, in which times are relative to `now`. */
export function copyToWire(copy: Copy, now: number): Exact {
  const { contact, expiresAt, status, stamp, host, leaseMs, silent, isGivenUp } = copy;
  const isMerge = copy.isMerge || contact.isLarge;
  const silence = silent === undefined ? 'none' : isGivenUp ? 'givenUp' : SILENCE_ON_WIRE[silent];
  const parts = copy.isMerge && (copy.parts?.length ?? 0) <= MAX_LISTED_PARTS ? copy.parts : undefined;
  const facts = { stamp, host, leaseMs, ageMs: ageToSend(copy, now), isMerge, silence, parts };
  const remainingMs = Math.min(Math.max(0, expiresAt - now), limits.registrationMs);
  const needsConfirmation = status === 'unconfirmed' && !isMerge;
  return { contact, ttlMs: needsConfirmation ? UNCONFIRMED_TTL : remainingMs, facts };
}

/** When a contact from a response expires. */
export function expiryOf(ttlSeconds: number, askedAt: number): number {
  // An unconfirmed contact arrives with no lifetime. Keep it briefly, so that there is time to ask its host.
  const lifetimeMs = ttlSeconds === UNCONFIRMED_TTL ? limits.cacheMs : 1_000 * ttlSeconds;
  return askedAt + Math.min(lifetimeMs, limits.registrationMs);
}

/** Converts a contact from a FIND-NODE response to a local copy. Its age and lifetime count from `askedAt`. */
export function copyFromWire(
  { contact, ttlSeconds }: { readonly contact: EncodedContact; readonly ttlSeconds: number },
  facts: CopyFacts,
  askedAt: number,
): Copy {
  const copy: Copy = {
    contact,
    expiresAt: expiryOf(ttlSeconds, askedAt),
    status: 'confirmed',
    seenAt: askedAt - facts.ageMs,
    stamp: facts.stamp,
    host: facts.host,
    leaseMs: facts.leaseMs,
    silent: whichHostWasSilent(facts),
    ...(facts.silence === 'givenUp' && { isGivenUp: true }),
  };
  return facts.isMerge || contact.isLarge ? { ...asMerge(copy), parts: facts.parts } : copy;
}

/**
 * Decodes which host did not respond to the holder:
 * - `host`: the contact's own host.
 * - `parts`: some of the hosts whose contacts were merged into this one.
 * - `winner`: the host of another contact, which the arbiter would have preferred.
 */
function whichHostWasSilent({ silence, isMerge }: CopyFacts): Silent | undefined {
  if (isAllSilent({ silence })) return 'host';
  if (silence === 'some') return isMerge ? 'parts' : 'winner';
  return undefined;
}

/** The age to send for the copy. It is inflated if the receiver has to confirm the copy with its host. */
function ageToSend(copy: Copy, now: number): number {
  if (copy.status === 'unconfirmed') return Number.POSITIVE_INFINITY;
  const ageMs = Math.ceil(Math.max(0, now - copy.seenAt));
  return copy.status === 'outranked' ? ageMs + limits.registrationMs : ageMs;
}
