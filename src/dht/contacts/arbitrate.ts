// Calls the user's arbiter safely: even a faulty one yields a valid contact and cannot change stored ones.

import { descriptionOf } from '../../base/arbiter/described.js';
import { arbiterFor } from '../../base/arbiter/rules.js';
import { isSetOf } from '../../base/arbiter/sets.js';
import type { ArbiterFunction, ArbiterParts } from '../../base/contracts/arbiter.js';
import type { Contact } from '../../base/contracts/contact.js';
import { type FaultCode, quoteThrown, Refusal, typeName } from '../../base/errors.js';
import { equalBytes } from '../../base/id/bytes.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';

export interface ArbiterFault {
  readonly code: FaultCode;
  readonly detail: string;
  readonly incumbent: Contact | undefined;
  readonly candidate: Contact;
  /** What the arbiter threw, if it threw. */
  readonly cause?: unknown;
}

/** A circuit breaker: after this many faults in a row, the arbiter is skipped and the incumbent wins. */
const FAULTS_ALLOWED = 100;
const PAUSE_MS = 60_000;

/** Matches the descriptions of the built-in arbiters that never merge, but return one of their arguments. */
const NEVER_MERGES = /^(vector-clock|last-write-wins|signed)\b/;

/** The state of one arbiter function. A `byPrefix` arbiter consists of several such functions. */
interface Rule {
  readonly arbiter: ArbiterFunction;
  /**
   * True for built-in arbiters, which do not modify their arguments and so need no clones (bench: `micro
   * arbiters`).
   */
  readonly onlyReads: boolean;
  readonly mayMerge: boolean;
  /** True once the arbiter has returned a merge: a contact that differs from both of its arguments. */
  hasMerged: boolean;
  faultsInARow: number;
  pausedUntil: number;
}

export class Arbitration {
  readonly #arbiter: ArbiterFunction;
  readonly #now: () => number;
  readonly #onFault: (fault: ArbiterFault) => void;
  readonly #parts: ArbiterParts | undefined;
  // One entry per arbiter function, so at most one per `byPrefix` rule.
  readonly #rules: Rule[] = [];

  constructor(
    arbiter: ArbiterFunction,
    now: () => number,
    onFault: (fault: ArbiterFault) => void,
    parts?: ArbiterParts,
  ) {
    this.#parts = parts;
    this.#arbiter = arbiter;
    this.#now = now;
    this.#onFault = onFault;
  }

  /** False only if the arbiter of the id is known never to merge. */
  mayMerge(id: string): boolean {
    return this.#ruleOf(id).mayMerge;
  }

  /**
   * Returns the contact to keep: `incumbent`, `candidate`, or a new merge of both. Both must parse. If the
   * arbiter fails, the incumbent wins, or the candidate if there is no incumbent.
   */
  decide(incumbent: EncodedContact | undefined, candidate: EncodedContact): EncodedContact {
    const rule = this.#ruleOf(candidate.id);
    if (this.#now() < rule.pausedUntil) return incumbent ?? candidate;
    if (incumbent !== undefined && equalBytes(incumbent.bytes, candidate.bytes)) return incumbent;
    const before = rule.onlyReads ? incumbent?.contact : incumbent?.draft();
    const arriving = rule.onlyReads ? candidate.contact : candidate.draft();
    let result: unknown;
    try {
      result = rule.arbiter(before, arriving);
    } catch (cause) {
      return this.#recordFault(
        rule,
        new Refusal('ARBITER_THREW', quoteThrown(cause)),
        incumbent,
        candidate,
        cause,
      );
    }
    if (rule.onlyReads) {
      if (result === arriving)
        return this.#recordSuccess(rule, incumbent?.equals(candidate) ? incumbent : candidate);
      if (incumbent !== undefined && result === before) return this.#recordSuccess(rule, incumbent);
    }
    // The arbiter may have modified an argument and returned it, so compare the result by content.
    const merged = readResult(result, candidate);
    if (merged instanceof Refusal) return this.#recordFault(rule, merged, incumbent, candidate);
    if (incumbent?.equals(merged)) return this.#recordSuccess(rule, incumbent);
    if (candidate.equals(merged)) return this.#recordSuccess(rule, candidate);
    rule.hasMerged ||= rule.mayMerge && incumbent !== undefined;
    return this.#recordSuccess(rule, merged);
  }

