// Lets a host keep its actors after a pause that has outlasted their lease. One round serves all its actors.
//
// Problem: a pause often hits all hosts, or is too short for a takeover. Stopping every actor then loses their state and
// sockets, and starting them again overloads the group. But the present copies do not show that an actor is still
// ours: a successor may have come and gone, and changed the actor's stored state.
//
// Steps:
// 1. The host suspends the lease (`leases.ts`). Its actors get no calls and no messages.
// 2. It asks every node for how long that node has not voted on a takeover of its actors (`takeover-votes.ts`).
// 3. A node that has responded refuses such votes for one lease.
// 4. If all responses reach back to the last renewal, they renew the lease. Any doubt ends it.
//
// Invariant: an actor resumes only if it has had no successor. A takeover needs a vote. That vote comes either before
// the voter's response, and is reported, or after it, and is refused until the renewed lease expires.
//
// That holds only if every voter is asked. So it is a doubt if a node is silent, has left or has restarted,
// and if a response names a node that is not asked. The last is always so among more than k nodes.
//
// Where all nodes pledge, the pledges show whether there was a successor, and no such round is needed (`pledges/rules.ts`).

import { evidenceOf } from '../../../../base/evidence.js';
import { processOf } from '../../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Nodes } from '../../../../base/wire/messages.js';
import type { RpcClient } from '../../../../net/rpc/client.js';
import type { Session } from '../../../../net/session/session.js';
import type { NodeDeps } from '../../../entities/deps.js';
import { times } from '../../../times.js';

export interface ResumptionDeps extends Pick<NodeDeps, 'options' | 'alarms' | 'self'> {
  readonly client: Pick<RpcClient, 'findNode'>;
}

export interface ExpiredLease {
  readonly renewedAt: number;
  /** All other nodes that we know, by process. */
  readonly witnesses: ReadonlyMap<string, EncodedContact>;
  /** Unless half of the group has responded by then, this host counts as cut off. */
  readonly halfBy: number;
  /** All nodes must have responded by then. It is less than a lease away, so they all still refuse votes. */
  readonly allBy: number;
}

const RETRY_MS = times.probeMs / 2;

/** Until this time, any successor must have met a node that has our copy, and that we can ask. */
export function resumableUntil(
  { options, self }: ResumptionDeps,
  { renewedAt, witnesses }: ExpiredLease,
): number {
  // Joining nodes cannot dial a client-only host, and a lone host has nobody to tell it of them.
  if (self.isClientOnly || witnesses.size === 0) return renewedAt;
  // Holders that are paused with us stop counting in the end. Nodes without a copy then grant the id as a new one.
  const doAllHoldCopies = witnesses.size < options.replicas;
  return renewedAt + (doAllHoldCopies ? times.longestPauseMs : times.silentNodeMs);
}

/** A lease that has run out, and may yet go on. */
export interface Suspension {
  readonly deadline: number;
  /** With `resumed`, the lease goes on once it has been renewed. */
  verdictAt(now: number): 'resumed' | 'lost' | 'open';
  end?(): void;
}

/** One round of requests. */
export class Resumption implements Suspension {
  readonly #deps: ResumptionDeps;
  readonly #lease: ExpiredLease;
  readonly #onProgress: () => void;
  #consents = 0;
  #hasDoubt = false;
  #hasEnded = false;

  /** `onProgress` is called when the verdict or `deadline` may have changed. */
  constructor(deps: ResumptionDeps, lease: ExpiredLease, onProgress: () => void) {
    this.#deps = deps;
    this.#lease = lease;
    this.#onProgress = onProgress;
    for (const witness of this.#lease.witnesses.values()) void this.#askUntilAnswered(witness);
  }

  get deadline(): number {
    const { halfBy, allBy } = this.#lease;
    const hasHalf = this.#consents + 1 >= (this.#lease.witnesses.size + 1) / 2;
    return Math.min(hasHalf ? allBy : halfBy, resumableUntil(this.#deps, this.#lease));
  }

  verdictAt(now: number): 'resumed' | 'lost' | 'open' {
    if (this.#hasDoubt || now >= this.deadline) return 'lost';
    return this.#consents === this.#lease.witnesses.size ? 'resumed' : 'open';
  }

  end(): void {
    this.#hasEnded = true;
  }

  async #askUntilAnswered(witness: EncodedContact): Promise<void> {
    const { client, self, alarms } = this.#deps;
    const query = { target: { id: self.contact.idBytes }, resumes: true };
    const read = (nodes: Nodes, { peer }: Session) =>
      processOf(peer as EncodedContact) === processOf(witness) && this.#isConsent(nodes);
    const readError = (error: unknown) =>
      ['exited', 'rejects'].includes(evidenceOf(error)) ? false : undefined;
    for (; !this.#hasEnded; await alarms.sleep(RETRY_MS)) {
      const isConsent = await client.findNode(witness, query, {}, read).catch(readError);
      if (isConsent === undefined) continue;
      if (isConsent) this.#consents++;
      else this.#hasDoubt = true;
      return this.#onProgress();
    }
  }

  #isConsent({ untouchedMs = 0, contacts, knowsOutOfReach, unsure }: Nodes): boolean {
    const areAllAsked =
      !knowsOutOfReach && contacts.every((node) => this.#lease.witnesses.has(processOf(node)));
    const sinceRenewalMs = this.#deps.options.runtime.now() - this.#lease.renewedAt;
    return areAllAsked && unsure !== 'closing' && untouchedMs >= sinceRenewalMs;
  }
}
