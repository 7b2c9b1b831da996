// disgover as a registry. A reader has no watch: it calls `find` again and again, with the default options.

import type { Disgover } from '../../test/support/built/disgover.ts';
import type { OnValue, Registry } from './registry.ts';

const USUAL_GAP_MS = 100;
const CLOSE_GAP_MS = 1;

export class FoundRegistry implements Registry {
  /** The names that `read` finds. */
  readonly names = new Set<string>();
  /** The name that is found every millisecond, because its change is being timed. */
  timed: string | undefined;
  readonly #node: Disgover;
  // The names with a find that has not ended.
  readonly #finding = new Set<string>();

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
    setInterval(() => this.timed && this.#find(this.timed, onValue), CLOSE_GAP_MS);
    setInterval(() => {
      for (const name of this.names) void this.#find(name, onValue);
    }, USUAL_GAP_MS);
  }

  /** A find that rejects reports nothing, so only a miss counts as the end of a host. */
  async #find(name: string, onValue: OnValue): Promise<void> {
    if (this.#finding.has(name)) return;
    this.#finding.add(name);
    await this.#node.find({ name }).then(
      (contact) => onValue(name, contact?.data as string | undefined),
      () => {},
    );
    this.#finding.delete(name);
  }
}
