// With few replicas, holders of the same ids check that the others still answer.
//
// A machine that loses power closes no connection, and the routing table checks an entry only every 15 minutes. Failures
// that are minutes apart would add up until an id has no copy left. A node that fails these checks leaves the table,
// and `hand-over-sender.ts` replaces it.

import { keyOfId } from '../../base/id/key.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { SessionPool } from '../../net/session/session-pool.js';
import type { NodeDeps } from '../deps.js';

export interface FellowHoldersDeps
  extends Pick<NodeDeps, 'alarms' | 'options' | 'routing' | 'contacts' | 'client'> {
  readonly pool: Pick<SessionPool, 'msSinceFrameOf'>;
}

/** More replicas outlast the failures of 15 minutes. */
const FEW_REPLICAS = 5;
const ROUND_MS = 20_000;
/** A node is pinged when it has sent nothing for this long, so one PING serves both ends. Their session stays open. */
const QUIET_MS = 30_000;
/** The ids of a holder have only a few different sets of holders. */
const SAMPLED_IDS = 16;

export class FellowHolders {
  readonly #deps: FellowHoldersDeps;
  #alarm: Alarm | undefined;
  #rounds = 0;

  constructor(deps: FellowHoldersDeps) {
    this.#deps = deps;
  }

  /** Starts the checks. They go on for as long as this node holds a copy. */
  onHeld(): void {
    const { alarms, options } = this.#deps;
    if (options.replicas > FEW_REPLICAS || options.replicas >= options.k) return;
    this.#alarm ??= alarms.after(ROUND_MS, () => this.#check());
  }

  #check(): void {
    const { contacts, pool, client } = this.#deps;
    this.#alarm = undefined;
    if (contacts.held.size === 0) return;
    this.onHeld();
    // The client reports a failure to the routing table.
    for (const node of this.#sample())
      if ((pool.msSinceFrameOf(node) ?? QUIET_MS) >= QUIET_MS)
        client.ping(node, node.idBytes).catch(() => {});
  }

  /** The other holders of some ids. Each round takes other ids. */
  #sample(): ReadonlySet<EncodedContact> {
    const { contacts, routing, options } = this.#deps;
    const fellows = new Set<EncodedContact>();
    const stride = Math.ceil(contacts.held.size / SAMPLED_IDS);
    let index = this.#rounds++;
    for (const id of contacts.held.ids())
      if (index++ % stride === 0)
        for (const node of routing.closest(keyOfId(id), options.replicas - 1)) fellows.add(node);
    return fellows;
  }
}
