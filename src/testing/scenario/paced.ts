// Repeats an action, either in sequence or with starts spread evenly over a period.

import type { VirtualRuntime } from '../virtual-runtime.js';

interface Pace {
  readonly count: number;
  /** `undefined` means in sequence. */
  readonly overMs: number | undefined;
  readonly runtime: VirtualRuntime;
  /** Called after each run with the number of finished runs. */
  readonly onDone: (done: number) => void;
}

/** Resolves when all runs are done, and rejects with the first error. */
export async function paced(
  { count, overMs, runtime, onDone }: Pace,
  run: (i: number) => Promise<unknown>,
): Promise<void> {
  let done = 0;
  const one = async (i: number) => {
    await run(i);
    onDone(++done);
  };
  if (overMs === undefined) {
    for (let i = 0; i < count; i++) await one(i);
    return;
  }
  const startMs = runtime.now();
  const running = Array.from({ length: count }, async (_, i) => {
    await runtime.sleep(startMs + (i * overMs) / count - runtime.now());
    await one(i);
  });
  await Promise.all(running);
}
