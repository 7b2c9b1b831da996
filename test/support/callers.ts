import type { Caller } from '../../src/dht/entities/host/announce-queue.ts';

/** Settles as the caller that `wait` is given. */
export function whenDone(wait: (caller: Caller) => void): Promise<void> {
  return new Promise((onDone, onAbort) => wait({ onDone, onAbort }));
}
