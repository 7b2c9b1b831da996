// `checkArbiter`: an arbiter against the laws that let nodes agree.

import type { ArbiterFunction, SharedArbiter } from '../../base/contracts/arbiter.js';
import type { ContactInput } from '../../base/contracts/contact.js';
import { DisgoverError } from '../../base/errors.js';
import { SystemRuntime } from '../../base/runtime/system-runtime.js';
import { checkBoolean, checkFields, checkInteger } from '../check.js';
import { SeededRandom } from '../seeded-random.js';
import { type ArbiterReport, reportOf } from './report.js';
import { search } from './search.js';
import { Subject } from './subject.js';

export interface ArbiterCheckOptions {
  /**
   * Contacts as your application registers them: the ones that are tried resemble them. Give several where fields may be missing, or
   * where only certain texts mean something. Default: guessed from the fields that the arbiter reads.
   */
  readonly samples?: readonly ContactInput[];
  /** Of all chance: the same seed tries the same contacts. An integer from 0, default 1. */
  readonly seed?: number;
  /** How many sets of three contacts are tried. Default 200. */
  readonly runs?: number;
  /** No further set is tried after so many milliseconds. Default 10,000. */
  readonly timeMs?: number;
  /** Notes count as broken laws. Default false. */
  readonly strict?: boolean;
}

const OPTIONS = ['samples', 'seed', 'runs', 'timeMs', 'strict'];
const MAX_MS = 3_600_000;

/**
 * Tries an arbiter on contacts, and reports which laws it breaks, each with the smallest contacts that were found to break it.
 * `arbiter`: the function, or what a module returns, `vectorClock()`: then contacts are filled in by its `arbiterDefaults`.
 *
 * The laws: it returns a contact of the same id for any two contacts (*total*, *closed*), the same one every time (*repeatable*);
 * contacts that arrive again, in another order, or merged elsewhere first make no difference (*idempotent*, *commutative*,
 * *associative*); and what was replaced does not come back (*monotone*, *newer*). `arbiterParts` is true of merged parts, too (*parts*). The clock and `Math.random` are stood in for
 * while the arbiter runs.
 *
 * @throws DisgoverError `ERR_BAD_OPTION` for what is no arbiter, and for samples that could not be registered.
 */
export function checkArbiter(
  arbiter: ArbiterFunction | Partial<SharedArbiter>,
  options: ArbiterCheckOptions = {},
): ArbiterReport {
  checkFields('checkArbiter', options, OPTIONS);
  const { samples, seed = 1, runs = 200, timeMs = 10_000, strict = false } = options;
  checkInteger('seed', seed, 0, Number.MAX_SAFE_INTEGER);
  checkInteger('runs', runs, 1, 1_000_000);
  checkInteger('timeMs', timeMs, 1, MAX_MS);
  checkBoolean('strict', strict);
  const runtime = new SystemRuntime();
  const endsAt = runtime.now() + timeMs;
  const found = search(
    new Subject(arbiter, samples),
    new SeededRandom(seed),
    runs,
    () => runtime.now() >= endsAt,
  );
  return reportOf(found, seed, strict);
}

/**
 * The same as an assertion, for any test runner. Returns the report, which may hold notes.
 * @throws DisgoverError `ERR_ARBITER_UNLAWFUL`, whose message is the text of the report.
 */
export function assertArbiter(
  arbiter: ArbiterFunction | Partial<SharedArbiter>,
  options: ArbiterCheckOptions = {},
): ArbiterReport {
  const report = checkArbiter(arbiter, options);
  if (!report.ok) throw new DisgoverError('ARBITER_UNLAWFUL', report.text);
  return report;
}
