// The guard round the user's arbiter. Even a faulty arbiter yields a valid contact, and cannot change the contacts that the engine keeps.

import { descriptionOf } from '../../base/arbiter/described.js';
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

/** After so many faults in a row the arbiter is not asked for a while: the incumbent stands. */
const FAULTS_ALLOWED = 100;
const PAUSE_MS = 60_000;

export class Arbitration {
  readonly #arbiter: ArbiterFunction;
  readonly #now: () => number;
  readonly #onFault: (fault: ArbiterFault) => void;
  /** Whether the arbiter is known to leave contacts as they are: then it needs no copies (bench: `micro arbiters`). */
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
  }

  /**
   * Returns the contact to keep: `incumbent` itself, `candidate` itself, or a new contact that merges both. Both must parse. A fault of the
   * arbiter keeps the incumbent, or the candidate where there is none.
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
      if (result === arriving) return this.#sound(incumbent?.equals(candidate) ? incumbent : candidate);
      if (incumbent !== undefined && result === before) return this.#sound(incumbent);
    }
    // A copy that the arbiter returns may have changed: what it says decides, not which of the two it is.
    const merged = readResult(result, candidate);
    if (merged instanceof Refusal) return this.#fault(merged, incumbent, candidate);
    if (incumbent?.equals(merged)) return this.#sound(incumbent);
    return this.#sound(candidate.equals(merged) ? candidate : merged);
  }

  /** Whether the arbiter keeps `stored`, unchanged, against `contact`: then `unregister` fails. */
  keeps(stored: EncodedContact, contact: EncodedContact): boolean {
    if (stored.equals(contact)) return false;
    return this.decide(stored, contact) === stored;
  }

  /** Whether the contact is one host's part of what several share. It must parse. */
  isPart(contact: EncodedContact): boolean {
    try {
      return this.#parts?.(contact.contact) === true;
    } catch (cause) {
      this.#onFault({
        code: 'ARBITER_THREW',
        detail: quoteThrown(cause),
        incumbent: undefined,
        candidate: contact.contact,
        cause,
      });
      return false;
    }
  }

  /**
   * Whether `other` stands because `own` is a part of it, as of a set that several hosts share, and not in its place. Where the lists of
   * `other` are emptied, an arbiter that merges brings back what `own` has in them.
   */
  isMerged(own: EncodedContact, other: EncodedContact): boolean {
    const { data, ...rest } = other.draft();
    if (typeof data !== 'object' || data === null) return false;
    try {
      const probe = EncodedContact.from({ ...rest, data: withoutLists(data) });
      const result = readResult(this.#arbiter(own.draft(), probe.draft()), probe);
      return result instanceof EncodedContact && !result.equals(probe) && !result.equals(own);
    } catch {
      return false; // the contact is none that the arbiter has to understand
    }
  }

  /**
   * Whether the contact is a merge of what several hosts have registered, as a set is: the arbiter puts its lists together again where they are
   * cut in two. It must parse.
   */
  isOfSeveral(contact: EncodedContact): boolean {
    const { data, ...rest } = contact.draft();
    if (typeof data !== 'object' || data === null) return false;
    try {
      const [first, second] = [0, 1].map((part) =>
        EncodedContact.from({ ...rest, data: halfOf(data, part) }),
      );
      if (first === undefined || second === undefined || first.equals(second)) return false;
      const result = readResult(this.#arbiter(first.draft(), second.draft()), first);
      return result instanceof EncodedContact && !result.equals(first) && !result.equals(second);
    } catch {
      return false; // the contact is none that the arbiter has to understand
    }
  }

  #sound(current: EncodedContact): EncodedContact {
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
    this.#onFault({
      code,
      detail,
      incumbent: incumbent?.contact,
      candidate: candidate.contact,
      ...(cause !== undefined && { cause }),
    });
    return incumbent ?? candidate;
  }
}

function withoutLists(data: object): unknown {
  if (Array.isArray(data)) return [];
  const entries = Object.entries(data).map(([name, value]) => {
    if (typeof value !== 'object' || value === null) return [name, value];
    return [name, Array.isArray(value) ? [] : {}];
  });
  return Object.fromEntries(entries);
}

/** Every second item of each list, from the first (`part` 0) or the second on. */
function halfOf(data: object, part: number): unknown {
  const half = (list: readonly unknown[]) => list.filter((_, i) => i % 2 === part);
  if (Array.isArray(data)) return half(data);
  return Object.fromEntries(
    Object.entries(data).map(([name, value]) => {
      if (Array.isArray(value)) return [name, half(value)];
      if (typeof value !== 'object' || value === null) return [name, value];
      return [name, Object.fromEntries(half(Object.entries(value)) as [string, unknown][])];
    }),
  );
}

/** Reading it may run code of the arbiter: a getter, the trap of a Proxy. */
function readResult(result: unknown, candidate: EncodedContact): EncodedContact | Refusal {
  try {
    return encodeResult(result, candidate);
  } catch (cause) {
    return new Refusal('ARBITER_BAD_RESULT', `what it returned cannot be read: ${quoteThrown(cause)}`);
  }
}

function encodeResult(result: unknown, candidate: EncodedContact): EncodedContact | Refusal {
  if (typeof (result as { then?: unknown } | null | undefined)?.then === 'function') {
    // Its outcome is of no use, its rejection must not end the process.
    (result as Promise<unknown>).then(undefined, () => {});
    return new Refusal('ARBITER_BAD_RESULT', 'got a promise: an arbiter decides at once');
  }
  if (typeof result !== 'object' || result === null) {
    return new Refusal('ARBITER_BAD_RESULT', `expected a contact, got ${typeName(result)}`);
  }
  const encoded = EncodedContact.encode(result);
  if (encoded instanceof Refusal)
    return new Refusal('ARBITER_BAD_RESULT', `${encoded.code}: ${encoded.detail}`);
  if (encoded.id !== candidate.id) return new Refusal('ARBITER_BAD_RESULT', 'id changed');
  return encoded;
}
