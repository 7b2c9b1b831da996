// A processor quota for this process, as a container has one. It needs no privileges.

const PERIOD_MS = 20;
/** Unused time is saved up for this long, as within one period of Linux's scheduler. */
const SAVED_MS = 100;

/** Of all threads, including the compiler's and the garbage collector's. */
export function usedMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/** From now on, blocks the event loop whenever the process has used more than this share of a core. */
export function limitProcessor(share: number): void {
  const blocker = new Int32Array(new SharedArrayBuffer(4));
  let [at, used, creditMs] = [performance.now(), usedMs(), 0];
  setInterval(() => {
    const [now, usedNow] = [performance.now(), usedMs()];
    creditMs = Math.min(creditMs + (now - at) * share - (usedNow - used), SAVED_MS * share);
    [at, used] = [now, usedNow];
    if (creditMs < 0) Atomics.wait(blocker, 0, 0, -creditMs / share);
  }, PERIOD_MS);
}
