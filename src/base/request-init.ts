// Reads and changes the options that a caller has given for `fetch`.

/** `fetch` also reads inherited options and getters, such as those of a `Request`. A copy alone lacks them. */
export function withOptions(init: RequestInit, changed: object): RequestInit {
  // `fetch` refuses it.
  if (Object(init) !== init) return init;
  return new Proxy(Object.assign({}, init, changed), {
    get: (copy, name) => Reflect.get(Object.hasOwn(copy, name) ? copy : init, name),
  });
}

/** The signal of a `Request`, or of options. */
export function signalOf(source: unknown): AbortSignal | undefined {
  return Object(source).signal ?? undefined;
}
