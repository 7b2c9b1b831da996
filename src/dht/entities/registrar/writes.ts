// Computes the outcome of each write that the application makes, from the holders' responses.
//
// Problem: a send also ends if nobody has responded, and a response is not always a receipt. The holder may refuse the
// contact, may still be verifying our address, may be closing, or may not count itself as a holder.
//
// A write is one change of an id's registration. Only an id's latest state is sent, so a write is also stored once a later
// one is. A refusal, in contrast, applies only to the write that made the refused version. The outcomes are:
// - refused: most holders have refused it;
// - stored: another node has stored it, or this node is the whole group;
// - unconfirmed: neither is known. The write may have arrived, so it stays in effect, and `announcer.ts` keeps sending it.
//
// Invariant: a write counts as stored only after a receipt for its own version or a later one. It is remembered while its
// call runs, and afterwards for as long as it is the id's latest write and is unconfirmed.

import { DisgoverError, type FaultCode } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { quoteId } from '../../../base/id/name.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { adviceFor } from '../../reports.js';
import { times } from '../../times.js';
import type { RegistrarDeps } from './deps.js';
import type { HolderVerdict } from './publish/acks.js';
import { CONFLICT_CODES } from './publish/answers.js';
import { isWholeGroup } from './whole-group.js';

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

export class Write {
  readonly id: ContactId;
  /** The position of its version in the log of local changes. `undefined` for a withdrawal. */
  readonly change: number | undefined;
  /** The registration that undoing this write restores. */
  replaced: EncodedContact | undefined;
  /** Whether a later withdrawal would lose something of it, since it adds elements that should outlast the registration. */
  isAddition = false;
  runningCalls = 1;
  hasReceipt = false;
  refusal: FaultCode | undefined;
  /** At most one for each node that was sent the write. */
  refusingHolders: Set<ContactId> | undefined;
  /** The last response that was no receipt. */
  obstacle: HolderVerdict | undefined;
  // The remembered writes of an id form a linked list.
  earlier: Write | undefined;
  later: Write | undefined;

  constructor(id: ContactId, version?: EncodedContact, replaced?: EncodedContact) {
    this.id = id;
    this.change = version?.change;
    this.replaced = replaced;
  }
}

export class Writes {
  readonly #deps: RegistrarDeps;
  readonly #pendingWithdrawal: (id: ContactId) => EncodedContact | undefined;
  // At most one entry for each running call, registration or pending withdrawal.
  readonly #latest = new LazyMap<ContactId, Write>();
  /** The ids in `#latest` of which a call has ended without a receipt. */
  readonly #overdue = new LazyMap<ContactId, true>();

  constructor(deps: RegistrarDeps, pendingWithdrawal: (id: ContactId) => EncodedContact | undefined) {
    this.#deps = deps;
    this.#pendingWithdrawal = pendingWithdrawal;
  }

