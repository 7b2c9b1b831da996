// The platform's clock, timers and randomness. The only file of the engine that names them.

import type { Runtime, Timer } from '../contracts/runtime.js';

/** Drawn at once: a call to the system for each nonce costs more than the rest of a HELLO (bench: `join`). */
const POOL_BYTES = 4_096;
/** Random bytes for all runtimes of the process, and how many of them are used. */
const pool = new Uint8Array(POOL_BYTES);
let used = POOL_BYTES;

/** Longest time that the platform's timers take; beyond it they fire at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export class SystemRuntime implements Runtime {
  readonly #origin = performance.timeOrigin;
  /** From `now()` to the machine's clock. */
  #correction = 0;

  now(): number {
    return this.#origin + performance.now();
  }

  /** `Date.now()` with a fraction, so that two events of one millisecond keep their order. */
  wallClock(): number {
    const now = this.now();
    const date = Date.now();
    const isCorrect = Math.floor(now + this.#correction) === date;
    if (!isCorrect) this.#correction = date - now;
    return now + this.#correction;
  }

  setTimer(ms: number, run: () => void): Timer {
    const handle: unknown = setTimeout(run, Math.min(Math.max(ms, 0), MAX_TIMER_MS));
    // Without a delay it is work that lets others have a turn first: the process does not end before that.
    if (ms > 0 && typeof handle === 'object') (handle as { unref?(): void }).unref?.();
    return { cancel: () => clearTimeout(handle as number) };
  }

  randomBytes(count: number): Uint8Array {
    if (count > POOL_BYTES / 4) return crypto.getRandomValues(new Uint8Array(count));
    if (used + count > POOL_BYTES) {
      crypto.getRandomValues(pool);
      used = 0;
    }
    const bytes = pool.slice(used, used + count);
    // What is handed out once is nobody else's, and is not found here later.
    pool.fill(0, used, used + count);
    used += count;
    return bytes;
  }
}
