// Dials connected peers now and then. An open session hides a port that has closed, from both of its ends.

import type { TransportInfo } from '../../../base/contracts/transport.js';
import { limits } from '../../../base/limits.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { PORT_CHECK_MS } from '../../../net/session/idle-sessions.js';
import type { SessionPool } from '../../../net/session/session-pool.js';
import type { KademliaDeps } from '../deps.js';

export interface PortChecksDeps extends Pick<KademliaDeps, 'options' | 'routing' | 'client'> {
  readonly pool: SessionPool;
  readonly peers: { pingAt(address: TransportInfo, contact: EncodedContact): Promise<void> };
}

/** The proof of a connected peer's address is renewed this long before it expires. */
const RENEWAL_MS = 5 * 60_000;

export class PortChecks {
  readonly #deps: PortChecksDeps;
  #portsCheckedAt: number;

  constructor(deps: PortChecksDeps) {
    this.#deps = deps;
    this.#portsCheckedAt = deps.options.runtime.now();
  }

  onTick(): void {
    this.#checkPortsIfDue();
    this.#renewExpiringAddresses();
  }

  /**
   * A session that stays in use, such as one with a seed, never renews its peer's address by becoming idle. Nor would it
   * end if the peer's port closed. So we ping that address before its proof expires, and no register has to wait for that.
   */
  #renewExpiringAddresses(): void {
    const { pool, routing, peers } = this.#deps;
    let pings = 0;
    for (const session of pool.active()) {
      const peer = session.peer as EncodedContact;
      for (const address of peer.addresses) {
        const isExpiring =
          routing.hasAnsweredAt(address, peer) && !routing.hasAnsweredAt(address, peer, RENEWAL_MS);
        if (isExpiring && pings++ < limits.claimsAtOnce)
          peers.pingAt(address, peer).then(
            () => routing.renewAddress(address, peer),
            () => {},
          );
      }
    }
  }

  /** Shows our nearest neighbours that their ports are open; see `PORT_CHECK_MS`. */
  #checkPortsIfDue(): void {
    const { options, routing, client } = this.#deps;
    const now = options.runtime.now();
    if (options.sessionIdleMs === limits.idleMs) return;
    if (now - this.#portsCheckedAt < PORT_CHECK_MS) return;
    this.#portsCheckedAt = now;
    for (const node of routing.nodesAloneInBucket()) client.visit(node).catch(() => {});
  }
}
