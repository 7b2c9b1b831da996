// The last step of a claim: announce the contact, and check that the holders have stored it.
//
// Invariant: a claim succeeds only when at least half of the responding holders have accepted its contact.
// Reservations last only seconds, so it is the stored copies that keep other claimants out. A holder that is
// still verifying our address does not count, because it drops the contact if the verification fails. A
// holder with a full store does count, but the claim fails if most holders are full.
//
// Some announces need more evidence. If a holder is late or fails, this node may have been cut off since the ballot, so it
// must reach a majority of the closest nodes again, unless pledges decide. If the reservations may have expired, another claimant may have them by
// now, so the holders must vote again.

import type { Contact } from '../../../../base/contracts/contact.js';
import { DisgoverError, type FaultCode } from '../../../../base/errors.js';
import type { ContactId } from '../../../../base/id/contact-id.js';
import { mark } from '../../../../base/mark.js';
import { withResolvers } from '../../../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { RoundTrip } from '../../../../net/session/round-trip.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Receipt } from '../../../entities/registrar/publish/acks.js';
import type { Registrar } from '../../../entities/registrar/registrar.js';
import type { Majority } from '../../../kademlia/majority/majority.js';
import { times } from '../../../times.js';
import type { GroupTerms } from '../pledges/terms.js';
import { type DeadOwner, isTransient } from './rounds.js';

export interface AcquisitionDeps extends Pick<NodeDeps, 'options' | 'alarms'> {
  readonly majority: Pick<Majority, 'isAlone' | 'reachesMajority'>;
  readonly groupTerms?: Pick<GroupTerms, 'doAllPledge'> | undefined;
  readonly roundTrip: Pick<RoundTrip, 'deadlineMs'>;
  readonly registrar: Pick<Registrar, 'triggers'>;
}

/** The result of a ballot in which the holders have reserved the id for this node. */
export interface Win {
  readonly type: 'win';
  readonly dead: DeadOwner;
  /** The closest other nodes. `undefined` if this node is alone. */
  readonly holders: readonly EncodedContact[] | undefined;
  readonly ballotStartedAt: number;
  /** Repeats the ballot. Resolves to whether the holders still grant the id. */
  voteAgain(): Promise<boolean>;
}

/** While most holders are still verifying our address, we resend the contact, with these pauses in between. */
const RETRY_PAUSES_MS = [250, 250, 500, 1_000, 2_000];

export class Acquisition {
  /** `undefined` if this node had already registered the id, and so could claim it without a ballot. */
  readonly win: Win | undefined;
  /** Another running host's contact, if it beat ours during the announce. The claim then loses. */
  supersededBy: Contact | undefined;
  /**
   * Why our contact was refused, if it was. The claim retries after `CLAIM_LOST` (another node took the id, or
   * our lease expired), and fails after any other code.
   */
  refusal: FaultCode | undefined;
  readonly #deps: AcquisitionDeps;
  // The latest receipt from each node. Only nodes that were sent the announce have an entry.
  readonly #receipts = new Map<ContactId, Receipt>();
  readonly #storedByHalf = withResolvers<void>();
  readonly #refused = withResolvers<void>();

  constructor(deps: AcquisitionDeps, win: Win | undefined) {
    this.#deps = deps;
    this.win = win;
  }

  /** Whether our ballot began so long ago that the holders may have granted the id to another claimant. */
  get mayHaveLostReservations(): boolean {
    if (this.win === undefined) return false;
    return this.#deps.options.runtime.now() - this.win.ballotStartedAt >= times.reservedMs;
  }

  /** Records a holder's response to our announce. */
  onReceipt(from: ContactId, receipt: Receipt): void {
    const { replicas } = this.#deps.options;
    const holderCount = Math.min(this.win?.holders?.length ?? replicas, replicas);
    this.#receipts.set(from, receipt);
    if (this.#countReceipts('stored') >= holderCount / 2) this.#storedByHalf.resolve();
  }

  refuse(code: FaultCode): void {
    this.refusal = code;
    this.#refused.resolve();
  }

  /** Resolves to whether the announce made this node the owner. @throws the announce's error, unless transient. */
  async isOwnerAfter(
    announce: Promise<unknown>,
    { id, key }: EncodedContact,
    lost: AbortSignal,
  ): Promise<boolean> {
    const { majority, registrar, alarms, options } = this.#deps;
    const announcedAt = options.runtime.now();
    const finishedInTime = await this.#awaitAnnounce(announce);
    if (majority.isAlone) return true;
    for (const pauseMs of RETRY_PAUSES_MS) {
      if (!this.#shouldRepeatAnnounce(lost)) break;
      mark('a claim repeats its announce because most holders have not verified its host');
      registrar.triggers.onDeferred(id);
      await Promise.race([this.#storedByHalf.promise, this.#refused.promise, alarms.sleep(pauseMs)]);
    }
    // If no holder has responded, or most may still drop our contact, we cannot count on other claimants being
    // kept out.
    if (this.#receipts.size === 0 || this.#areMostHoldersVerifyingUs) return false;
    if (this.win !== undefined && this.mayHaveLostReservations) {
      mark("a won claim's announce outlasts its reservations");
      return this.win.voteAgain();
    }
    // Finishing in time proves nothing by itself: behind a proxy, requests across a partition fail at once.
    const holders = this.win?.holders?.slice(0, options.replicas);
    if (finishedInTime && holders?.every((holder) => this.#receipts.has(holder.id))) return true;
    return this.#deps.groupTerms?.doAllPledge || majority.reachesMajority(key, [], [], announcedAt);
  }

  #shouldRepeatAnnounce(lost: AbortSignal): boolean {
    const hasClaimFailed = this.refusal !== undefined || lost.aborted;
    return !hasClaimFailed && this.#areMostHoldersVerifyingUs;
  }

  /** How long to wait for every holder to store the contact. After that, half of them are enough. */
  get #waitForAllHoldersMs(): number {
    const replacesDeadOwner = this.win?.dead.owner !== undefined;
    const requestTimeoutMs = this.#deps.roundTrip.deadlineMs;
    // The dead owner is often a holder itself, and would make us wait in vain. So a takeover waits only briefly.
    return replacesDeadOwner ? requestTimeoutMs / 4 : 2 * requestTimeoutMs;
  }

  /**
   * Waits for the announce, and resolves to whether it finished in time. If it is late, the wait ends as soon
   * as half of the holders have stored the contact.
   */
  async #awaitAnnounce(announce: Promise<unknown>): Promise<boolean> {
    const stopWaiting = withResolvers<void>();
    let finishedInTime = true;
    const alarm = this.#deps.alarms.after(this.#waitForAllHoldersMs, () => {
      finishedInTime = false;
      void this.#storedByHalf.promise.then(stopWaiting.resolve);
    });
    try {
      await Promise.race([announce, stopWaiting.promise]);
    } catch (error) {
      const isLost = error instanceof DisgoverError && error.code === 'ERR_CLAIM_LOST';
      if (!isLost && !isTransient(error)) throw error;
    } finally {
      alarm.cancel();
    }
    return finishedInTime;
  }

  /** Whether most of the responding holders are still verifying our address before they accept the contact. */
  get #areMostHoldersVerifyingUs(): boolean {
    return this.#countReceipts('deferred') > this.#receipts.size / 2;
  }

  #countReceipts(kind: Receipt): number {
    return [...this.#receipts.values()].filter((receipt) => receipt === kind).length;
  }
}
