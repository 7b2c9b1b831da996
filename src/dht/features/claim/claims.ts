// `claim` registers an id only if no running host has it.
//
// Problem: several nodes can claim an id at once, and there is no leader to choose between them. A crashed
// owner must be replaced, but it looks exactly like an owner behind a network partition.
//
// Steps:
// 1. The claimant runs a ballot: it asks the id's holders, the voters, to reserve the id (`claimant/majority-ballot.ts`,
//    `voter/reservations.ts`).
// 2. If a voter already has a copy, the claimant finds the owner. An owner that responds keeps the id.
// 3. An unresponsive owner is probed (`probed-hosts.ts`) for `deadAfterMs` or for its lease, whichever is
//    longer. The next ballot then tells the voters to ignore that owner's copy. This is a takeover.
// 4. The winner announces its contact, and owns the id once holders have stored it (`acquisition.ts`).
// 5. If a former owner comes back, the holders tell it that it has lost the id (`former-owners.ts`).
//
// Stamps: a host gives each registration a stamp, which is the time in milliseconds on its own clock, raised
// above all stamps that it knows for the id. A takeover names the copies to ignore by their highest stamp
// (`deadStamp`), and the successor picks a higher one. So a successor's stamp is later even if its clock is
// behind. Leases and waits do not use stamps: each node measures them on its own monotonic clock. An owner
// adds the sleeps of its machine to that (`ElapsedClock`).
//
// With `quorum` and `maxLeaseMs`, the winner of step 4 needs pledges, and `pledges/rules.ts` proves that it is the only owner.
// Step 3 then only waits for the owner's pledges to end (`pledges/pledge-wait.ts`). The rest of this note is about claims
// without `maxLeaseMs`, which are best effort.
//
// Invariant: deploys, scaling and crashes never give an id two running owners, as long as one of its holders
// survives. Neither does a partition, if the owner has a lease, the group has at most k nodes, and the
// partition drops packets and heals within times.silentNodeMs (30 s). With the option `quorum`, a partition may be
// of any size, kind and length (`claim/group/group-size.ts`). The last list has the faults that are not covered,
// also with `quorum`.
//
// Why two claims cannot both win:
// - Concurrent claims: a voter reserves an id for one process at a time, and a single refusal fails a ballot.
//   So of two claimants that reach a common voter, at most one wins. If they split the reservations, one
//   of them backs off (`ties.ts`).
// - Consecutive claims: a voter stores the winner's copy before it releases the reservation, and votes
//   `taken` from then on. Copies are handed off when holders change (`holder/handoff/handoff.ts`), and a ballot is
//   retried if most of its grants come from voters that may still lack them.
// - Slow claimants: a reservation lasts for up to 30 s, but a rival can get it once its claimant has been
//   unresponsive for times.reservedMs (5 s). So a claimant relies on only those 5 s, and needs a new ballot
//   if its ballot and announce take longer.
// - Partitions: two claimants may have no voter in common. So if a voter or the owner is unresponsive, a
//   claimant must also reach a majority of the id's k closest nodes (`majority/majority.ts`), which only one
//   side can do. An owner on the minority side gives up before its lease expires (`leases.ts`), and step 3
//   waits that long.
//
// Faults that can give an id two owners (a claim is not a lock; docs/actors/best-effort.md has further cases):
// - An owner that is paused, or is cut off without a lease, can keep running alongside its successor.
// - With `quorum`: it counts nodes, which forget what they held when they restart or are replaced. If that happens to
//   the holders that two quorums share, the later claimant meets no trace of the owner.
// - Without `quorum`: after times.silentNodeMs, each side of a partition stops counting the other, and can grant the id.
// - Without `quorum`: a firewall that refuses connections, instead of dropping packets, defeats the majority rule. The
//   nodes behind it seem to have exited and are left out of the total, so each side finds a majority among
//   its own nodes. Only a node that is cut off alone still gives up its leases, unless it has `expect: 1`
//   or the group has only two nodes.
// - Without `quorum`: with more than k nodes, those that renew an owner's lease can differ from the id's k closest. A
//   partition that cuts off k / 2 nodes or more can then give both the owner and the claimant the nodes that
//   they need.
// - If only some links are broken, two claimants can both reach a majority. By default all k closest nodes
//   vote, so the two majorities have a voter in common. But if `replicas` is less than k, the majority only
//   responds to PINGs. Claimants that reach different voters can then both win their ballots, and the arbiter
//   picks one when their contacts meet.
// - Voters share a transport with the claimant. Concurrent claimants on different transports may have no
//   voter in common, and the arbiter then picks one afterwards.

