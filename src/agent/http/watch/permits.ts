// A counting semaphore for the requests that wait for changes: in total, and per token.

import { DisgoverError } from '../../../base/errors.js';
import { anonymous, type Caller } from '../guards/tokens.js';
import type { HttpLimits } from '../options.js';

export class Permits {
  readonly #limits: () => Pick<HttpLimits, 'watchers' | 'watchersPerToken'>;
  // By caller. Bounded by the configured tokens.
  readonly #counts = new Map<string, number>();
  #taken = 0;

  constructor(limits: () => Pick<HttpLimits, 'watchers' | 'watchersPerToken'>) {
    this.#limits = limits;
  }

  get taken(): number {
    return this.#taken;
  }

  /**
   * Returns the function that releases the permit. Without tokens, the limit per token does not apply.
   * @throws DisgoverError `ERR_TOO_MANY_WATCHERS`.
   */
  acquire(caller: Caller): () => void {
    const { key } = caller;
    const { watchers, watchersPerToken } = this.#limits();
    const count = this.#counts.get(key) ?? 0;
    if (this.#taken >= watchers)
      throw new DisgoverError('TOO_MANY_WATCHERS', `the limit of ${watchers} watchers is reached`);
    if (caller !== anonymous && count >= watchersPerToken)
      throw new DisgoverError('TOO_MANY_WATCHERS', `this token has ${watchersPerToken} watchers already`);
    this.#taken++;
    this.#counts.set(key, count + 1);
    let isTaken = true;
    return () => {
      if (!isTaken) return;
      isTaken = false;
      this.#taken--;
      const left = (this.#counts.get(key) ?? 1) - 1;
      if (left === 0) this.#counts.delete(key);
      else this.#counts.set(key, left);
    };
  }
}
