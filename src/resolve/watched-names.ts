// Keeps a watch at a plain node for each name in use, so that its finds follow a change at once.

import type { Runtime } from '../base/contracts/runtime.js';
import { onAbort } from '../base/runtime/abort.js';
import type { Cluster } from '../cluster/index.js';

/** A watch ends once its name has not been used for a whole period. */
const PERIOD_MS = 60_000;
/** Further names are found without a watch. */
const MAX_WATCHED = 1_000;

export class WatchedNames {
  readonly #node: Cluster['node'];
  readonly #closed: AbortSignal;
  readonly #runtime: Runtime;
  // Whether each watched name was used in its current period. Bounded by MAX_WATCHED.
  readonly #isUsed = new Map<string, boolean>();

  constructor(node: Cluster['node'], closed: AbortSignal, runtime: Runtime) {
    this.#node = node;
    this.#closed = closed;
    this.#runtime = runtime;
  }

  use(name: string): void {
    if (this.#isUsed.has(name)) this.#isUsed.set(name, true);
    else if (this.#isUsed.size < MAX_WATCHED) void this.#watch(name);
  }

  async #watch(name: string): Promise<void> {
    const stop = new AbortController();
    const forget = onAbort(this.#closed, () => stop.abort());
    const startPeriod = () => {
      this.#isUsed.set(name, false);
      return this.#runtime.setTimer(PERIOD_MS, () => {
        if (this.#isUsed.get(name)) timer = startPeriod();
        else stop.abort();
      });
    };
    let timer = startPeriod();
    try {
      for await (const _ of this.#node.watch({ name }, { signal: stop.signal }));
    } catch {
      // The node is closed, or has too many watches. Finds work without one.
    }
    timer.cancel();
    forget();
    this.#isUsed.delete(name);
  }
}
