// The last step of a claim: announce the contact, and check that the holders have stored it.
//
// Invariant: a claim succeeds only when at least half of the responding holders have accepted its contact.
// Reservations last only seconds, so it is the stored copies that keep other claimants out. A holder that is
// still verifying our address does not count, because it drops the contact if the verification fails.
//
// A slow announce needs more evidence. If holders are late, this node may be cut off, so it must reach a
// majority of the closest nodes. If the reservations may have expired, another claimant may have them by now,
// so the holders must vote again.

import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError, type FaultCode } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { withResolvers } from '../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeDeps } from '../deps.js';
import type { Quorum } from '../liveness/quorum.js';
import type { Receipt } from '../registrar/publish/acks.js';
import { times } from '../times.js';
import { type DeadOwner, isTransient } from './rounds.js';

export interface TakingDeps extends Pick<NodeDeps, 'options' | 'alarms'> {
  readonly quorum: Pick<Quorum, 'isAlone' | 'reachesMajority'>;
  readonly roundTrip: { readonly deadlineMs: number };
  readonly registrar: { readonly triggers: { onDeferred(id: ContactId): void } };
}

/** A won ballot. */
export interface Win {
  readonly type: 'win';
  readonly dead: DeadOwner;
  /** The closest other nodes. `undefined` if this node is alone. */
  readonly holders: readonly EncodedContact[] | undefined;
  /** When the ballot started. */
  readonly at: number;
  /** Repeats the ballot. Resolves to whether the holders still grant the id. */
  voteAgain(): Promise<boolean>;
}

/** The wait after each retry of the announce, while most holders are still verifying this node's address. */
const REPEATS_MS = [250, 250, 500, 1_000, 2_000];

export class Acquisition {
  /** The ballot that was won. `undefined` if the node claims its own registration, which needs no ballot. */
  readonly win: Win | undefined;
  /**
   * Set if a running host's contact supersedes ours during the announce. The claim then loses to that
   * contact.
   */
  winner: Contact | undefined;
  /**
   * Why the contact was refused, if it was. `CLAIM_LOST` means a takeover or an expired lease, and causes a
   * retry. Any other code fails the claim.
   */
  refusal: FaultCode | undefined;
  readonly #deps: TakingDeps;
  // The latest receipt from each node. Only nodes that were sent the announce have an entry.
  readonly #receipts = new Map<ContactId, Receipt>();
  readonly #storedByHalf = withResolvers<void>();

  constructor(deps: TakingDeps, win: Win | undefined) {
    this.#deps = deps;
    this.win = win;
  }

  /** Whether the holders may have given the reservations to a rival. */
  get isOverdue(): boolean {
    return this.win !== undefined && this.#deps.options.runtime.now() - this.win.at >= times.reservedMs;
  }

  onReceipt(from: ContactId, receipt: Receipt): void {
    const { replicas } = this.#deps.options;
    const holders = Math.min(this.win?.holders?.length ?? replicas, replicas);
    this.#receipts.set(from, receipt);
    if (this.#count('stored') >= holders / 2) this.#storedByHalf.resolve();
  }

  /** Resolves to whether the announce made this node the owner. @throws the announce's error, unless transient. */
  async isHeldAfter(
    announce: Promise<unknown>,
    { id, key }: EncodedContact,
    lost: AbortSignal,
  ): Promise<boolean> {
    const { quorum, registrar, alarms } = this.#deps;
    const isPrompt = await this.#awaitAnnounce(announce);
    if (quorum.isAlone) return true;
    for (const ms of REPEATS_MS) {
      if (!this.#isDeferredByMost || this.refusal !== undefined || lost.aborted) break;
      registrar.triggers.onDeferred(id);
      await Promise.race([this.#storedByHalf.promise, alarms.sleep(ms)]);
    }
    if (this.#receipts.size === 0 || this.#isDeferredByMost) return false;
    if (this.win !== undefined && this.isOverdue) return this.win.voteAgain();
    // A prompt announce after a ballot shows that this node is not cut off. Otherwise check for a majority.
    return (isPrompt && this.win?.holders !== undefined) || quorum.reachesMajority(key, [], []);
  }

  /**
   * Waits for the announce, which unresponsive holders can delay. After `patienceMs`, it is enough that half
   * of the holders have stored the contact. Resolves to whether the announce finished within `patienceMs`.
   */
  async #awaitAnnounce(announce: Promise<unknown>): Promise<boolean> {
    const { alarms, roundTrip } = this.#deps;
    // Wait less after a takeover, because the dead owner is often one of the holders.
    const patienceMs = roundTrip.deadlineMs * (this.win?.dead.owner === undefined ? 2 : 0.25);
    const enough = withResolvers<void>();
    let isPrompt = true;
    const alarm = alarms.after(patienceMs, () => {
      isPrompt = false;
      void this.#storedByHalf.promise.then(enough.resolve);
    });
    try {
      await Promise.race([announce, enough.promise]);
    } catch (error) {
      const isLost = error instanceof DisgoverError && error.code === 'ERR_CLAIM_LOST';
      if (!isLost && !isTransient(error)) throw error;
    } finally {
      alarm.cancel();
    }
    return isPrompt;
  }

  /** Whether most of the responding holders are still verifying our address before they accept the contact. */
  get #isDeferredByMost(): boolean {
    return this.#count('deferred') > this.#receipts.size / 2;
  }

  #count(kind: Receipt): number {
    return [...this.#receipts.values()].filter((receipt) => receipt === kind).length;
  }
}
