// Serializes the calls for each id, so that no call changes an entity between another's read and write.

import type { ContactId } from '../../index.js';

export class Queues {
  // The last call of each id. Bounded by the calls under way.
  readonly #last = new Map<ContactId, Promise<unknown>>();

  /** Runs `call` after the earlier calls for this id, or synchronously if there are none. */
  run<Result>(id: ContactId, call: () => Promise<Result>): Promise<Result> {
    const before = this.#last.get(id);
    const result = before === undefined ? call() : before.then(call, call);
    this.#last.set(id, result);
    const end = () => {
      if (this.#last.get(id) === result) this.#last.delete(id);
    };
    result.then(end, end);
    return result;
  }
}
