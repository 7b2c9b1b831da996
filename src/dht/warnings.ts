// Faults by which an application loses data, or its nodes disagree. Each cause is told once, whether or not anybody listens for events.

import type { DisgoverError, ErrorCode } from '../base/errors.js';
import { limits } from '../base/limits.js';
import { LazyMap } from '../base/runtime/lazy-map.js';

export interface Warning {
  readonly code: ErrorCode;
  /** With the code, without `ERR_`, before it. */
  readonly message: string;
  /** How often it has happened. */
  readonly count: number;
}

export class Warnings {
  // By message. Bounded by limits.warningsOfACode: causes beyond it are told by events and counters alone.
  readonly #byMessage = new LazyMap<string, Warning>();

  get all(): readonly Warning[] {
    return [...this.#byMessage.values()];
  }

  /** Counts the fault, and says whether its cause is new and is to be told. */
  add({ code, message }: DisgoverError): boolean {
    const count = this.#byMessage.get(message)?.count ?? 0;
    if (count === 0 && this.#countOf(code) >= limits.warningsOfACode) return false;
    this.#byMessage.set(message, { code, message, count: count + 1 });
    return count === 0;
  }

  #countOf(code: ErrorCode): number {
    return this.all.filter((warning) => warning.code === code).length;
  }
}
