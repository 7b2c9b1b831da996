// The last step of a claim: it announces its contact, and finds out whether the holders have stored it.
//
// Invariant: the application gets a claim only when at least half of the holders that answer have stored its contact.
// Reservations last for seconds, so nothing else would keep a rival from the id for a whole lease. A holder that has yet
// to verify this node's address has not stored the contact, and drops it if the verification fails.
//
// A slow announce needs more proof. If holders are late, this node may be cut off, so it must reach most of the closest
// nodes. If the reservations may have expired, a rival may have won them, so the holders must vote again.

import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError, type FaultCode } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { withResolvers } from '../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeDeps } from '../deps.js';
import type { Quorum } from '../liveness/quorum.js';
import type { Receipt } from '../registrar/publish/acks.js';
import { times } from '../times.js';
import { type Dead, isTransient } from './rounds.js';

export interface TakingDeps extends Pick<NodeDeps, 'options' | 'alarms'> {
  readonly quorum: Pick<Quorum, 'isAlone' | 'reachesMost'>;
  readonly roundTrip: { readonly deadlineMs: number };
  readonly registrar: { readonly triggers: { onDeferred(id: ContactId): void } };
}

/** A won ballot. */
export interface Win {
  readonly type: 'win';
  readonly dead: Dead;
  /** The closest other nodes. `undefined` if this node is alone. */
  readonly holders: readonly EncodedContact[] | undefined;
  /** When the ballot has started. */
  readonly at: number;
  /** Repeats the ballot. Resolves to whether the holders still grant the id. */
  voteAgain(): Promise<boolean>;
}

/** While most holders verify this node's address, the announce is repeated. Each repeat gets one of these times. */
const REPEATS_MS = [250, 250, 500, 1_000, 2_000];

export class Taking {
  /** `undefined` if the node claims its own registration, which needs no ballot. */
  readonly win: Win | undefined;
  /** The contact of a living host that has outranked this one meanwhile. */
  winner: Contact | undefined;
  /** `CLAIM_LOST`: it was taken over, or its lease has ended. Any other refusal fails the claim. */
  refusal: FaultCode | undefined;
  readonly #deps: TakingDeps;
  // The last receipt of each node. Bounded by the requests of the announces.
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

  /** Resolves to whether the announce has made this node the owner. @throws its error, unless that is transient. */
  async isHeldAfter(
    announce: Promise<unknown>,
    { id, key }: EncodedContact,
    lost: AbortSignal,
  ): Promise<boolean> {
    const { quorum, registrar, alarms } = this.#deps;
    const isPrompt = await this.#await(announce);
    if (quorum.isAlone) return true;
    for (const ms of REPEATS_MS) {
      if (!this.#isDeferredByMost || this.refusal !== undefined || lost.aborted) break;
      registrar.triggers.onDeferred(id);
      await Promise.race([this.#storedByHalf.promise, alarms.sleep(ms)]);
    }
    if (this.#receipts.size === 0 || this.#isDeferredByMost) return false;
    if (this.win !== undefined && this.isOverdue) return this.win.voteAgain();
    return (isPrompt && this.win?.holders !== undefined) || quorum.reachesMost(key, [], []);
  }

  /**
   * An announce waits for silent holders. The claim does so only for a while, once half of them have its contact.
   * Resolves to whether the announce has ended within that time.
   */
  async #await(announce: Promise<unknown>): Promise<boolean> {
    const { alarms, roundTrip } = this.#deps;
    // The dead owner is often a holder itself.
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

  get #isDeferredByMost(): boolean {
    return this.#count('deferred') > this.#receipts.size / 2;
  }

  #count(kind: Receipt): number {
    return [...this.#receipts.values()].filter((receipt) => receipt === kind).length;
  }
}
