// Nodes that count as listening until they depart: until they say goodbye, or another node takes their address. Neither
// silence nor a refused connection is enough, since the node may be running behind a partition or a firewall.

import { limits } from '../../../../base/limits.js';
import { LatestMap } from '../../../../base/runtime/latest-map.js';
import { haveSameAddresses, processOf } from '../../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';

export class MetNodes {
  readonly #liveness: Pick<Liveness, 'track' | 'hasDeparted'>;
  readonly #byProcess = new LatestMap<string, EncodedContact>(limits.sessions);

  constructor(liveness: Pick<Liveness, 'track' | 'hasDeparted'>) {
    this.#liveness = liveness;
  }

  get size(): number {
    return this.#byProcess.size;
  }

  has(node: EncodedContact): boolean {
    return this.#byProcess.has(processOf(node));
  }

  add(node: EncodedContact): void {
    this.#liveness.track(node);
    this.#byProcess.set(processOf(node), node);
  }

  /** @param newcomer A node that has just responded at its address. */
  dropDeparted(newcomer?: EncodedContact): void {
    for (const [process, node] of this.#byProcess) {
      const isReplaced =
        newcomer !== undefined && newcomer.id !== node.id && haveSameAddresses(newcomer, node);
      if (isReplaced || this.#liveness.hasDeparted(node)) this.#byProcess.delete(process);
    }
  }
}
