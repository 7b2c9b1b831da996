// What a holder knows of an id's owner without a find.

import type { ContactId } from '../../../../base/id/contact-id.js';
import { type HostCopy, hasOwnAddress, isHostCopy } from '../../../entities/contacts/copy.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Handoff } from '../../../entities/holder/handoff/handoff.js';

interface KnownOwnerDeps extends Pick<NodeDeps, 'contacts' | 'lookupRunner' | 'routing'> {
  readonly handoff: Pick<Handoff, 'whyUnsure' | 'receiver'> | undefined;
}

/** The id's copy at this node, unless there is any sign of a second host, which could be the running owner. */
export function knownOwnerOf(
  { contacts, handoff, lookupRunner }: KnownOwnerDeps,
  id: ContactId,
): HostCopy | undefined {
  if (handoff === undefined || handoff.whyUnsure !== undefined) return undefined;
  if (handoff.receiver.unconfirmedCopiesOf(id).length > 0 || contacts.registrations.has(id)) return undefined;
  const [copy, other] = contacts.held.copiesOf(id);
  // Only another holder vouches for an exited owner. That is enough if a running owner would be among the voters.
  if (copy === undefined)
    return lookupRunner.isEveryNodeHolder ? handoff.receiver.exitedOwners.get(id) : undefined;
  return other === undefined && isHostCopy(copy) && copy.status === 'confirmed' ? copy : undefined;
}

/** The node id of the known owner, if it has a lease and has failed lately. */
export function failedOwnerOf(deps: KnownOwnerDeps, id: ContactId): ContactId | undefined {
  const { routing, lookupRunner } = deps;
  const copy = knownOwnerOf(deps, id);
  if (!copy?.leaseMs || copy.host === undefined || !hasOwnAddress(copy.contact)) return undefined;
  const isMissing = lookupRunner.isEveryNodeHolder && routing.get(copy.host) === undefined;
  return isMissing || routing.isQuarantined(copy.host, copy.contact) ? copy.host : undefined;
}
