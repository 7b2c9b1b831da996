// Runs the calls of each key one after another.

export class Queues<Key> {
  // The last call of each key. Bounded by the calls under way.
  readonly #last = new Map<Key, Promise<unknown>>();

  /** Runs `call` after the earlier calls of this key, or synchronously if there are none. */
  run<Result>(key: Key, call: () => Promise<Result>): Promise<Result> {
    const before = this.#last.get(key);
    const result = before === undefined ? call() : before.then(call, call);
    this.#last.set(key, result);
    const end = () => {
      if (this.#last.get(key) === result) this.#last.delete(key);
    };
    result.then(end, end);
    return result;
  }
}
