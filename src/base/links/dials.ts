// The dials of a transport that are under way. Each settles once: by its connection, its fault, its signal, or the end of the transport.

import { DisgoverError } from '../errors.js';

export class Dials {
  // What gives up each dial, with a reason. As many as the engine has under way.
  readonly #underWay = new Set<(reason: unknown) => void>();

  /**
   * Begins a dial. `begin` gets what to call with the connection, or with the fault, and returns what gives the dial up; it may throw.
   * Rejects with the fault, with `signal.reason` as soon as the signal aborts, and with the reason of `close`.
   */
  run<Connection>(
    signal: AbortSignal,
    begin: (connected: (connection: Connection) => void, failed: (fault: unknown) => void) => () => void,
  ): Promise<Connection> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      let cancel = () => {};
      const settled = () => {
        signal.removeEventListener('abort', abort);
        this.#underWay.delete(giveUp);
      };
      const connected = (connection: Connection) => {
        settled();
        resolve(connection);
      };
      const failed = (fault: unknown) => {
        settled();
        reject(fault);
      };
      const giveUp = (reason: unknown) => {
        cancel();
        failed(reason);
      };
      const abort = () => giveUp(signal.reason);
      signal.addEventListener('abort', abort);
      this.#underWay.add(giveUp);
      try {
        cancel = begin(connected, failed);
      } catch (fault) {
        failed(fault);
      }
    });
  }

  /** Gives up all of them. Default reason: `ERR_CLOSED`. */
  close(reason: unknown = new DisgoverError('CLOSED', 'the transport is closed')): void {
    for (const giveUp of this.#underWay) giveUp(reason);
  }
}
