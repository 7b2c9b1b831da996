// The worker thread of `arbiter-check.ts`: loads an arbiter and checks it.

import { parentPort, workerData } from 'node:worker_threads';
import { loadArbiter } from '../../agent/config/arbiter-file.js';
import { asDisgoverError, detailOf, type FaultCode } from '../../base/errors.js';
import { type ArbiterCheckOptions, checkArbiter } from '../../testing/arbiter-kit/check-arbiter.js';
import type { ArbiterReport } from '../../testing/arbiter-kit/report.js';

export interface CheckRequest {
  readonly file: string;
  readonly options: ArbiterCheckOptions;
}

/** Errors are sent as plain data, because they lose their class between threads. */
export type CheckAnswer =
  | { readonly type: 'report'; readonly report: ArbiterReport }
  | { readonly type: 'fault'; readonly fault: FaultCode; readonly message: string };

async function answerTo({ file, options }: CheckRequest): Promise<CheckAnswer> {
  try {
    return { type: 'report', report: checkArbiter(await loadArbiter(file), options) };
  } catch (thrown) {
    const error = asDisgoverError(thrown);
    return { type: 'fault', fault: error.fault, message: detailOf(error) };
  }
}

parentPort?.postMessage(await answerTo(workerData));
