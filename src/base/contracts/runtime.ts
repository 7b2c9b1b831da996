// The engine's only source of time and randomness. It is injected, so the engine also runs in virtual time.

export interface Timer {
  /** Idempotent. Does nothing once the timer has fired. */
  cancel(): void;
}

export interface Runtime {
  /**
   * A monotonic clock in milliseconds, for durations and deadlines. The system runtime starts it at the Unix
   * time of the process start.
   */
  now(): number;
  /**
   * Milliseconds since the Unix epoch, for times that other machines read. It may jump forward or back.
   * Default: `now()`.
   */
  wallClock?(): number;
  /** Calls `run` once, after at least `ms` milliseconds. Keeps the process alive only if `ms` is 0. */
  setTimer(ms: number, run: () => void): Timer;
  /** Random bytes: cryptographically secure in production, repeatable in a simulation. */
  randomBytes(count: number): Uint8Array;
}
