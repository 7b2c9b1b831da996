// An application's callback may be async even if the engine does not await it.

/**
 * If `result` is a promise, passes its rejection to `onError` and returns true. An unhandled rejection would
 * end the process. This function throws if `result` has a `then` getter that throws.
 */
export function catchRejection(result: unknown, onError: (cause: unknown) => void = () => {}): boolean {
  const isPromise = typeof (result as PromiseLike<unknown> | null | undefined)?.then === 'function';
  if (isPromise) Promise.resolve(result).catch(onError);
  return isPromise;
}
