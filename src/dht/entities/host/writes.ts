// Computes the outcome of each write that the application makes, from the holders' responses.
//
// Problem: a send also ends if nobody has responded, and a response does not always mean stored. The holder may refuse the
// contact, may still be verifying our address, may be closing, or may not count itself as a holder.
//
// A write is one change of an id's registration. Only an id's latest state is sent, so a write is also stored once a later
// one is. A refusal, in contrast, applies only to the write that made the refused version. The outcomes are:
// - refused: most holders have refused it, or the arbiter has failed on it;
// - stored: another node has stored it, or this node is the whole group;
// - unconfirmed: neither is known. The write may have arrived, so it stays in effect, and `announcer.ts` keeps sending it.
//
// Invariant: a write counts as stored only after a receipt for its own version or a later one. It is remembered while its
// call runs or it is unconfirmed, so a write that a refusal undoes is also undone after its call has timed out.

import { DisgoverError, type FaultCode } from '../../../base/errors.ts';
import { evidenceOf } from '../../../base/evidence.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { quoteEntity, quoteId } from '../../../base/id/name.ts';
import { limits } from '../../../base/limits.ts';
import { microtask } from '../../../base/microtask.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { adviceFor } from '../../reports.ts';
import { times } from '../../times.ts';
import type { Copy } from '../contacts/copy.ts';
import type { RegistrarDeps } from './deps.ts';
import { CONFLICT_CODES, type HolderVerdict } from './publish/answers.ts';
import { isWholeGroup } from './whole-group.ts';

export type WriteOutcome = 'stored' | 'refused' | 'unconfirmed';

/** These refusals say nothing about the contact, and can end at any moment. */
const PASSING_CODES: ReadonlySet<FaultCode> = new Set([
  'DIAL_FAILED',
  'GUEST',
  'RATE_LIMITED',
  'PROOF_REQUIRED',
  'INTERNAL',
]);

/** How long a receipt may be late without a warning, while the group forms or holders verify our address. */
const USUAL_DELAY_MS = 3 * times.redeliveryMs;

/** How many unconfirmed writes of an id can be undone one by one. Undoing the oldest also undoes any before it. */
const MAX_UNDO_STEPS = 8;

/** What the rest of the registrar does for the writes. */
export interface WriteActions {
  pendingWithdrawal(id: ContactId): EncodedContact | undefined;
  isSending(id: ContactId): boolean;
  undo(write: Write): void;
}

export interface StateBefore {
  readonly registration: EncodedContact | undefined;
  /** Of a set that this node also holds. A merge cannot give elements back. */
  readonly merge: Copy | undefined;
}

export class Write {
  readonly id: ContactId;
  /** `undefined` for a withdrawal. */
  readonly version: EncodedContact | undefined;
  /** The position that its version had in the log of local changes. */
  readonly change: number | undefined;
  /** What undoing this write restores. Absent if a refusal leaves it in effect, as it does most writes with `strict: false`. */
  before: StateBefore | undefined;
  /** Whether a later withdrawal would lose something of it, since it adds elements that should outlast the registration. */
  isAddition = false;
  /** Whether the application has stopped waiting for the outcome. */
  isOverdue = false;
  runningCalls = 1;
  hasReceipt = false;
  /** A receipt counts only when its send has ended, because the other holders may still refuse. */
  isStored = false;
  refusal: FaultCode | undefined;
  /** Set if the write is refused because this node's arbiter has failed on it. */
  arbiterFailure: DisgoverError | undefined;
  /** At most one for each node that was sent the write. */
  refusingHolders: Set<ContactId> | undefined;
  /** The last response that was no receipt. */
  obstacle: HolderVerdict | undefined;
  /** Wakes the call that waits for the outcome. */
  onOutcome: (() => void) | undefined;
  // The remembered writes of an id form a linked list.
  earlier: Write | undefined;
  later: Write | undefined;

  constructor(id: ContactId, version?: EncodedContact, before?: StateBefore) {
    this.id = id;
    this.version = version;
    this.change = version?.change;
    this.before = before;
  }
}

export class Writes {
  /** The calls that continue after their timeout. One that is still reading its set has made no write yet. */
  readonly timedOutCalls = new LazyMap<{ readonly unconfirmedContact: EncodedContact | undefined }, true>();
  readonly #deps: RegistrarDeps;
  readonly #actions: WriteActions;
  // At most one entry for each running call, registration or pending withdrawal.
  readonly #latest = new LazyMap<ContactId, Write>();
  /** The ids in `#latest` of which a call has ended without a receipt. */
  readonly #overdue = new LazyMap<ContactId, true>();
  /** A late response to such a version must not count for the write before it. */
  readonly #refusedVersions = new WeakSet<EncodedContact>();

