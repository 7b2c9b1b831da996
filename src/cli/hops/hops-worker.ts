// The worker thread of `in-thread.ts`: measures one cell.

import { parentPort, workerData } from 'node:worker_threads';
import { arbiterNamed } from '../../agent/config/arbiter-choice.js';
import type { ArbiterModule } from '../../agent/config/arbiter-file.js';
import { DisgoverError, detailOf, type FaultCode, quoteThrown } from '../../base/errors.js';
import type { HopsSetting } from '../../testing/hops/cells.js';
import { type HopsResult, measureCell } from '../../testing/hops/measure-hops.js';
import type { HopsCell } from '../../testing/hops/parameters.js';

export interface CellRequest {
  readonly cell: HopsCell;
  readonly latency: HopsSetting['latency'];
  /** As `--arbiter` names it. Functions cannot be sent to a thread. */
  readonly arbiter: string | undefined;
}

/** Errors are sent as plain data, because they lose their class between threads. */
export type CellMessage =
  | { readonly type: 'progress'; readonly share: number }
  | { readonly type: 'result'; readonly result: HopsResult }
  | { readonly type: 'fault'; readonly fault: FaultCode; readonly detail: string };

const { cell, latency, arbiter } = workerData as CellRequest;
const send = (message: CellMessage) => parentPort?.postMessage(message);

let sentShare = 0;
function onProgress(share: number): void {
  if (share < sentShare + 0.005) return;
  sentShare = share;
  send({ type: 'progress', share });
}

/** A node passes on the errors of `arbiterDefaults` as they are, and they would look like a bug of ours. */
function guarded(module: ArbiterModule): ArbiterModule {
  const { arbiterDefaults } = module;
  if (typeof arbiterDefaults !== 'function') return module;
  const fill: typeof arbiterDefaults = (...args) => {
    try {
      return arbiterDefaults(...args);
    } catch (thrown) {
      throw new DisgoverError('ARBITER_THREW', `arbiterDefaults: ${quoteThrown(thrown)}`);
    }
  };
  return { ...module, arbiterDefaults: fill };
}

try {
  const setting = {
    ...(latency && { latency }),
    ...(arbiter && { arbiter: guarded(await arbiterNamed(arbiter)) }),
  };
  send({ type: 'result', result: await measureCell(cell, setting, onProgress) });
} catch (error) {
  if (!(error instanceof DisgoverError)) throw error;
  send({ type: 'fault', fault: error.fault, detail: detailOf(error) });
}
