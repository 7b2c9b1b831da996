// Which of this node's copies stand in the way of a claim. A voter checks that before it reserves the id (`reservations.ts`).

import type { ContactId } from '../../../../base/id/contact-id.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Reserve, Vote } from '../../../../base/wire/messages.js';
import type { Extensions } from '../../../../net/extensions.js';
import type { Session } from '../../../../net/session/session.js';
import { type Copy, isHostedAt } from '../../../entities/contacts/copy.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Handoff } from '../../../entities/holder/handoff/handoff.js';
import { ballotStampOf, NO_STAMP, OLDEST_STAMP } from '../claimant/rounds.js';
import type { TakeoverVotes } from './takeover-votes.js';

export interface BlockingCopiesDeps extends Pick<NodeDeps, 'self' | 'contacts' | 'routing'> {
  readonly extensions: Pick<Extensions, 'reservedForAbsentHost'>;
  readonly handoff: Pick<Handoff, 'receiver'> | undefined;
  readonly takeoverVotes: Pick<TakeoverVotes, 'isProtected'> | undefined;
}

export class BlockingCopies {
  readonly #deps: BlockingCopiesDeps;

  constructor(deps: BlockingCopiesDeps) {
    this.#deps = deps;
  }

  /** The vote of a client-only node on its own claim. It has reserved nothing for others. */
  vote({ id, deadStamp }: Reserve): Vote {
    const stamp = this.blockingStampOf(id, deadStamp, this.otherHostsCopiesOf(id, undefined));
    return {
      verdict: stamp === undefined ? 'granted' : 'taken',
      knowsCloser: false,
      stamp: stamp ?? NO_STAMP,
    };
  }

  /**
   * If a registration blocks the claim, returns the id's highest `stamp`, which marks its newest registration.
   * Returns `undefined` if none blocks it.
   * @param deadStamp The claimant considers a host dead if its copy's `stamp` is at most this.
   */
  blockingStampOf(id: ContactId, deadStamp: number, otherHostsCopies: readonly Copy[]): number | undefined {
    const { contacts, takeoverVotes } = this.#deps;
    const isBlocking = (copy: Copy) => ballotStampOf(copy) > deadStamp || takeoverVotes?.isProtected(copy);
    const isTaken = this.#isSafeFromTakeOver(id) || otherHostsCopies.some(isBlocking);
    if (!isTaken) return undefined;
    const ownStamp = contacts.registrations.get(id)?.stamp ?? OLDEST_STAMP;
    return otherHostsCopies.reduce((newest, copy) => Math.max(newest, copy.stamp), ownStamp);
  }

  /** The id's copies, except those of the claimant and of this node. */
  otherHostsCopiesOf(id: ContactId, session: Session | undefined): readonly Copy[] {
    const ownContact = this.#deps.contacts.registrations.get(id);
    return this.#allCopiesOf(id).filter(
      (copy) => !this.#isClaimantsCopy(copy, session) && copy.contact !== ownContact,
    );
  }

  #allCopiesOf(id: ContactId): readonly Copy[] {
    const { contacts, handoff } = this.#deps;
    return [
      ...contacts.copiesOf(id),
      // Unlike the list above, `held` includes hosts that the cluster has declared dead. A claim may still have
      // to wait for them.
      ...contacts.held.copiesOf(id),
      ...(handoff?.receiver.unconfirmedCopiesOf(id) ?? []),
    ];
  }

  /** Whether the copy comes from the claimant, or from an earlier process at its address. */
  #isClaimantsCopy(copy: Copy, session: Session | undefined): boolean {
    const claimant = session?.peer ?? this.#deps.self.contact;
    if (!isHostedAt(copy, claimant)) return false;
    if (copy.host === claimant.id) return true;
    // Only the address matches, so a remote claimant must prove that it really listens there.
    return session === undefined || this.#verifyAddress(session);
  }

  /** Whether this node hosts the id, or the cluster keeps it for a host that is unhealthy or restarting. */
  #isSafeFromTakeOver(id: ContactId): boolean {
    const { contacts, extensions } = this.#deps;
    return (
      contacts.activeRegistration(id) !== undefined || extensions.reservedForAbsentHost(id) !== undefined
    );
  }

  /**
   * Whether the peer has proved that it listens at its address. If not, dials that address in the background.
   * The proof can be missing if the peer is behind NAT or has several interfaces.
   */
  #verifyAddress({ peer, isAddressProved }: Session): boolean {
    const { routing } = this.#deps;
    const node = peer as EncodedContact;
    if (isAddressProved || node.addresses.some((address) => routing.hasAnsweredAt(address, node)))
      return true;
    // Do not wait for the check of the address. The claimant retries, and its next vote uses the result.
    void routing.checkAddress(node, false);
    return false;
  }
}
