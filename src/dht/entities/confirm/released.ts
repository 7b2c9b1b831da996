// Compatibility with peers that run an older version of disgover. As holders, they report neither a copy's
// age nor whether it is a merge. As hosts and relays, they treat a request for confirmation as a plain PING.

import { Refusal } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import { haveSameAddresses, isRelayedOnly } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { CopyFacts, Nodes } from '../../../base/wire/messages.js';
import type { NodesQuery, RequestOptions, RpcClient } from '../../../net/rpc/client.js';
import type { Arbitration } from '../../arbitration/arbitrate.js';
import type { Contacts } from '../contacts/contacts.js';
import { asMerge, type Confirmation, type Copy, type HostCopy, unconfirmedCopy } from '../contacts/copy.js';
import type { RelayHooks } from '../hooks.js';

type Arbiter = Pick<Arbitration, 'mayMerge' | 'isKnownToMerge' | 'prefersStored'>;

/**
 * Whether the response comes from a newly started node that runs disgover 0.4.0. Such a node does not fetch
 * existing replicas when it joins, so it may lack a contact that the former holders still have.
 */
export function isLegacyNewcomer({ isNew, unsure }: Pick<Nodes, 'isNew' | 'unsure'>): boolean {
  return isNew === true && unsure === undefined;
}

/**
 * A peer that runs an older version of disgover returns a contact without its age, and does not say whether
 * it is a merge. This guesses both. The contact is assumed to be stale unless that peer is its host.
 */
export function assumedFacts(contact: EncodedContact, peer: EncodedContact, arbiter: Arbiter): CopyFacts {
  const isPeerTheHost = haveSameAddresses(contact, peer);
  const ageMs = isPeerTheHost ? 0 : limits.registrationMs;
  const isMerge = contact.addresses.length === 0 || arbiter.isKnownToMerge(contact);
  return { stamp: 0, ageMs, isMerge, silence: 'none' };
}

/**
 * Chooses between the copy from a holder that runs an older version of disgover, and the host's own response. The
 * host's response counts, even if it has no copy (`undefined`), unless the holder's copy may be a merge.
 */
export function chooseLegacyCopy(
  holderCopy: Copy,
  hostCopy: Copy | undefined,
  arbiter: Arbiter,
): Copy | undefined {
  if (!arbiter.mayMerge(holderCopy.contact.id)) return hostCopy;
  if (hostCopy !== undefined && !arbiter.prefersStored(holderCopy.contact, hostCopy.contact)) return hostCopy;
  // The host has a worse contact than the holder, or none. The holder's copy may be stale, or may be merged from
  // several hosts. We cannot tell, so keep it as merged, and mark that no host has confirmed it.
  return { ...asMerge(holderCopy), silent: 'host' };
}

/**
 * Interprets the response of a host that runs an older version of disgover, when it differs from our copy. The
 * returned contact can be a merge, an update, or another host's winning contact.
 */
export function interpretLegacyAnswer(
  ourCopy: Copy,
  refreshedCopy: HostCopy,
  returnedContact: EncodedContact,
  arbiter: Arbiter,
): Confirmation {
  const wasConfirmedBefore = ourCopy.status !== 'unconfirmed';
  if (arbiter.isKnownToMerge(returnedContact) && wasConfirmedBefore)
    return { type: 'confirmed', copy: refreshedCopy };
  // The same addresses mean the same host, unless they are a relay's: the relay may have asked another host.
  const isFromSameHost =
    haveSameAddresses(returnedContact, ourCopy.contact) && !isRelayedOnly(returnedContact);
  if (isFromSameHost) return { type: 'confirmed', copy: { ...refreshedCopy, contact: returnedContact } };
  // The contact may be another host's, which has beaten ours. Pass it on as `better`, for its own host to
  // confirm. The response says nothing about our copy, so we keep that only if its host has confirmed it before.
  const better = unconfirmedCopy(returnedContact, ourCopy.expiresAt);
  return wasConfirmedBefore ? { type: 'confirmed', copy: refreshedCopy, better } : { type: 'denied', better };
}

export interface LiftWithdrawalsDeps {
  readonly client: Pick<RpcClient, 'findNode'>;
  readonly contacts: Pick<Contacts, 'registrations' | 'isBlockedByTombstone' | 'recordTombstone'>;
  readonly relayHooks: Pick<RelayHooks, 'isRelayed'> | undefined;
}

/**
 * Sends contacts to a holder a second time. A holder with an older version of disgover ignores the first attempt
 * if it has a tombstone, a record that the contact was unregistered. Resolves to the combined response.
 * @throws if the request fails.
 */
export async function reannouncePastTombstones(
  holder: EncodedContact,
  query: NodesQuery,
  firstResponse: Nodes,
  deps: LiftWithdrawalsDeps,
  options: RequestOptions,
): Promise<Nodes> {
  const isStillRegistered = (contact: EncodedContact) =>
    isOwnRegistration(contact, deps) || deps.relayHooks?.isRelayed(contact) === true;
  const announced = query.announced?.filter(isStillRegistered) ?? [];
  if (announced.length === 0) return firstResponse;
  // `lastTombstone` is the holder's counter of unregistered contacts. Echoing it proves that this request was sent after
  // ours were unregistered.
  const secondQuery = { ...query, announced, afterTombstone: firstResponse.lastTombstone };
  const secondResponse = await deps.client.findNode(holder, secondQuery, options);
  const conflicts = reconcileConflicts(announced, firstResponse, secondResponse, holder, deps);
  return { ...secondResponse, conflicts };
}

/**
 * Combines the conflicts from a holder's two responses about the same contacts. A tombstone (an unregistered
 * version) that blocked only the first attempt is left out, and is recorded if the id is ours.
 */
function reconcileConflicts(
  announcedContacts: readonly EncodedContact[],
  firstResponse: Nodes,
  secondResponse: Nodes,
  holder: EncodedContact,
  deps: LiftWithdrawalsDeps,
): EncodedContact[] {
  const conflicts = [...secondResponse.conflicts];
  const stillConflicting = new Set(conflicts.map(({ id }) => id));
  const acceptedOnRetry = new Map(
    announcedContacts.filter(({ id }) => !stillConflicting.has(id)).map((contact) => [contact.id, contact]),
  );
  for (const conflict of firstResponse.conflicts) {
    const contact = acceptedOnRetry.get(conflict.id);
    // Skip what the second response has too, what we did not resend, and our own contact.
    if (contact === undefined || conflict.equals(contact)) continue;
    const isParsable = !(conflict.parse() instanceof Refusal);
    const isTombstone = isParsable && deps.contacts.isBlockedByTombstone(conflict, contact);
    if (!isTombstone) {
      // A real conflict. The second response lacks it only because our first request overwrote it.
      conflicts.push(conflict);
    } else if (isOwnRegistration(contact, deps)) {
      // Caches may still have the unregistered version. Record it, so that we register a newer one.
      deps.contacts.recordTombstone(conflict, holder);
    }
  }
  return conflicts;
}

function isOwnRegistration(contact: EncodedContact, { contacts }: LiftWithdrawalsDeps): boolean {
  return contacts.registrations.get(contact.id)?.equals(contact) === true;
}