  /** Starts to collect the responses to a change that was just made. The caller must call `end`. */
  begin(write: Write): Write {
    const earlier = this.#latest.get(write.id);
    this.#latest.set(write.id, write);
    if (earlier === undefined) return write;
    write.earlier = earlier;
    earlier.later = write;
    if (earlier.runningCalls === 0) this.#forget(earlier);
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
    if (this.outcomeOf(write) !== 'unconfirmed' || !this.#isStillSent(write)) this.#forget(write);
  }

  outcomeOf(write: Write): WriteOutcome {
    if (write.refusal === undefined)
      return write.hasReceipt || isWholeGroup(this.#deps) ? 'stored' : 'unconfirmed';
    // Holders refuse a signed version that another host of the same key has beaten. But to lose is no failure.
    const hasLost = write.refusal === 'STALE_SEQ' && this.#deps.contacts.livingRival(write.id) !== undefined;
    return hasLost ? 'stored' : 'refused';
  }

  /** Whether the nodes that have received the id's latest write have all left it to other holders. */
  lacksHolder(id: ContactId): boolean {
    const write = this.#latest.get(id);
    return write?.hasReceipt === false && (write.obstacle === 'notHeld' || write.obstacle === 'passedOn');
  }

  onAnnounceAnswered(version: EncodedContact, holder: EncodedContact, verdict: HolderVerdict): void {
    let write = this.#latest.get(version.id);
    // Skip the writes that were made after this version.
    while (write !== undefined && (write.change === undefined || write.change > version.change))
      write = write.earlier;
    if (write !== undefined) this.#record(write, holder, verdict);
    // A claim may have registered the id again, which makes a withdrawal needless.
    else if (
      verdict === 'stored' &&
      this.#latest.has(version.id) &&
      this.#deps.contacts.registrations.get(version.id) === version
    )
      this.#confirm(this.#latest.get(version.id));
  }

  onWithdrawalAnswered(withdrawal: EncodedContact, holder: EncodedContact, refusal?: FaultCode): void {
    const write = this.#latest.get(withdrawal.id);
    if (write === undefined || this.#pendingWithdrawal(write.id) !== withdrawal) return;
    // A holder that has another key's contact, or a later version, no longer has ours.
    this.#record(write, holder, refusal === undefined || CONFLICT_CODES.has(refusal) ? 'stored' : refusal);
  }

  /** Called when a registration has ended, which also ends its announce. */
  onUnregistered(id: ContactId): void {
    const latest = this.#latest.get(id);
    for (let write = latest; write?.change !== undefined; write = write.earlier)
      if (write.isAddition && this.outcomeOf(write) === 'unconfirmed') write.refusal = 'SUPERSEDED';
    // No other node has heard of the registration, so all of them agree with its end.
    if (latest !== undefined && this.#pendingWithdrawal(id) === undefined) this.#confirm(latest);
  }

  /** Called when a withdrawal is no longer retried. */
  onWithdrawalEnded(id: ContactId): void {
    const write = this.#latest.get(id);
    if (write?.runningCalls === 0) this.#forget(write);
  }

  /** Why a write is refused or unconfirmed. `write` is absent if the call has not got as far as making it. */
  errorOf(id: ContactId, write: Write | undefined): DisgoverError {
    const what = `the ${write !== undefined && write.change === undefined ? 'withdrawal' : 'contact'} of ${quoteId(id)}`;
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

  /** Warns of a write whose call does not wait any longer, unless it is stored. `publisher.ts` reports refused contacts. */
  warnUnlessStored(write: Write): void {
    const { reports, options, bootstrap } = this.#deps;
    const { id, obstacle } = write;
    const outcome = this.outcomeOf(write);
    if (outcome === 'refused' && (write.change === undefined || write.refusal === 'SUPERSEDED'))
      reports.warn(this.errorOf(id, write));
    if (outcome !== 'unconfirmed' || !this.#isStillSent(write)) return;
    const isUnderWay = obstacle === 'deferred' || obstacle === 'passedOn';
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

  /** Reports the unconfirmed contacts that were meant to outlast this node. */
  close(withdrawsAll: boolean): void {
    const { contacts, arbitration, reports, self } = this.#deps;
    if (this.#overdue.size === 0 || isWholeGroup(this.#deps)) return;
    for (const id of this.#overdue.keys()) {
      const contact = contacts.registrations.get(id);
      if (contact === undefined) continue;
      const mayBeAddition = arbitration.mayBeSet(contact) && !arbitration.isLeasedSet(contact);
      const detail = 'this node closes, and no other has confirmed it';
      if (mayBeAddition || !withdrawsAll)
        reports.registrationRefused({ id, holder: self.contact.id, code: 'UNCONFIRMED', detail });
    }
  }

  #record(write: Write, holder: EncodedContact, verdict: HolderVerdict): void {
    if (verdict === 'stored') return this.#confirm(write);
    write.obstacle = verdict;
    if (!isRefusal(verdict) || PASSING_CODES.has(verdict)) return;
    const { options, routing } = this.#deps;
    write.refusingHolders ??= new Set();
    write.refusingHolders.add(holder.id);
    if (write.refusingHolders.size <= Math.min(options.replicas, routing.size) / 2) return;
    write.refusal = verdict;
    if (write.runningCalls === 0) this.#forget(write);
  }

  /** Records a receipt for the write, and so for all earlier ones. */
  #confirm(last: Write | undefined): void {
    for (let write = last; write?.hasReceipt === false; write = write.earlier) {
      write.hasReceipt = true;
      if (write.later === undefined) this.#overdue.delete(write.id);
      if (write.runningCalls === 0) this.#forget(write);
    }
  }

  /** Whether the write is the state that the holders are being sent. */
  #isStillSent({ id, change, later }: Write): boolean {
    if (later !== undefined) return false;
    return change === undefined
      ? this.#pendingWithdrawal(id) !== undefined
      : this.#deps.contacts.registrations.has(id);
  }

  #forget(write: Write): void {
    const { id, earlier, later } = write;
    if (earlier !== undefined) earlier.later = later;
    if (later !== undefined) {
      later.earlier = earlier;
      // Undoing the later write must not bring back a refused version.
      if (write.refusal !== undefined && later.replaced !== undefined) later.replaced = write.replaced;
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

function isRefusal(verdict: HolderVerdict): verdict is FaultCode {
  return verdict !== 'stored' && verdict !== 'deferred' && verdict !== 'passedOn' && verdict !== 'notHeld';
}

function textOf(obstacle: HolderVerdict | undefined): string {
  if (obstacle === 'deferred') return "the holders are still verifying this node's address";
  return obstacle !== undefined && isRefusal(obstacle)
    ? `a holder responds with ${obstacle}: ${adviceFor(obstacle)}`
    : 'no holder has responded';
}
