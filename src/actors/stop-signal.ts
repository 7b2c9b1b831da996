// The signal `stopping` of one actor. It is created on demand, since most actors never ask for it.

import { setMaxListeners } from 'node:events';

export class StopSignal {
  #controller: AbortController | undefined;
  #isAborted = false;

  get isUsed(): boolean {
    return this.#controller !== undefined;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      // Each socket and each poll of the actor may listen.
      setMaxListeners(0, this.#controller.signal);
      if (this.#isAborted) this.#controller.abort();
    }
    return this.#controller.signal;
  }

  abort(): void {
    this.#isAborted = true;
    this.#controller?.abort();
  }
}
