// Makes a busy link yield to the others. The kernel delivers up to 2 MiB of one socket at once, and that many
// requests keep a node busy for a second.
import { setImmediate } from 'node:timers';
import { limits } from '../../src/plugin.js';

export class Turn {
  readonly #readOn: () => void;
  #frames = 0;
  #bytes = 0;
  #isOver = false;

  /** `readOn` is called after the other links have had their turn. */
  constructor(readOn: () => void) {
    this.#readOn = readOn;
  }

  /** Whether the link must stop reading for now. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Counts a delivered frame. */
  count({ length }: Uint8Array): void {
    this.#frames++;
    this.#bytes += length;
    if (this.#isOver || (this.#frames < limits.linkTurnFrames && this.#bytes < limits.linkTurnBytes)) return;
    this.#isOver = true;
    setImmediate(() => {
      this.#frames = 0;
      this.#bytes = 0;
      this.#isOver = false;
      this.#readOn();
    });
  }
}
