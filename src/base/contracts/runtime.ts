// The engine's only source of time and randomness. It is injected, so the engine also runs in virtual time.

export interface Timer {
  /** Idempotent. Does nothing once the timer has fired. */
  cancel(): void;
}

export interface Runtime {
  /** Monotonic milliseconds for durations and deadlines. In production they start at the Unix time. */
  now(): number;
  /** Unix time in milliseconds, for other machines to read. It may jump either way. Default: `now()`. */
  wallClock?(): number;
  /** Calls `run` once, after at least `ms` milliseconds. Keeps the process alive only if `ms` is 0. */
  setTimer(ms: number, run: () => void): Timer;
  /** Random bytes: cryptographically secure in production, repeatable in a simulation. */
  randomBytes(count: number): Uint8Array;
}