  constructor(deps: RegistrarDeps, actions: WriteActions) {
    this.#deps = deps;
    this.#actions = actions;
  }

  /** Starts to collect the responses to a change that was just made. The caller must call `end`. */
  begin(write: Write): Write {
    const earlier = this.#latest.get(write.id);
    this.#latest.set(write.id, write);
    if (earlier === undefined) return write;
    write.earlier = earlier;
    earlier.later = write;
    return write;
  }

  /** For a call that changes nothing itself, because another has done so. The caller must call `end`. */
  shareLatest(id: ContactId): Write | undefined {
    const write = this.#latest.get(id);
    if (write !== undefined) write.runningCalls++;
    return write;
  }

  /** Called when a call no longer needs the write's outcome. */
  end(write: Write): void {
    if (--write.runningCalls > 0) return;
    const outcome = this.outcomeOf(write);
    const isCurrent = this.#isStillSent(write);
    if (outcome === 'stored') this.#confirm(write.earlier);
    if (outcome === 'unconfirmed') this.#limitUndoSteps(write);
    else this.#forget(write);
    if (outcome === 'refused' && isCurrent && write.before !== undefined) this.#undo(write);
    this.dropUnsent(write.id);
  }

  #undo(write: Write): void {
    const { id, refusal, refusingHolders = [], isOverdue } = write;
    const [code, [holder]] = [refusal as FaultCode, refusingHolders];
    // These codes mean that another host has the id, so the registration waits its turn.
    if (isOverdue && CONFLICT_CODES.has(code)) return;
    this.#actions.undo(write);
    if (isOverdue && holder !== undefined) this.#deps.reports.registrationRefused({ id, holder, code });
  }

  #limitUndoSteps(write: Write): void {
    let oldest = write;
    for (let steps = 1; steps < MAX_UNDO_STEPS && oldest.earlier !== undefined; steps++)
      oldest = oldest.earlier;
    while (oldest.earlier?.runningCalls === 0) {
      inheritStateBefore(oldest, oldest.earlier);
      this.#forget(oldest.earlier);
    }
  }

  outcomeOf(write: Write): WriteOutcome {
    if (write.refusal === undefined)
      return write.isStored || isWholeGroup(this.#deps) ? 'stored' : 'unconfirmed';
    // Holders refuse a signed version that another host of the same key has beaten. But to lose is no failure.
    const hasLost = write.refusal === 'STALE_SEQ' && this.#deps.contacts.livingRival(write.id) !== undefined;
    return hasLost ? 'stored' : 'refused';
  }

  /** Whether no other node is known to have the id's latest write. */
  isUnconfirmed(id: ContactId): boolean {
    const write = this.#latest.get(id);
    return write !== undefined && this.outcomeOf(write) !== 'stored';
  }

  /** Whether the nodes that have received the id's latest write have all left it to other holders. */
  lacksHolder(id: ContactId): boolean {
    const write = this.#latest.get(id);
    return write?.hasReceipt === false && (write.obstacle === 'notHeld' || write.obstacle === 'closing');
  }

  onAnnounceAnswered(version: EncodedContact, holder: EncodedContact, verdict: HolderVerdict): void {
    let write = this.#latest.get(version.id);
    if (write === undefined) return;
    // The present registration stands for all writes, even for a withdrawal after which a claim has registered the id again.
    if (verdict === 'stored' && this.#deps.contacts.registrations.get(version.id) === version)
      return this.#record(write, holder, verdict);
    if (write.version !== version && this.#refusedVersions.has(version)) return;
    // Skip the writes that were made after this version.
    while (write !== undefined && (write.change === undefined || write.change > version.change))
      write = write.earlier;
    if (write !== undefined) this.#record(write, holder, verdict);
  }

  onWithdrawalAnswered(withdrawal: EncodedContact, holder: EncodedContact, refusal?: FaultCode): void {
    const write = this.#latest.get(withdrawal.id);
    if (write === undefined || this.#actions.pendingWithdrawal(write.id) !== withdrawal) return;
    // A holder that has another key's contact, or a later version, no longer has ours.
    this.#record(write, holder, refusal === undefined || CONFLICT_CODES.has(refusal) ? 'stored' : refusal);
  }

  /**
   * Called when the arbiter has failed on the version and a contact that a holder has. Each node then keeps the one that it
   * met first, so a call that is waiting for the version must not succeed.
   */
  onUndecided(version: EncodedContact, error: DisgoverError): void {
    const write = this.#latest.get(version.id);
    if (write?.version?.equals(version) !== true || write.runningCalls === 0 || write.isOverdue) return;
    write.refusal = error.fault;
    write.arbiterFailure = error;
  }

  /** Called when no further responses are awaited. */
  countReceipts(id: ContactId): void {
    let write = this.#latest.get(id);
    while (write !== undefined && !(write.hasReceipt && write.refusal === undefined)) write = write.earlier;
    this.#confirm(write);
    this.dropUnsent(id);
  }

  /** Called when a registration has ended, which also ends its announce. */
  onUnregistered(id: ContactId): void {
    const latest = this.#latest.get(id);
    for (let write = latest; write?.change !== undefined; write = write.earlier)
      if (write.isAddition && !write.hasReceipt && this.outcomeOf(write) === 'unconfirmed')
        write.refusal = 'SUPERSEDED';
    // No other node has heard of the registration, so all of them agree with its end.
    if (latest !== undefined && this.#actions.pendingWithdrawal(id) === undefined) this.#confirm(latest);
  }

  /** Forgets the writes for which no response will come, for example because their withdrawal has had its last retry. */
  dropUnsent(id: ContactId): void {
    if (
      !this.#latest.has(id) ||
      this.#deps.contacts.registrations.has(id) ||
      this.#actions.pendingWithdrawal(id) !== undefined
    )
      return;
    for (let write = this.#latest.get(id); write?.runningCalls === 0; write = write.earlier)
      this.#forget(write);
  }

  /** Why a write is refused or unconfirmed. `write` is absent if the call has not got as far as making it. */
  errorOf(id: ContactId, write: Write | undefined): DisgoverError {
    if (write?.arbiterFailure !== undefined) return write.arbiterFailure;
    const what = this.#describe(id, write);
    const code = write?.refusal;
    if (code === 'SUPERSEDED') return overtakenAdditionError(id);
    if (code !== undefined) return new DisgoverError(code, `most holders refuse ${what}: ${adviceFor(code)}`);
    const { routing, bootstrap } = this.#deps;
    const cause = routing.size === 0 ? bootstrap.seedSummary.fault : undefined;
    const why =
      routing.size === 0
        ? `this node reaches no peer${cause ? `, and a seed fails with ${cause.message}` : ''}`
        : textOf(write?.obstacle);
    const detail = `no other node has confirmed ${what} (${why}). The write stays in effect, and is sent again while this node runs`;
    return new DisgoverError('UNCONFIRMED', detail, cause && { cause });
  }

  #describe(id: ContactId, write: Write | undefined): string {
    const isWithdrawal = write !== undefined && write.change === undefined;
    const version = isWithdrawal ? this.#actions.pendingWithdrawal(id) : write?.version;
    return `the ${isWithdrawal ? 'withdrawal' : 'contact'} of ${quoteEntity(id, version?.contact)}`;
  }

  /**
   * Whether this node has started before its peers, so that a write only has to wait for them. Waiting does not help if a
   * seed refuses the node, or the node's own settings forbid the seed. And a client-only node is often a script, which
   * should fail instead of hanging.
   */
  get awaitsFirstPeer(): boolean {
    const { bootstrap, routing, self } = this.#deps;
    if (bootstrap.wasJoined || routing.size > 0 || self.isClientOnly) return false;
    const isOwnFault = evidenceOf(bootstrap.seedSummary.fault) === 'none';
    return !isOwnFault && !bootstrap.isGuest && bootstrap.census().refusing === 0;
  }

  /** Warns if the write is still waiting for the first peer after the time in which others would time out. */
  warnOfWait(write: Write): void {
    const detail = `${this.#describe(write.id, write)} waits until this node has a peer: check that its seeds are right and running, or pass timeoutMs`;
    this.#deps.reports.raise({
      name: 'writeUnconfirmed',
      key: 'first peer',
      warning: new DisgoverError('UNCONFIRMED', detail),
      endTitle: () => 'no write waits for a first peer any more',
      afterMs: limits.lookupMs,
      isLoud: true,
      lasts: () => this.#latest.size > 0 && this.awaitsFirstPeer && !isWholeGroup(this.#deps),
    });
  }

  /** Warns of a write whose call does not wait any longer, unless it is stored. `publisher.ts` reports refused contacts. */
  warnUnlessStored(write: Write): void {
    const { reports, options, bootstrap } = this.#deps;
    const { id, obstacle } = write;
    const outcome = this.outcomeOf(write);
    if (outcome === 'refused' && (write.change === undefined || write.refusal === 'SUPERSEDED'))
      reports.warn(this.errorOf(id, write));
    if (outcome === 'unconfirmed') write.isOverdue = true;
    if (outcome !== 'unconfirmed' || !this.#isStillSent(write)) return;
    const isUnderWay = obstacle === 'deferred' || obstacle === 'closing';
    this.#overdue.set(id, true);
    reports.raise({
      name: 'writeUnconfirmed',
      warning: this.errorOf(id, write),
      endTitle: () => 'no write is unconfirmed any more',
      afterMs: isUnderWay || bootstrap.state === 'joining' ? USUAL_DELAY_MS : 0,
      isListedAtOnce: !isUnderWay,
      isLoud: !options.strict,
      lasts: () => this.#overdue.size > 0 && !isWholeGroup(this.#deps),
    });
  }

  /** Reports the unconfirmed contacts that were meant to outlast this node. Returns their ids. */
  close(withdrawsAll: boolean): ReadonlySet<ContactId> {
    const { contacts } = this.#deps;
    const unconfirmed = [
      ...Array.from(this.#overdue.keys(), (id) => contacts.registrations.get(id)),
      ...Array.from(this.timedOutCalls.keys(), (call) => call.unconfirmedContact),
    ];
    const ids = new Set<ContactId>();
    for (const contact of unconfirmed) {
      if (contact === undefined || isWholeGroup(this.#deps)) continue;
      if (!withdrawsAll || contacts.sets.isPart(contact)) ids.add(contact.id);
    }
    for (const id of ids) this.reportAtClose(id, 'no other has confirmed it');
    return ids;
  }

  reportAtClose(id: ContactId, why: string): void {
    const { reports, self } = this.#deps;
    const detail = `this node closes, and ${why}`;
    reports.registrationRefused({ id, holder: self.contact.id, code: 'UNCONFIRMED', detail });
  }

  #record(write: Write, holder: EncodedContact, verdict: HolderVerdict): void {
    if (verdict === 'stored') {
      write.hasReceipt = true;
      if (!this.#actions.isSending(write.id)) this.countReceipts(write.id);
      return;
    }
    write.obstacle = verdict;
    if (!isRefusal(verdict) || PASSING_CODES.has(verdict)) return;
    const { options, routing } = this.#deps;
    write.refusingHolders ??= new Set();
    write.refusingHolders.add(holder.id);
    if (write.refusingHolders.size <= Math.min(options.replicas, routing.size) / 2) return;
    write.refusal = verdict;
    write.onOutcome?.();
    if (write.runningCalls > 0) return;
    // An undo must not run inside the send that has brought this response.
    write.runningCalls++;
    microtask(() => this.end(write));
  }

  /** Marks the write as stored, and so all earlier ones. */
  #confirm(last: Write | undefined): void {
    for (let write = last; write?.isStored === false; write = write.earlier) {
      write.isStored = true;
      write.onOutcome?.();
      if (write.later === undefined) this.#overdue.delete(write.id);
      if (write.runningCalls === 0) this.#forget(write);
    }
  }

  /** Whether the write is the state that the holders are being sent. */
  #isStillSent({ id, change, later }: Write): boolean {
    if (later !== undefined) return false;
    return change === undefined
      ? this.#actions.pendingWithdrawal(id) !== undefined
      : this.#deps.contacts.registrations.has(id);
  }

  #forget(write: Write): void {
    const { id, version, earlier, later } = write;
    if (write.refusal !== undefined && version !== undefined) this.#refusedVersions.add(version);
    if (earlier !== undefined) earlier.later = later;
    if (later !== undefined) {
      later.earlier = earlier;
      // Undoing the later write must not bring back a refused version.
      if (write.refusal !== undefined) inheritStateBefore(later, write);
    } else if (earlier !== undefined) {
      this.#latest.set(id, earlier);
    } else {
      this.#latest.delete(id);
      this.#overdue.delete(id);
    }
  }
}

export function overtakenAdditionError(id: ContactId): DisgoverError {
  const detail = `${quoteId(id)} was unregistered before any other node had confirmed its new elements: await register first`;
  return new DisgoverError('SUPERSEDED', detail);
}

/** Makes undoing `later` undo `earlier` too, unless the id was unregistered between the two. */
function inheritStateBefore(later: Write, earlier: Write): void {
  if (later.before?.registration !== undefined) later.before = earlier.before ?? later.before;
}

function isRefusal(verdict: HolderVerdict): verdict is FaultCode {
  return verdict !== 'stored' && verdict !== 'deferred' && verdict !== 'closing' && verdict !== 'notHeld';
}

function textOf(obstacle: HolderVerdict | undefined): string {
  if (obstacle === 'deferred') return 'the holders are still verifying it';
  return obstacle !== undefined && isRefusal(obstacle)
    ? `a holder responds with ${obstacle}: ${adviceFor(obstacle)}`
    : 'no holder has responded';
}
