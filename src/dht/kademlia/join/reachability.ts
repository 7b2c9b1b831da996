// Keeps the join state true in both directions: whether peers can dial this node, and whether it still reaches them.
//
// A node with a wrong advertised address joins like any other, since it makes the connections. But it enters no routing
// table, and no holder keeps its registrations. A peer that has failed to dial it back says so in its responses.
//
// Invariant: a node counts as undiallable only if a peer says so, and no peer has ever dialled its contact. So one
// broken or lying peer cannot change the state of a node that others reach.

import { limits } from '../../../base/limits.js';
import type { Alarm } from '../../../base/runtime/alarms.js';
import type { KademliaDeps } from '../deps.js';

export type ReachabilityDeps = Pick<KademliaDeps, 'self' | 'alarms' | 'reports' | 'routing'>;

/** By this time after the join, a neighbour's dial to us has succeeded or timed out. */
const DIAL_BACK_MS = limits.handshakeMs + limits.requestFirstMs;
const CONNECTION_CHECK_MS = 5_000;

export class Reachability {
  readonly #deps: ReachabilityDeps;
  readonly #onChange: () => void;
  #status: 'unknown' | 'dialled' | 'undiallable' = 'unknown';
  #connectionAlarm: Alarm | undefined;

  constructor(deps: ReachabilityDeps, onChange: () => void) {
    this.#deps = deps;
    this.#onChange = onChange;
  }

  get isUndiallable(): boolean {
    return this.#status === 'undiallable';
  }

  /** A peer has connected to an address in our contact. */
  onDialled(): void {
    const wasUndiallable = this.isUndiallable;
    this.#status = 'dialled';
    if (wasUndiallable) this.#onChange();
  }

  /** A peer has failed to connect to our address. */
  onUnreached(): void {
    if (this.#status !== 'unknown' || this.#deps.self.isClientOnly) return;
    this.#status = 'undiallable';
    this.#onChange();
  }

  /** Unless a peer dials us soon, asks our nearest neighbour, whose response says whether it has tried in vain. */
  askNeighbourLater(): void {
    const { self, alarms, routing } = this.#deps;
    if (this.#status !== 'unknown' || self.isClientOnly) return;
    alarms.after(DIAL_BACK_MS, () => {
      if (this.#status === 'unknown')
        for (const node of routing.closest(self.contact.key, 1)) routing.checkLiveness(node);
    });
  }

  /** Checks that some peer responds, for as long as the event `state` has a listener. Other idle nodes stay quiet. */
  watchConnection(): void {
    const { alarms, reports, routing } = this.#deps;
    this.#connectionAlarm ??= alarms.after(CONNECTION_CHECK_MS, () => {
      this.#connectionAlarm = undefined;
      if (!reports.events.hasListener('state')) return;
      routing.checkConnection();
      this.watchConnection();
    });
  }
}
