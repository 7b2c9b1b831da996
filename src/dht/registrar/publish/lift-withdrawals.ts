// A holder of an earlier release ignores the announce of a withdrawn contact, and answers with the number of
// its last tombstone. A host that still has the contact repeats the announce with that number.

import { Refusal } from '../../../base/errors.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Nodes } from '../../../base/wire/messages.js';
import type { NodesQuery, RequestOptions, RpcClient } from '../../../net/rpc/client.js';
import type { Contacts } from '../../contacts/contacts.js';

export interface LiftWithdrawalsParts {
  readonly client: Pick<RpcClient, 'findNode'>;
  readonly contacts: Pick<Contacts, 'registrations' | 'isBuriedBy' | 'buried'>;
  readonly relayService: { isRelayed(contact: EncodedContact): boolean };
}

/** Repeats the announce. Resolves to the answer as if there had been no tombstones. @throws as a request. */
export async function liftWithdrawals(
  holder: EncodedContact,
  query: NodesQuery,
  first: Nodes,
  { client, contacts, relayService }: LiftWithdrawalsParts,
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
