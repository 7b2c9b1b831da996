// The registrations of this host that have ended, by the numbers of these changes: for readers that have read up to a number, and want to know what
// has changed since.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';

export class EndedRegistrations {
  // In the order of their numbers.
  readonly #numbers = new LatestMap<ContactId, number>(limits.endedRemembered);
  /** Some of what has ended up to here is not known any more. */
  #forgottenUpTo: number;

  /** `firstNumber`: what has ended before is not known. */
  constructor(firstNumber: number) {
    this.#forgottenUpTo = firstNumber;
  }

  get size(): number {
    return this.#numbers.size;
  }

  add(id: ContactId, number: number): void {
    this.#forgottenUpTo = this.#numbers.set(id, number) ?? this.#forgottenUpTo;
  }

  /** The id is registered again. */
  delete(id: ContactId): void {
    this.#numbers.delete(id);
  }

  /** What has ended after a number, in order. Undefined where not all of that is known any more. From 0 on, nothing has to be known. */
  after(number: number): readonly { readonly id: ContactId; readonly number: number }[] | undefined {
    if (number > 0 && number < this.#forgottenUpTo) return undefined;
    return Array.from(this.#numbers, ([id, at]) => ({ id, number: at })).filter((end) => end.number > number);
  }
}
