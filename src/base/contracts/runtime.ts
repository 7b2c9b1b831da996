// The only clock, timers and source of randomness. Injected, so that the same engine runs on the system's and on virtual time.

export interface Timer {
  /** Idempotent; does nothing once the timer has run. */
  cancel(): void;
}

export interface Runtime {
  /**
   * For durations and deadlines: milliseconds by a clock that never goes back and that nobody sets. The system's begins with the Unix
   * epoch as the machine knew it when the process started.
   */
  now(): number;
  /**
   * For times that other machines read: milliseconds since the Unix epoch by the machine's clock, which may be set forward or back
   * at any moment. Default: `now()`.
   */
  wallClock?(): number;
  /** Runs `run` once, not before `ms` milliseconds have passed. Keeps no process alive, unless `ms` is 0. */
  setTimer(ms: number, run: () => void): Timer;
  /** `count` bytes, unpredictable in production, repeatable in a simulation. */
  randomBytes(count: number): Uint8Array;
}
