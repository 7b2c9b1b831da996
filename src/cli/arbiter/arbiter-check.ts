// Runs the check of an arbiter in a worker thread, so that an endless loop can be stopped and the arbiter's
// output does not mix with the result.

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { DisgoverError, quote } from '../../base/errors.js';
import type { ArbiterReport } from '../../testing/arbiter-kit/report.js';
import { NegativeAnswer } from '../output/failure.js';
import type { CheckAnswer, CheckRequest } from './arbiter-worker.js';

/** Extra time for loading the file and for the last call. */
const GRACE_MS = 3_000;

/**
 * @throws DisgoverError `ERR_ARBITER_LOAD_FAILED` and those of `checkArbiter`; NegativeAnswer when the
 * arbiter does not return; the signal's reason.
 */
export async function checkFile(
  request: CheckRequest & { readonly timeMs: number },
  signal: AbortSignal,
): Promise<ArbiterReport> {
  const { file, options, timeMs } = request;
  const workerData: CheckRequest = { file, options: { ...options, timeMs } };
  const worker = new Worker(new URL('./arbiter-worker.js', import.meta.url), { workerData, stdout: true });
  worker.stdout.pipe(process.stderr, { end: false });
  const tooLate = AbortSignal.timeout(timeMs + GRACE_MS);
  try {
    const ended = new AbortController();
    worker.once('exit', () => ended.abort(loadFailed(file)));
    const [answer] = (await once(worker, 'message', {
      signal: AbortSignal.any([signal, tooLate, ended.signal]),
    })) as [CheckAnswer];
    if (answer.type === 'report') return answer.report;
    throw new DisgoverError(answer.fault, answer.message);
  } catch (error) {
    signal.throwIfAborted();
    if (!tooLate.aborted) throw Object(error).name === 'AbortError' ? loadFailed(file) : error;
    const seconds = (timeMs + GRACE_MS) / 1_000;
    throw new NegativeAnswer('ARBITER_UNLAWFUL', `total: no answer for ${seconds} s, it may run for ever`);
  } finally {
    await worker.terminate();
  }
}

function loadFailed(file: string): DisgoverError {
  return new DisgoverError(
    'ARBITER_LOAD_FAILED',
    `${quote(file)} ends early: it calls process.exit(), or awaits a promise that never settles`,
  );
}
