// Functions of the application may be async even where nothing waits for their result.

/**
 * Hands the rejection to `onFault` where such a function has returned a promise: unhandled, it would end the process. Returns whether it has.
 * Throws what a getter `then` of the result throws.
 */
export function catchRejection(result: unknown, onFault: (cause: unknown) => void = () => {}): boolean {
  const isPromise = typeof (result as PromiseLike<unknown> | null | undefined)?.then === 'function';
  if (isPromise) Promise.resolve(result).catch(onFault);
  return isPromise;
}
