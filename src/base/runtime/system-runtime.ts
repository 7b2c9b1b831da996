// The platform's clock, timers and randomness. No other file of the engine uses them directly.

import type { Runtime, Timer } from '../contracts/runtime.js';

/** Random bytes are fetched in bulk: a system call per nonce costs more than a HELLO (bench: `join`). */
const POOL_BYTES = 4_096;
/** Shared by all runtimes of the process. */
const pool = new Uint8Array(POOL_BYTES);
let used = POOL_BYTES;

/** The longest delay of `setTimeout`. With a longer one, the timer would fire at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export class SystemRuntime implements Runtime {
  readonly #origin = performance.timeOrigin;
  /** The offset from `now()` to the wall clock. */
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
    // A timer without a delay continues work in progress, so it must keep the process alive.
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
    // Erase the used bytes: they may become a key.
    pool.fill(0, used, used + count);
    used += count;
    return bytes;
  }
}
