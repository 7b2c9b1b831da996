// Reads and changes the options that a caller has given for `fetch`.

/** `fetch` also reads inherited options and getters, such as those of a `Request`. A copy alone lacks them. */
export function withOptions(init: RequestInit, changed: object): RequestInit {
  // `fetch` refuses it.
  if (Object(init) !== init) return init;
  return new Proxy(Object.assign({}, init, changed), {
    get: (copy, name) => Reflect.get(Object.hasOwn(copy, name) ? copy : init, name),
  });
}

const requests = new WeakMap<AbortSignal, object>();

/**
 * The signal of a `Request`, or of options. On Node.js 20, the signal of a `Request` stops following the caller's signal once
 * the `Request` is garbage collected. So the result keeps its `Request` alive.
 */
export function signalOf(source: unknown): AbortSignal | undefined {
  const holder = Object(source);
  const { signal } = holder;
  // Plain options are not kept, since their signal may live much longer than their body is needed.
  if (signal instanceof AbortSignal && !Object.hasOwn(holder, 'signal')) requests.set(signal, holder);
  return signal ?? undefined;
}