import { loadClaimant } from '#claimant';
import type { ClaimOptions } from '../../../base/call-options.js';
import { DisgoverError } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { logFieldsOf, quoteId } from '../../../base/id/name.js';
import { limits } from '../../../base/limits.js';
import { abortable } from '../../../base/runtime/abort.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';
import { Semaphore } from '../../../base/runtime/semaphore.js';
import { withResolvers } from '../../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { HostCopy } from '../../entities/contacts/copy.js';
import type { Ballots, BallotsDeps } from './claimant/ballots.js';
import type { Contest, ContestDeps } from './claimant/contest.js';
import { ownerTextOf } from './claimant/owner-text.js';
import type { ProbedHosts, ProbedHostsDeps } from './claimant/probed-hosts.js';
import type { Turn, TurnDeps } from './claimant/turn.js';
import type { Marks, MarksDeps } from './marks.js';
import type { ClaimResult, Ownerships, OwnershipsDeps } from './owner/ownerships.js';

export type ClaimsDeps = BallotsDeps & ContestDeps & MarksDeps & OwnershipsDeps & ProbedHostsDeps;

interface Call {
  readonly contest: Contest;
  /** Resolves when the call ends: to its result, or to `undefined` if it has failed. */
  readonly result: Promise<ClaimResult | undefined>;
}

const MAX_CALLS = limits.claimCalls + limits.claimCallsQueued;

export class Claims {
  /** The number of `claim` calls that are running or queued. */
  size = 0;
  // The first claim creates these four.
  #marks: Marks | undefined;
  ownerships?: Ownerships;
  #ballots: Ballots | undefined;
  probedHosts: ProbedHosts | undefined;
  /** The running find of one of each host's ids, which other claims wait for. Has at most `size` entries. */
  readonly findsOfFailedHosts = new LazyMap<ContactId, Promise<undefined>>();
  readonly #deps: ClaimsDeps;
  readonly #queues: TurnDeps;
  // The running call for each id. Other calls for that id wait for it. Has at most `size` entries.
  readonly #runningCalls = new LazyMap<ContactId, Call>();

