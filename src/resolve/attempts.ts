// The endpoints that one call tries, one after the other.

import { DisgoverError, quote, shown } from '../base/errors.js';
import type { Endpoint } from './endpoint.js';
import { markFailed, markWorking, type Slot } from './pool.js';
import type { Pools } from './pools.js';

const MAX_ATTEMPTS = 10;

export class Attempts {
  readonly #pools: Pools;
  readonly #name: string;
  readonly #key: string | undefined;
  readonly #isOptional: boolean;
  readonly #tried: Slot[] = [];
  #hasAskedAgain = false;

  /** `isOptional`: as in `Pools.get`. @throws DisgoverError `ERR_BAD_OPTION`. */
  constructor(pools: Pools, name: string, key: string | undefined, isOptional = false) {
    if (key !== undefined && typeof key !== 'string')
      throw new DisgoverError('BAD_OPTION', `key must be a text, got ${shown(key)}`);
    this.#pools = pools;
    this.#name = name;
    this.#key = key;
    this.#isOptional = isOptional;
  }

  /** An endpoint that this call has not tried. When none is left, it asks the source once for new ones. */
  async next(): Promise<Endpoint | undefined> {
    if (this.#tried.length === MAX_ATTEMPTS) return undefined;
    const pool = await this.#pools.get(this.#name, this.#hasAskedAgain, this.#isOptional);
    const slot = pool.choose(this.#pools.runtime.now(), this.#tried, this.#key);
    if (slot !== undefined) {
      this.#tried.push(slot);
      return slot.endpoint;
    }
    if (this.#hasAskedAgain || this.#tried.length === 0) return undefined;
    this.#hasAskedAgain = true;
    return this.next();
  }

  get hasKey(): boolean {
    return this.#key !== undefined;
  }

  /** The last endpoint has failed. Other calls try it last for a while. `keepsKeys`: as in `Slot`. */
  failed(keepsKeys = false): void {
    markFailed(this.#tried.at(-1) as Slot, this.#pools.runtime.now(), keepsKeys);
  }

  worked(): void {
    markWorking(this.#tried.at(-1) as Slot);
  }
}

export function noEndpoint(name: string, hint = ''): DisgoverError {
  const detail = `no healthy instance or entity with an address has the name ${quote(name)}${hint}`;
  return new DisgoverError('NO_ENDPOINT', detail);
}

/** The time limit of a caller ends its call. Later calls avoid the endpoint that hung. */
export const isTimeout = (reason: unknown): boolean => Object(reason).name === 'TimeoutError';
