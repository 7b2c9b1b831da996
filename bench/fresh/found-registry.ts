// disgover as a registry. A reader has no watch: it calls `find` again and again, with the default options.

import type { Disgover } from '../../test/support/built/disgover.ts';
import type { OnValue, Registry } from './registry.ts';

const USUAL_GAP_MS = 100;

/** A name that is found more often, because its change is being timed. */
export interface Timed {
  readonly name: string;
  readonly gapMs: number;
}

export class FoundRegistry implements Registry {
  /** The names that `read` finds. */
  readonly names = new Set<string>();
  readonly #node: Disgover;
  // The names with a find that has not ended.
  readonly #finding = new Set<string>();
  #onValue: OnValue = () => {};
  #timer: NodeJS.Timeout | undefined;

  constructor(node: Disgover) {
    this.#node = node;
  }

  set(name: string, data: string): Promise<unknown> {
    return this.#node.register({ name, data });
  }

  delete(name: string): Promise<unknown> {
    return this.#node.unregister({ name });
  }

  async read(onValue: OnValue): Promise<void> {
    this.#onValue = onValue;
    setInterval(() => {
      for (const name of this.names) void this.#find(name);
    }, USUAL_GAP_MS);
  }

  time(timed: Timed | undefined): void {
    clearInterval(this.#timer);
    this.#timer = timed && setInterval(() => this.#find(timed.name), timed.gapMs);
  }

  /** A find that rejects reports nothing, so only a miss counts as the end of a host. */
  async #find(name: string): Promise<void> {
    if (this.#finding.has(name)) return;
    this.#finding.add(name);
    await this.#node.find({ name }).then(
      (contact) => this.#onValue(name, contact?.data as string | undefined),
      () => {},
    );
    this.#finding.delete(name);
  }
}
