// Suppresses the updates of a source that repeat its previous one.

import type { Seed, SeedUpdate } from '../base/contracts/bootstrap-source.js';
import type { DisgoverError } from '../base/errors.js';
import { limits } from '../base/limits.js';

export class SeedChanges {
  #last: string | undefined;

  /** Returns `undefined` if at most the order changed. `ifEmpty` is the hint for an empty list. */
  of(
    seeds: readonly Seed[],
    faults: readonly DisgoverError[] = [],
    ifEmpty?: string,
  ): SeedUpdate | undefined {
    const first = seeds.slice(0, limits.seedsPerSource);
    const hint = first.length === 0 && faults.length === 0 ? ifEmpty : undefined;
    const text = [...first.map((seed) => JSON.stringify(seed)), ...faults.map(({ message }) => message), hint]
      .sort()
      .join();
    if (text === this.#last) return undefined;
    this.#last = text;
    return { seeds: first, ...(faults.length > 0 && { faults }), ...(hint !== undefined && { hint }) };
  }
}
