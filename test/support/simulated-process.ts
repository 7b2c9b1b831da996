// A process with a wall clock of its own. The network does not know it, so a pause holds back only its timers.

import { PausableProcess } from '../../src/testing/process.js';
import type { VirtualRuntime } from '../../src/testing/virtual-runtime.js';

export class SimulatedProcess extends PausableProcess {
  readonly #clockMs: () => number;

  /** `clockMs`: how far the wall clock of the process's machine is ahead. */
  constructor(runtime: VirtualRuntime, clockMs = () => 0) {
    super(runtime);
    this.#clockMs = clockMs;
  }

  override wallClock(): number {
    return super.wallClock() + this.#clockMs();
  }
}
