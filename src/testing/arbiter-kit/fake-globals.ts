// Replaces `Date` and `Math.random` while an arbiter runs, to expose their use and to make runs repeatable.

export interface FakeGlobals {
  /** The value of `Date.now()`. */
  readonly now: number;
  readonly random: () => number;
}

/** `run` must be synchronous: `Date` and `Math.random` are restored when it returns. */
export function within<Result>({ now, random }: FakeGlobals, run: () => Result): Result {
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
