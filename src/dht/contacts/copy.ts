// A copy is what a node knows of one host's registration. It is only a hint: the host's word counts.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { isRelayedOnly, placeOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Exact, Origin, Silence } from '../../base/wire/messages.js';

export interface Copy extends Origin {
  readonly contact: EncodedContact;
  /** When its lifetime ends. */
  readonly until: number;
  /** When its host last announced or confirmed it; NEVER if only a third node has named it. */
  readonly seenAt: number;
  /** The arbiter has made it from several copies, so it has no host. */
  readonly isMerge?: boolean | undefined;
  /** Default `none`. */
  readonly silence?: Silence | undefined;
}

/** What a host says about a copy. */
export type Word =
  /** `copy`: the host's present version. `better`: another host's contact that outranks it. */
  | { readonly type: 'confirmed'; readonly copy: Copy; readonly better?: Copy | undefined }
  | { readonly type: 'denied'; readonly better?: Copy | undefined }
  /** `isRefused`: the process has ended. */
  | { readonly type: 'silent'; readonly isRefused: boolean }
  /** This node may not or cannot dial the host. */
  | { readonly type: 'trusted' };

export const NEVER = Number.NEGATIVE_INFINITY;

/** A contact that a third node has named. It counts once its host has confirmed it. */
export function hearsay(contact: EncodedContact, until: number, origin?: Origin): Copy {
  return { contact, until, seenAt: NEVER, stamp: origin?.stamp ?? 0, host: origin?.host };
}

/** The confirmed copy as a holder keeps it. A loser's is never young, since only its host names the winner. */
export function keptOf({ copy, better }: Extract<Word, { type: 'confirmed' }>): Copy {
  return better === undefined ? copy : { ...copy, seenAt: copy.seenAt - limits.registrationMs };
}

/** Whether the copy may be used without asking its host, if the host's word must be from `since` or later. */
export function isYoung({ seenAt, isMerge }: Copy, since: number): boolean {
  return isMerge === true || (seenAt >= since && seenAt !== NEVER);
}

/** The copy as it is sent in the answer to a request that arrived at `now`. */
export function exactOf(copy: Copy, now: number): Exact {
  const { contact, until, seenAt, stamp, host, isMerge = false, silence = 'none' } = copy;
  const facts = { stamp, host, ageMs: Math.ceil(Math.max(0, now - seenAt)), isMerge, silence };
  // A third node's word is no reason to serve a contact.
  const ttlMs = seenAt === NEVER && !isMerge ? 0 : Math.min(Math.max(0, until - now), limits.registrationMs);
  return { contact, ttlMs, facts };
}

/** A map key for the host of a contact: its addresses, and its node if these are the addresses of relays. */
export function hostKeyOf(contact: EncodedContact, host?: ContactId): string {
  return hasOwnAddress(contact) ? placeOf(contact) : `${host} ${placeOf(contact)}`;
}

/** Whether both come from one node or from one address. A relay's address identifies no host. */
export function isSameHost(a: Copy, b: Copy): boolean {
  if (a.isMerge || b.isMerge) return false;
  if (a.host !== undefined && a.host === b.host) return true;
  return hasOwnAddress(a.contact) && placeOf(a.contact) === placeOf(b.contact);
}

/** How long a holder keeps a contact after an announce. */
export function lifetimeMsOf({ lifetimeSeconds = Number.POSITIVE_INFINITY }: EncodedContact): number {
  return Math.min(limits.registrationMs, 1_000 * lifetimeSeconds);
}

function hasOwnAddress(contact: EncodedContact): boolean {
  return contact.addresses.length > 0 && !isRelayedOnly(contact);
}