  /** Whether the arbiter prefers `stored`, unchanged, to `contact`. If so, `unregister(contact)` fails. */
  prefersStored(stored: EncodedContact, contact: EncodedContact): boolean {
    if (stored.equals(contact)) return false;
    return this.decide(stored, contact) === stored;
  }

  /**
   * Whether the contact's arbiter is known to merge: it declares the contact a set, or has returned a merge before.
   * The contact must parse.
   */
  isKnownToMerge(contact: EncodedContact): boolean {
    return this.#ruleOf(contact.id).hasMerged || this.isSet(contact);
  }

  /**
   * Whether the arbiter says that the contact is a set, either with leases (`isLeasedSet`) or without. The caller must
   * have checked that the contact's bytes parse.
   */
  isSet(contact: EncodedContact): boolean {
    const { arbiter, mayMerge } = this.#ruleOf(contact.id);
    return this.isLeasedSet(contact) || (mayMerge && isSetOf(arbiter, contact.contact));
  }

  /**
   * Whether the contact belongs to a set with leases, in which each host registers its own members (its "part").
   * The contact must parse.
   */
  isLeasedSet(contact: EncodedContact): boolean {
    try {
      return this.#parts?.(contact.contact) === true;
    } catch (cause) {
      const detail = quoteThrown(cause);
      const candidate = contact.contact;
      this.#onFault({ code: 'ARBITER_THREW', detail, incumbent: undefined, candidate, cause });
      return false;
    }
  }

  /** The state of the arbiter function that applies to the id. It is created on first use. */
  #ruleOf(id: string): Rule {
    const arbiter = arbiterFor(this.#arbiter, id);
    for (const rule of this.#rules) if (rule.arbiter === arbiter) return rule;
    const description = descriptionOf(arbiter);
    const onlyReads = description !== undefined;
    const mayMerge = !NEVER_MERGES.test(description ?? '');
    const rule = { arbiter, onlyReads, mayMerge, hasMerged: false, faultsInARow: 0, pausedUntil: 0 };
    this.#rules.push(rule);
    return rule;
  }

  #recordSuccess(rule: Rule, current: EncodedContact): EncodedContact {
    rule.faultsInARow = 0;
    return current;
  }

  /** Reports a fault of the arbiter, and returns the contact to keep. Too many faults pause the arbiter. */
  #recordFault(
    rule: Rule,
    { code, detail }: Refusal,
    incumbent: EncodedContact | undefined,
    candidate: EncodedContact,
    cause?: unknown,
  ): EncodedContact {
    if (++rule.faultsInARow >= FAULTS_ALLOWED) {
      rule.faultsInARow = 0;
      rule.pausedUntil = this.#now() + PAUSE_MS;
    }
    const thrown = cause !== undefined && { cause };
    this.#onFault({ code, detail, incumbent: incumbent?.contact, candidate: candidate.contact, ...thrown });
    return incumbent ?? candidate;
  }
}

/** Encodes the arbiter's result. Catches errors, since reading it may run a getter or a Proxy trap. */
function readResult(result: unknown, candidate: EncodedContact): EncodedContact | Refusal {
  try {
    if (typeof (result as { then?: unknown } | null | undefined)?.then === 'function') {
      // An async arbiter is a fault. Catch its rejection anyway, because an unhandled one would end the process.
      (result as Promise<unknown>).then(undefined, () => {});
      return new Refusal('ARBITER_BAD_RESULT', 'got a promise: an arbiter decides at once');
    }
    if (typeof result !== 'object' || result === null)
      return new Refusal('ARBITER_BAD_RESULT', `expected a contact, got ${typeName(result)}`);
    const encoded = EncodedContact.encode(result);
    if (encoded instanceof Refusal)
      return new Refusal('ARBITER_BAD_RESULT', `${encoded.code}: ${encoded.detail}`);
    if (encoded.id !== candidate.id) return new Refusal('ARBITER_BAD_RESULT', 'id changed');
    return encoded;
  } catch (cause) {
    return new Refusal('ARBITER_BAD_RESULT', `its result cannot be read: ${quoteThrown(cause)}`);
  }
}