  constructor(deps: ClaimsDeps) {
    this.#deps = deps;
    this.#queues = {
      runtime: deps.options.runtime,
      alarms: deps.alarms,
      ballots: new Semaphore(limits.claimCalls, MAX_CALLS, 'claims'),
      finds: new Semaphore(limits.claimFinds, MAX_CALLS, 'claims'),
    };
  }

  /** Whether this node competes for the id, and so refuses other claimants. */
  isClaiming(id: ContactId): boolean {
    return (this.#runningCalls.get(id)?.contest.keeps ?? 'none') !== 'none';
  }

  /** If false, voters can give this node's reservations of the id to others. */
  needsReservations(id: ContactId): boolean {
    return this.#runningCalls.get(id)?.contest.keeps === 'all';
  }

  /** Why this node's claim of the id is undecided, if one is running. */
  whyUndecided(id: ContactId): string | undefined {
    return this.#runningCalls.get(id)?.contest.whyUndecided;
  }

  /**
   * Queues the claim and runs it. Concurrent calls for one id share a result.
   * @throws the errors of `Disgover.claim`.
   */
  async claim(given: EncodedContact, options: ClaimOptions): Promise<ClaimResult> {
    const parts = loadClaimant();
    const { Ballots, Contest, Marks, Ownerships, ProbedHosts, Turn, claimOfSetError } =
      parts instanceof Promise ? await parts : parts;
    options.signal?.throwIfAborted();
    this.#marks ??= new Marks(this.#deps);
    const marks = this.#marks;
    this.ownerships ??= new Ownerships(this.#deps);
    this.#ballots ??= new Ballots(this.#deps);
    this.probedHosts ??= new ProbedHosts(this.#deps, marks);
    if (this.#deps.arbitration.isSet(given)) throw claimOfSetError(given.id);
    const contact = marks.addTo(given);
    if (this.size >= MAX_CALLS) throw new DisgoverError('BUSY', `${this.size} claims run or wait`);
    const { deadAfterMs = limits.claimDeadMs, timeoutMs, signal } = options;
    const { id } = contact;
    const timeoutError = (ms: number) => this.#timeoutError(id, call, ms);
    const turn = new Turn(this.#queues, { timeoutMs, deadAfterMs, signal, timeoutError });
    const done = withResolvers<ClaimResult | undefined>();
    const pledge = this.ownerships.pledgeFor(contact, options);
    const call: Call = {
      contest: new Contest(
        this.#deps,
        { ballots: this.#ballots, probedHosts: this.probedHosts, ownerships: this.ownerships, marks },
        contact,
        deadAfterMs,
        turn,
        pledge,
      ),
      result: done.promise,
    };
    const wasForming = this.#deps.groupSize.isForming;
    let result: ClaimResult | undefined;
    this.size++;
    try {
      const waitForSlot = turn.begin();
      if (waitForSlot !== undefined) await waitForSlot;
      const sharedResult = await this.#joinEarlierOrStart(id, call, turn);
      result = sharedResult ?? (await this.#runUntilDecided(call.contest, this.ownerships, contact, options));
      return result;
    } catch (error) {
      if (error instanceof DisgoverError && error.fault !== 'CLOSED' && !signal?.aborted)
        this.#reportFailure(id, error, call.contest, wasForming);
      throw error;
    } finally {
      turn.end();
      pledge?.stopAsking();
      this.size--;
      if (this.#runningCalls.get(id) === call) this.#runningCalls.delete(id);
      done.resolve(result);
    }
  }

  /** A claim that began while the group was forming has spent its time waiting for that, which is normal. */
  #reportFailure(id: ContactId, error: DisgoverError, { whyUndecided }: Contest, wasForming: boolean): void {
    const { reports } = this.#deps;
    const fields = logFieldsOf(id);
    reports.record('claimFailed', error.fault, () => ({ ...fields, err: error }));
    if (error.fault === 'CLAIM_UNDECIDED' && !wasForming)
      reports.raise({ name: 'claimUndecided', key: whyUndecided, warning: error, fields });
  }

  #reportTakeover(owner: HostCopy): void {
    const { contact, host } = owner;
    const { reports } = this.#deps;
    const address = ownerTextOf(owner);
    const fields = { ...logFieldsOf(contact.id), peer: host, address };
    reports.record('takeover', undefined, () => fields);
    const detail = `this node takes over names of the host at ${address}, which has crashed, is paused or is cut off: see its log`;
    reports.raise({ name: 'takeover', key: address, warning: new DisgoverError('TIMEOUT', detail), fields });
  }

  #timeoutError(id: ContactId, call: Call, timeoutMs: number): DisgoverError {
    // If this call is still waiting for an earlier one, that call knows the reason for the delay.
    const { contest } = this.#runningCalls.get(id) ?? call;
    return new DisgoverError('CLAIM_UNDECIDED', `${quoteId(id)} in ${timeoutMs} ms: ${contest.whyUndecided}`);
  }

  /**
   * Waits for this node's earlier claims of the id, and resolves to the first result that is still valid. If
   * there is none, records `call` as the running call, and resolves to `undefined`.
   */
  async #joinEarlierOrStart(id: ContactId, call: Call, turn: Turn): Promise<ClaimResult | undefined> {
    let earlierCall = this.#runningCalls.get(id);
    while (earlierCall !== undefined) {
      // This call runs no ballot while it waits, so let another claim have its slot in the queue of ballots.
      turn.releaseBallotSlot();
      const result = await abortable(earlierCall.result, turn.signal);
      const wasWonAndLostAgain = result?.isMine === true && result.lost.aborted;
      if (result !== undefined && !wasWonAndLostAgain) return result;
      earlierCall = this.#runningCalls.get(id);
    }
    turn.signal.throwIfAborted();
    this.#runningCalls.set(id, call);
    return undefined;
  }

  /** Competes for the id, and registers the contact if we win. Starts over if the holders do not store it. */
  async #runUntilDecided(
    contest: Contest,
    ownerships: Ownerships,
    contact: EncodedContact,
    options: ClaimOptions,
  ): Promise<ClaimResult> {
    for (;;) {
      const decision = await contest.run();
      const outcome = await (decision.type === 'lose'
        ? ownerships.acceptOwner(decision.owner, options, contest.pledge)
        : ownerships.acquire(contact, options, decision, contest.pledge));
      const formerOwner = decision.type === 'win' ? decision.dead.owner : undefined;
      if (formerOwner !== undefined && 'isMine' in outcome && outcome.isMine)
        this.#reportTakeover(formerOwner);
      if ('isMine' in outcome) return outcome;
      await contest.pauseBeforeRetry(outcome.retryAfter);
    }
  }
}
