// The processor time of another process, from Linux's /proc.

import { readdirSync, readFileSync } from 'node:fs';

/**
 * Milliseconds in user and kernel mode. It sums the scheduler's figures for the running threads, because the
 * total of the process has steps of 10 ms.
 */
export function cpuMsOf(pid: number | undefined): number {
  const nanosOf = (thread: string) => {
    try {
      return Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10);
    } catch {
      return 0; // the thread has just ended
    }
  };
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + nanosOf(thread), 0) / 1e6;
}
