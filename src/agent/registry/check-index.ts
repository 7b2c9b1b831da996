// Finds records by the ids of their checks.

import type { ContactId } from '../../index.js';
import type { CheckState } from './check-state.js';

type Checks = readonly CheckState[] | undefined;

export class CheckIndex {
  // Bounded by the checks of the records.
  readonly #holders = new Map<string, Set<ContactId>>();

  get(checkId: string): Iterable<ContactId> {
    return this.#holders.get(checkId) ?? [];
  }

  update(id: ContactId, before: Checks = [], after: Checks = []): void {
    for (const { check } of before) {
      if (check.id === undefined || after.some((state) => state.check.id === check.id)) continue;
      const holders = this.#holders.get(check.id);
      if (holders?.delete(id) && holders.size === 0) this.#holders.delete(check.id);
    }
    for (const { check } of after)
      if (check.id !== undefined)
        this.#holders.set(check.id, (this.#holders.get(check.id) ?? new Set()).add(id));
  }
}
