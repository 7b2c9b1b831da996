// Calls the user's arbiter safely: even a faulty one yields a valid contact and cannot change stored ones.

import { descriptionOf } from '../../base/arbiter/described.js';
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

/** The shipped arbiters that always return one of their arguments. */
const CHOOSING = /^(vector-clock|last-write-wins|signed)\b/;

export class Arbitration {
  /** False only if the arbiter is known never to merge. */
  readonly mayMerge: boolean;
  /** True once the arbiter has merged two contacts. */
  #hasMerged = false;
  readonly #arbiter: ArbiterFunction;
  readonly #now: () => number;
  readonly #onFault: (fault: ArbiterFault) => void;
  /** Built-in arbiters do not change their arguments, so they need no copies (bench: `micro arbiters`). */
  readonly #onlyReads: boolean;
  readonly #parts: ArbiterParts | undefined;
  #faultsInARow = 0;
  #pausedUntil = 0;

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
    this.#onlyReads = descriptionOf(arbiter) !== undefined;
    this.mayMerge = !CHOOSING.test(descriptionOf(arbiter) ?? '');
  }

  /**
   * Returns the contact to keep: `incumbent`, `candidate`, or a new merge of both. Both must parse. If the
   * arbiter fails, the incumbent wins, or the candidate if there is no incumbent.
   */
  decide(incumbent: EncodedContact | undefined, candidate: EncodedContact): EncodedContact {
    if (this.#now() < this.#pausedUntil) return incumbent ?? candidate;
    if (incumbent !== undefined && equalBytes(incumbent.bytes, candidate.bytes)) return incumbent;
    const before = this.#onlyReads ? incumbent?.contact : incumbent?.draft();
    const arriving = this.#onlyReads ? candidate.contact : candidate.draft();
    let result: unknown;
    try {
      result = this.#arbiter(before, arriving);
    } catch (cause) {
      return this.#fault(new Refusal('ARBITER_THREW', quoteThrown(cause)), incumbent, candidate, cause);
    }
    if (this.#onlyReads) {
      if (result === arriving) return this.#succeeded(incumbent?.equals(candidate) ? incumbent : candidate);
      if (incumbent !== undefined && result === before) return this.#succeeded(incumbent);
    }
    // The arbiter may have changed the copy that it returns, so compare content and not identity.
    const merged = readResult(result, candidate);
    if (merged instanceof Refusal) return this.#fault(merged, incumbent, candidate);
    if (incumbent?.equals(merged)) return this.#succeeded(incumbent);
    if (candidate.equals(merged)) return this.#succeeded(candidate);
    this.#hasMerged ||= this.mayMerge && incumbent !== undefined;
    return this.#succeeded(merged);
  }

  /** Whether the arbiter prefers `stored`, unchanged, to `contact`. If so, `unregister(contact)` fails. */
  keeps(stored: EncodedContact, contact: EncodedContact): boolean {
    if (stored.equals(contact)) return false;
    return this.decide(stored, contact) === stored;
  }

  /** Whether the contact may be a merge, as far as the arbiter has said or shown. It must parse. */
  merges(contact: EncodedContact): boolean {
    return this.#hasMerged || this.isSet(contact);
  }

  /** Whether the arbiter says that the contact is a set, with or without leases. It must parse. */
  isSet(contact: EncodedContact): boolean {
    return this.isPart(contact) || (this.mayMerge && isSetOf(this.#arbiter, contact.contact));
  }

  /** Whether the contact is one host's part of a set. It must parse. */
  isPart(contact: EncodedContact): boolean {
    try {
      return this.#parts?.(contact.contact) === true;
    } catch (cause) {
      const detail = quoteThrown(cause);
      const candidate = contact.contact;
      this.#onFault({ code: 'ARBITER_THREW', detail, incumbent: undefined, candidate, cause });
      return false;
    }
  }

  #succeeded(current: EncodedContact): EncodedContact {
    this.#faultsInARow = 0;
    return current;
  }

  #fault(
    { code, detail }: Refusal,
    incumbent: EncodedContact | undefined,
    candidate: EncodedContact,
    cause?: unknown,
  ): EncodedContact {
    if (++this.#faultsInARow >= FAULTS_ALLOWED) {
      this.#faultsInARow = 0;
      this.#pausedUntil = this.#now() + PAUSE_MS;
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
      // An unhandled rejection would end the process.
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
