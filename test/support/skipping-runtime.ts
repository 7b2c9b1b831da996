import type { Timer } from '../../src/base/contracts/runtime.js';
import { SystemRuntime } from '../../src/base/runtime/system-runtime.js';

/** Real time, in which a test can skip minutes. Sockets are read between the steps of a skip. */
export class SkippingRuntime extends SystemRuntime {
  readonly #timers = new Set<{ readonly dueAt: number; readonly ring: () => void; real: Timer }>();
  #skippedMs = 0;

  override now(): number {
    return super.now() + this.#skippedMs;
  }

  override wallClock(): number {
    return super.wallClock() + this.#skippedMs;
  }

  override setTimer(ms: number, run: () => void): Timer {
    const cancel = () => {
      timer.real.cancel();
      this.#timers.delete(timer);
    };
    const ring = () => {
      cancel();
      run();
    };
    const timer = { dueAt: this.now() + ms, ring, real: super.setTimer(ms, ring) };
    this.#timers.add(timer);
    return { cancel };
  }

  async skip(ms: number): Promise<void> {
    for (const end = this.#skippedMs + ms; this.#skippedMs < end; this.#skippedMs += 10) {
      for (const timer of [...this.#timers])
        if (timer.dueAt <= this.now() && this.#timers.has(timer)) timer.ring();
      await new Promise(setImmediate);
    }
    for (const timer of this.#timers) {
      timer.real.cancel();
      timer.real = super.setTimer(Math.max(0, timer.dueAt - this.now()), timer.ring);
    }
  }
}
