// Counts errors that lose data or make nodes disagree, so that each cause is reported only once.

import type { DisgoverError, ErrorCode } from '../base/errors.js';
import { limits } from '../base/limits.js';
import { LazyMap } from '../base/runtime/lazy-map.js';

export interface Warning {
  readonly code: ErrorCode;
  /** Begins with the code, without `ERR_`. */
  readonly message: string;
  /** How often it has happened. */
  readonly count: number;
}

export class Warnings {
  // At most limits.warningsOfACode entries per code. Further causes appear only in events and metrics.
  readonly #byMessage = new LazyMap<string, Warning>();

  get all(): readonly Warning[] {
    return [...this.#byMessage.values()];
  }

  /**
   * Counts the error. Returns true if it should be reported: its message is new, and there is still room for
   * another message with its code.
   */
  add({ code, message }: DisgoverError): boolean {
    const count = this.#byMessage.get(message)?.count ?? 0;
    const isNewCause = count === 0;
    if (isNewCause && !this.#hasRoomFor(code)) return false;
    this.#byMessage.set(message, { code, message, count: count + 1 });
    return isNewCause;
  }

  #hasRoomFor(code: ErrorCode): boolean {
    return this.all.filter((warning) => warning.code === code).length < limits.warningsOfACode;
  }
}
