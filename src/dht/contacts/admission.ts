// Calls the user's `arbiterAdmission` safely. It screens each remote contact before the arbiter sees it.

import { admissionFor } from '../../base/arbiter/rules.js';
import type { AdmissionContext, ArbiterAdmission, Verdict } from '../../base/contracts/arbiter.js';
import { type FaultCode, quoteThrown, Refusal, typeName } from '../../base/errors.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { ArbiterFault } from './arbitrate.js';

export interface Circumstances extends Omit<AdmissionContext, 'now' | 'known'> {
  readonly known: EncodedContact | undefined;
}

export class Admission {
  // The admission functions that are known to check signatures, because they have returned `isVouched`. At most one
  // per `byPrefix` rule.
  readonly #vouching = new Set<ArbiterAdmission | undefined>();
  readonly #admit: ArbiterAdmission;
  readonly #now: () => number;
  readonly #onFault: (fault: ArbiterFault) => void;

  constructor(admit: ArbiterAdmission, now: () => number, onFault: (fault: ArbiterFault) => void) {
    this.#admit = admit;
    this.#now = now;
    this.#onFault = onFault;
  }

  /** Whether an admission function applies to the id. With `byPrefix`, that depends on the id's prefix. */
  appliesTo(id: string): boolean {
    return admissionFor(this.#admit, id) !== undefined;
  }

  /**
   * Whether the id's contacts are signed by an owner, which we infer once its admission function has vouched
   * for any contact. Holders keep one copy of a signed id, instead of one per host.
   */
  isSigned(id: string): boolean {
    return this.#vouching.has(admissionFor(this.#admit, id));
  }

  /**
   * Asks the user's function whether to admit `candidate`, which must parse. If the function throws or returns no
   * valid verdict, the fault is reported and the candidate is refused.
   */
  ask(candidate: EncodedContact, { known, ...circumstances }: Circumstances): Verdict | Refusal {
    // The user's function gets clones of the contacts (`draft`), because it might modify its arguments.
    const context = { ...circumstances, now: this.#now(), known: known?.draft() };
    const fault = (code: FaultCode, detail: string, cause?: unknown): Refusal => {
      const incumbent = known?.contact;
      const thrown = cause !== undefined && { cause };
      this.#onFault({ code, detail, incumbent, candidate: candidate.contact, ...thrown });
      return new Refusal(code, detail);
    };
    let verdict: unknown;
    try {
      verdict = this.#admit(candidate.draft(), context);
      if (verdict instanceof Refusal) return verdict;
      const read = readVerdict(verdict);
      if (read?.isVouched) this.#vouching.add(admissionFor(this.#admit, context.about ?? candidate.id));
      if (read !== undefined) return read;
    } catch (cause) {
      return fault('ARBITER_THREW', quoteThrown(cause), cause);
    }
    // An async function is a fault. Catch its rejection anyway, because an unhandled one would end the process.
    if (verdict instanceof Promise) verdict.catch(() => {});
    return fault('ARBITER_BAD_RESULT', `expected a verdict or a Refusal, got ${typeName(verdict)}`);
  }
}

/** Copies the verdict, because the returned object may have getters or change later. */
function readVerdict(value: unknown): Verdict | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const { isVouched, isEquivocal = false, isEcho = false } = value as Partial<Verdict>;
  const isValid = [isVouched, isEquivocal, isEcho].every((answer) => typeof answer === 'boolean');
  return isValid ? { isVouched: isVouched as boolean, isEquivocal, isEcho } : undefined;
}
