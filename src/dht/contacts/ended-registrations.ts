// The change numbers of ended registrations, for readers that ask for all changes after a number.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';

export class EndedRegistrations {
  // In ascending order of numbers.
  readonly #numbers = new LatestMap<ContactId, number>(limits.endedRemembered);
  /** Entries up to this number may have been evicted. */
  #forgottenUpTo: number;

  /** Registrations that ended before `firstNumber` are unknown. */
  constructor(firstNumber: number) {
    this.#forgottenUpTo = firstNumber;
  }

  get size(): number {
    return this.#numbers.size;
  }

  has(id: ContactId): boolean {
    return this.#numbers.has(id);
  }

  add(id: ContactId, number: number): void {
    this.#forgottenUpTo = this.#numbers.set(id, number) ?? this.#forgottenUpTo;
  }

  delete(id: ContactId): void {
    this.#numbers.delete(id);
  }

  /** The entries after `number`, in order. `undefined` if some were evicted and `number` is not 0. */
  after(number: number): readonly { readonly id: ContactId; readonly number: number }[] | undefined {
    if (number > 0 && number < this.#forgottenUpTo) return undefined;
    return Array.from(this.#numbers, ([id, at]) => ({ id, number: at })).filter((end) => end.number > number);
  }
}
