// Takes the handed-off copies that no host can confirm. Their sender needs the same right as a host that announces them.
//
// A grow-only set is stored at once. The merge of an entity must not outlast that entity's hosts, so it waits until one of
// them has confirmed its own copy. The withdrawal of a signed name proves itself, and keeps the name for its key.

import { Refusal } from '../../../../base/errors.ts';
import type { ContactId } from '../../../../base/id/contact-id.ts';
import { limits } from '../../../../base/limits.ts';
import { LatestMap } from '../../../../base/runtime/latest-map.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import type { HandedOver } from '../../../../base/wire/messages.ts';
import { times } from '../../../times.ts';
import { asConfirmed, asMerge, type Copy, NO_STAMP, unconfirmedCopy } from '../../contacts/copy.ts';
import type { NodeDeps } from '../../deps.ts';
import { isWithdrawal } from './handoff-frames.ts';

export type HostlessCopiesDeps = Pick<NodeDeps, 'options' | 'arbitration' | 'contacts'>;

export class HostlessCopies {
  readonly #deps: HostlessCopiesDeps;
  readonly #waitingMerges = new LatestMap<ContactId, Copy>(limits.waitingMerges);

  constructor(deps: HostlessCopiesDeps) {
    this.#deps = deps;
  }

  isHostless(copy: HandedOver): boolean {
    if (isWithdrawal(copy)) return true;
    const { contact, origin } = copy;
    const { arbitration, contacts } = this.#deps;
    if (!arbitration.mayMerge(contact.id) || contact.parse() instanceof Refusal) return false;
    if (contacts.sets.isPart(contact)) return true;
    const kind = arbitration.kindOf(contact);
    return (
      origin?.stamp === NO_STAMP && origin.host === undefined && (kind === 'merged' || kind === 'unknown')
    );
  }

  /** Returns whether a set has grown. */
  take(copy: HandedOver, from: EncodedContact | undefined): boolean {
    const { contacts, options } = this.#deps;
    const { contact, ttlSeconds, silentMs } = copy;
    if (isWithdrawal(copy)) {
      contacts.takeSignedWithdrawal(contact, from, silentMs);
      return false;
    }
    if (contacts.screening.refusalOf(contact, { from, isAnnounced: true }) !== undefined) return false;
    const now = options.runtime.now();
    const expiresAt = now + Math.min(1_000 * ttlSeconds, limits.registrationMs);
    if (contacts.sets.isPart(contact)) return ttlSeconds > 0 && contacts.sets.add(contact, expiresAt);
    this.#waitingMerges.set(contact.id, asMerge(asConfirmed(unconfirmedCopy(contact, expiresAt), now)));
    this.storeWaitingMerge(contact.id);
    return false;
  }

  /** Stores the id's waiting merge, if this node has a host's copy by now. */
  storeWaitingMerge(id: ContactId): void {
    const { contacts, options } = this.#deps;
    const merge = this.#waitingMerges.get(id);
    if (merge === undefined || contacts.held.hostCountOf(id) === 0) return;
    this.#waitingMerges.delete(id);
    if (options.runtime.now() - (merge.seenAt as number) < times.settlingMs)
      contacts.replicas.storeMerge(merge);
  }
}
