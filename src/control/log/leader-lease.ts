// The leadership: a key with a lease that only one controller at a time can create.

import type { Runtime } from '../../base/contracts/runtime.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { ControlBackend, Lease } from '../backends/backend.js';
import { keys } from './replica.js';

const LEASE_MS = 3_000;

export class LeaderLease {
  readonly #backend: ControlBackend;
  readonly #runtime: Runtime;
  readonly #node: ContactId;
  #held: { readonly lease: Lease; readonly term: number } | undefined;

  constructor(backend: ControlBackend, runtime: Runtime, node: ContactId) {
    this.#backend = backend;
    this.#runtime = runtime;
    this.#node = node;
  }

  /** The term of this controller; 0 if it does not lead. By the local clock it ends before the lease does, even if the process was stopped. */
  get term(): number {
    if (this.#held === undefined || this.#runtime.now() >= this.#held.lease.until) return 0;
    return this.#held.term;
  }

  /** Takes the leadership if no controller has it. */
  async stand(): Promise<boolean> {
    const lease = await this.#backend.lease(LEASE_MS);
    const term = await this.#backend.commit({
      when: [{ key: keys.leader, created: 0 }],
      puts: [{ key: keys.leader, value: this.#node, lease }],
    });
    if (term === undefined) await lease.end();
    else this.#held = { lease, term };
    return term !== undefined;
  }

  /** Renews the lease. If the lease has survived a failure of the store, the same term continues, because no other controller could lead meanwhile. */
  async renew(): Promise<void> {
    const held = this.#held;
    if (held === undefined || (await held.lease.renew())) return;
    if (this.#held === held) this.#held = undefined;
  }

  /** Gives up the leadership, so that another controller can take it at once. */
  async resign(): Promise<void> {
    const held = this.#held;
    this.#held = undefined;
    await held?.lease.end();
  }
}
