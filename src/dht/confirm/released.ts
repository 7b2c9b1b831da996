// Compatibility with peers that run an older version of disgover. As holders, they report neither a copy's
// age nor whether it is a merge. As hosts and relays, they treat a request for confirmation as a plain PING.

import { Refusal } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { haveSameAddresses, isRelayedOnly } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { CopyFacts, Nodes } from '../../base/wire/messages.js';
import type { NodesQuery, RequestOptions, RpcClient } from '../../net/rpc/client.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import type { Contacts } from '../contacts/contacts.js';
import { asMerge, type Confirmation, type Copy, type HostCopy, unconfirmedCopy } from '../contacts/copy.js';

type Arbiter = Pick<Arbitration, 'mayMerge' | 'isKnownToMerge' | 'prefersStored'>;

/**
 * Whether the response comes from a newly started node of release 0.4.0, which does not fetch existing copies
 * when it joins. If most holders are such nodes, we ask the k closest, because former holders may still have
 * the copy.
 */
export function isYoungRelease({ isNew, unsure }: Pick<Nodes, 'isNew' | 'unsure'>): boolean {
  return isNew === true && unsure === undefined;
}

/**
 * A peer that runs an older version of disgover returns a contact without its age, and does not say whether
 * it is a merge. This guesses both. The contact is assumed to be stale unless that peer is its host.
 */
export function assumedFacts(contact: EncodedContact, from: EncodedContact, arbiter: Arbiter): CopyFacts {
  const ageMs = haveSameAddresses(contact, from) ? 0 : limits.registrationMs;
  const isMerge = contact.addresses.length === 0 || arbiter.isKnownToMerge(contact);
  return { stamp: 0, ageMs, isMerge, silence: 'none' };
}

/**
 * Chooses between a holder's `copy` and `value`, the result of asking the host. Normally `value` wins. But if
 * the id's arbiter can merge, and the host has a losing contact or none, the copy may be either stale or a
 * merge. The holder does not say which, so we keep the copy as a merge whose host is unresponsive.
 */
export function orMerge(copy: Copy, value: Copy | undefined, arbiter: Arbiter): Copy | undefined {
  const isUnclear =
    arbiter.mayMerge(copy.contact.id) &&
    (value === undefined || arbiter.prefersStored(copy.contact, value.contact));
  return isUnclear ? { ...asMerge(copy), silent: 'host' } : value;
}

/**
 * Interprets the response of a host that runs an older version of disgover, and has returned a contact other
 * than `asked`. That contact can be a merge, an update, or another host's winning contact.
 */
export function confirmationOfReleased(
  asked: Copy,
  seen: HostCopy,
  contact: EncodedContact,
  arbiter: Arbiter,
): Confirmation {
  if (arbiter.isKnownToMerge(contact) && asked.status !== 'unconfirmed')
    return { type: 'confirmed', copy: seen };
  // The same addresses mean the same host, unless they are a relay's: the relay may have asked another host.
  if (haveSameAddresses(contact, asked.contact) && !isRelayedOnly(contact))
    return { type: 'confirmed', copy: { ...seen, contact } };
  const better = unconfirmedCopy(contact, asked.until);
  return asked.status === 'unconfirmed'
    ? { type: 'denied', better }
    : { type: 'confirmed', copy: seen, better };
}

export interface LiftWithdrawalsDeps {
  readonly client: Pick<RpcClient, 'findNode'>;
  readonly contacts: Pick<Contacts, 'registrations' | 'isBlockedByTombstone' | 'recordTombstone'>;
  readonly relayService: { isRelayed(contact: EncodedContact): boolean };
}

/**
 * A holder keeps a numbered record, a tombstone, of each withdrawn contact. If it runs an older version of
 * disgover, it ignores a new announce of that contact, and responds with its latest number (`first.mark`). This
 * repeats the announce with that number, and resolves to the response that the holder would have given without
 * tombstones. @throws as a request.
 */
export async function liftWithdrawals(
  holder: EncodedContact,
  query: NodesQuery,
  first: Nodes,
  { client, contacts, relayService }: LiftWithdrawalsDeps,
  options: RequestOptions,
): Promise<Nodes> {
  const isOwn = (contact: EncodedContact) => contacts.registrations.own(contact.id)?.equals(contact) === true;
  const announced = query.announced?.filter((one) => isOwn(one) || relayService.isRelayed(one)) ?? [];
  if (announced.length === 0) return first;
  const second = await client.findNode(holder, { ...query, announced, afterMark: first.mark }, options);
  const byId = new Map(announced.map((contact) => [contact.id, contact]));
  const conflicts = [...second.conflicts];
  for (const { id } of conflicts) byId.delete(id);
  for (const before of first.conflicts) {
    const contact = byId.get(before.id);
    if (contact === undefined || before.equals(contact)) continue;
    // `before` is a conflict that only the first response reports. Unless it is the tombstone that blocked us,
    // our first announce has replaced it at the holder, and the caller still needs to hear of it.
    if (before.parse() instanceof Refusal || !contacts.isBlockedByTombstone(before, contact))
      conflicts.push(before);
    // Caches may still have the withdrawn version. Record its tombstone, so that we register a newer version.
    else if (isOwn(contact)) contacts.recordTombstone(before, holder);
  }
  return { ...second, conflicts };
}
