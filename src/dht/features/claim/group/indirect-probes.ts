// Asks other nodes about the peers that do not respond to us, like the indirect probes of SWIM.
//
// Each node takes its majorities from its own list of nodes. If a broken link removed a peer from that list, two nodes
// would count different groups, and their majorities need not overlap. Three hosts would become "a group of two", whose
// owner renews its lease alone.
//
// Invariant: a peer counts for times.silentNodeMs after it was last heard by us, or by a node that we reach. A helper
// reports only what it has heard itself, so two nodes cannot keep a dead peer alive for each other.

import type { Alarms } from '../../../../base/runtime/alarms.js';
import { picked } from '../../../../base/runtime/random.js';
import { processOf } from '../../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { RpcClient } from '../../../../net/rpc/client.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';
import { type Majority, RECENT_RESPONSE_MS } from '../../../kademlia/majority/majority.js';
import type { Routing } from '../../../kademlia/routing/routing.js';
import type { ResolvedOptions } from '../../../options.js';

export interface IndirectProbesDeps {
  readonly options: Pick<ResolvedOptions, 'k' | 'runtime'>;
  readonly alarms: Alarms;
  readonly routing: Pick<Routing, 'closest' | 'storedContactOf'>;
  readonly client: Pick<RpcClient, 'askToProbe'>;
  readonly liveness: Liveness;
  readonly majority: Pick<Majority, 'ping'>;
}

const INTERVAL_MS = 8_000;
const HELPERS = 3;
/** A helper that reaches the peer has just heard from it. Older news may predate the peer's end. */
export const MAX_HEARD_MS = 2_000;

export class IndirectProbes {
  readonly #deps: IndirectProbesDeps;
  #isRunning = false;

  constructor(deps: IndirectProbesDeps) {
    this.#deps = deps;
  }

  /** Called when a request has failed. Probes for as long as an unresponsive peer counts. */
  async onFailure(): Promise<void> {
    const { liveness, alarms, options } = this.#deps;
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (liveness.recentlySilentNodes().length > 0) {
      await alarms.sleep(INTERVAL_MS);
      for (const node of liveness.recentlySilentNodes().slice(-options.k)) this.#askAbout(node);
    }
    this.#isRunning = false;
  }

  /** The helper's side. It pings only a node of its own routing table, so an asker cannot aim it anywhere. */
  probe(suspect: EncodedContact): Promise<void> | undefined {
    const { routing, liveness, majority, options } = this.#deps;
    const node = routing.storedContactOf(suspect);
    if (node === undefined || processOf(node) !== processOf(suspect)) return undefined;
    const hasJustResponded = liveness.reachedAt(node) >= options.runtime.now() - RECENT_RESPONSE_MS;
    return hasJustResponded ? undefined : majority.ping(node);
  }

  #askAbout(node: EncodedContact): void {
    const { routing, client, liveness, majority, options } = this.#deps;
    const { runtime, k } = options;
    const askedAt = runtime.now();
    const onHeard = (msAgo: number | undefined) => {
      if (msAgo === undefined || msAgo > MAX_HEARD_MS) return;
      // The peer may stay within the helper's reach until we ask again, so its time starts no earlier than that.
      liveness.postponeSilence(node, askedAt + INTERVAL_MS);
      // Lookups skip the peer, so nothing else would notice that the link works again.
      void majority.ping(node);
    };
    const neighbours = routing.closest(node.key, k).filter(({ id }) => id !== node.id);
    for (const helper of picked(runtime, neighbours, HELPERS))
      client.askToProbe(helper, node).then(onHeard, () => {});
  }
}
