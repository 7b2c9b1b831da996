// The keeper of hosts that run in this process on the loopback. It is its own node, so that a test may close any host.

import { Disgover, type DisgoverOptions } from '../../src/index.js';
import { tcp } from '../../transports/tcp/index.js';
import { freePort } from './free-port.js';
import { StallFreeRuntime } from './stall-free-runtime.js';

/** A busy machine must not end a lease. */
export const PATIENT_LEASE_MS = 60_000;

export class ActorKeeper {
  #node: Promise<Disgover> | undefined;

  /** The options with which a node uses this keeper. The first call starts it. With `'self'`, it has no youth to wait for. */
  async options(): Promise<Pick<DisgoverOptions, 'keepers' | 'maxLeaseMs'>> {
    this.#node ??= freePort().then((port) =>
      Disgover.start({ transport: tcp({ port }), runtime: new StallFreeRuntime(), keepers: 'self' }),
    );
    return { keepers: [(await this.#node).contact], maxLeaseMs: PATIENT_LEASE_MS };
  }

  async close(): Promise<void> {
    await (await this.#node)?.close({ timeoutMs: 0 });
  }
}
