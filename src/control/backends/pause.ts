import { clearTimeout, setTimeout } from 'node:timers';
import type { Runtime } from '../../base/contracts/runtime.js';
import { sleep } from '../../base/runtime/sleep.js';

/**
 * A pause between two attempts of a call. The timers of a runtime keep no process alive, so a script that awaits
 * only this call would end without a word.
 */
export async function pause(runtime: Runtime, ms: number): Promise<void> {
  const hold = setTimeout(() => {}, ms + 1_000);
  await sleep(runtime, ms);
  clearTimeout(hold);
}
