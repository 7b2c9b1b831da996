// Stands in for the system's clock and chance while an arbiter runs, so that a decision that depends on either shows, and a run
// can be repeated.

export interface Ambience {
  /** Milliseconds since the Unix epoch, as `Date` tells them. */
  readonly now: number;
  /** As `Math.random`. */
  readonly random: () => number;
}

/** `run` must be synchronous: the system's own clock and chance are back when it ends. */
export function within<Result>({ now, random }: Ambience, run: () => Result): Result {
  const SystemDate = globalThis.Date;
  const systemRandom = Math.random;
  const StoppedDate: DateConstructor = new Proxy(SystemDate, {
    construct: (target, given, newTarget) =>
      Reflect.construct(
        target,
        given.length === 0 ? [now] : given,
        newTarget === StoppedDate ? target : newTarget,
      ),
    apply: () => new SystemDate(now).toString(),
    get: (target, name) => (name === 'now' ? () => now : Reflect.get(target, name)),
  });
  globalThis.Date = StoppedDate;
  Math.random = random;
  try {
    return run();
  } finally {
    globalThis.Date = SystemDate;
    Math.random = systemRandom;
  }
}
