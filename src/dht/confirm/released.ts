// What only nodes of earlier releases need. Their holders tell neither the age of a copy nor whether it is
// a merge, and their hosts and relays answer a question as they do any PING.

import { Refusal } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { haveSameAddresses, isRelayedOnly } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { CopyFacts, Nodes } from '../../base/wire/messages.js';
import type { NodesQuery, RequestOptions, RpcClient } from '../../net/rpc/client.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import type { Contacts } from '../contacts/contacts.js';
import { asMerge, type Confirmation, type Copy, type HostCopy, unconfirmedCopy } from '../contacts/copy.js';

type Arbiter = Pick<Arbitration, 'mayMerge' | 'merges' | 'keeps'>;

/**
 * Whether the answer is that of a node of 0.4.0 that has just started. Such a node fetches no share. If most holders
 * are like it, the k closest nodes are asked, since former holders may still have the copy.
 */
export function isYoungRelease({ isNew, unsure }: Pick<Nodes, 'isNew' | 'unsure'>): boolean {
  return isNew === true && unsure === undefined;
}

/** What to assume of the contact that the node `from` has answered with. */
export function assumedFacts(contact: EncodedContact, from: EncodedContact, arbiter: Arbiter): CopyFacts {
  const ageMs = haveSameAddresses(contact, from) ? 0 : limits.registrationMs;
  const isMerge = contact.addresses.length === 0 || arbiter.merges(contact);
  return { stamp: 0, ageMs, isMerge, silence: 'none' };
}

/**
 * The value after the host of a holder's `copy` was asked. If the host has less, the holder may have missed a
 * change, or its copy may be a merge. It then counts like the copy of a silent host.
 */
export function orMerge(copy: Copy, value: Copy | undefined, arbiter: Arbiter): Copy | undefined {
  const isUnclear =
    arbiter.mayMerge(copy.contact.id) && (value === undefined || arbiter.keeps(copy.contact, value.contact));
  return isUnclear ? { ...asMerge(copy), silent: 'host' } : value;
}

/** The host of `asked` has answered with another contact: a merge, its next version, or one that outranks it. */
export function confirmationOfReleased(
  asked: Copy,
  seen: HostCopy,
  contact: EncodedContact,
  arbiter: Arbiter,
): Confirmation {
  if (arbiter.merges(contact) && asked.status !== 'unconfirmed') return { type: 'confirmed', copy: seen };
  // A relay may have asked another of its hosts.
  if (haveSameAddresses(contact, asked.contact) && !isRelayedOnly(contact))
    return { type: 'confirmed', copy: { ...seen, contact } };
  const better = unconfirmedCopy(contact, asked.until);
  return asked.status === 'unconfirmed'
    ? { type: 'denied', better }
    : { type: 'confirmed', copy: seen, better };
}

export interface LiftWithdrawalsDeps {
  readonly client: Pick<RpcClient, 'findNode'>;
  readonly contacts: Pick<Contacts, 'registrations' | 'isBuriedBy' | 'buried'>;
  readonly relayService: { isRelayed(contact: EncodedContact): boolean };
}

/**
 * The holder has ignored the announce of a withdrawn contact, and named its last tombstone. Repeats the announce
 * with that number, and resolves to the answer as if there had been no tombstones. @throws as a request.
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
    // The first announce has replaced `before` at the holder, so the second answer does not report it.
    if (before.parse() instanceof Refusal || !contacts.isBuriedBy(before, contact)) conflicts.push(before);
    // Caches may still have the withdrawn version, so the registration needs a newer one.
    else if (isOwn(contact)) contacts.buried(before, holder);
  }
  return { ...second, conflicts };
}
