// The nodes that have left the routing table without a goodbye. They may be behind a partition, so they are
// probed until they answer again.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { jittered } from '../../base/runtime/random.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { RoutingDeps } from './deps.js';

export interface LostNodesDeps extends Pick<RoutingDeps, 'runtime' | 'alarms'> {
  /** Whether this node is one of the few that should probe the lost node. */
  readonly isWanted: (contact: EncodedContact, isRecent: boolean) => boolean;
  readonly probe: (contact: EncodedContact) => void;
  readonly onBack: (contact: EncodedContact) => void;
}

/**
 * The time between two rounds of probes. It is long enough to stay within limits.dialsPerAddressPerMinute.
 */
const ROUND_MS = 8_000;
/** A round probes up to RECENT_PROBES nodes that were lost within RECENT_MS, and one older node. */
const RECENT_MS = 180_000;
const RECENT_PROBES = 3;

export class LostNodes {
  readonly #deps: LostNodesDeps;
  readonly #lost = new LatestMap<ContactId, { contact: EncodedContact; at: number; probes: number }>(
    limits.lostNodes,
  );
  #alarm: Alarm | undefined;
  /** Whether `answered` has probed all lost nodes in this round. It does so at most once per round. */
  #hasProbedAll = false;

  constructor(deps: LostNodesDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#lost.size;
  }

  has({ id }: EncodedContact): boolean {
    return this.#lost.has(id);
  }

  add(contact: EncodedContact): void {
    this.#lost.set(contact.id, { contact, at: this.#deps.runtime.now(), probes: 0 });
    this.#alarm ??= this.#probeLater();
  }

  /** Forgets a node that has said goodbye, or whose address has a new owner. */
  forget({ id }: EncodedContact): void {
    this.#lost.delete(id);
  }

  /**
   * Called when a node has responded. If it was lost, a partition has probably healed, so all other lost
   * nodes are probed at once.
   */
  recordResponse(node: EncodedContact): void {
    if (!this.#lost.delete(node.id)) return;
    this.#deps.onBack(node);
    if (this.#hasProbedAll) return;
    this.#hasProbedAll = true;
    for (const { contact } of [...this.#lost.values()].reverse()) this.#deps.probe(contact);
  }

  close(): void {
    this.#alarm?.cancel();
  }

  /** Schedules a round that probes a few lost nodes, and forgets those lost for longer than limits.lostMs. */
  #probeLater(): Alarm {
    const { runtime, alarms, isWanted, probe } = this.#deps;
    return alarms.after(jittered(runtime, ROUND_MS, 0.2), () => {
      const probesLeft = { recent: RECENT_PROBES, older: 1 };
      const leastProbedFirst = [...this.#lost.values()].reverse().sort((a, b) => a.probes - b.probes);
      for (const lost of leastProbedFirst) {
        const ageMs = runtime.now() - lost.at;
        const kind = ageMs < RECENT_MS ? 'recent' : 'older';
        if (ageMs > limits.lostMs) this.forget(lost.contact);
        else if (probesLeft[kind] > 0 && isWanted(lost.contact, kind === 'recent')) {
          probesLeft[kind]--;
          lost.probes++;
          probe(lost.contact);
        }
      }
      this.#hasProbedAll = false;
      this.#alarm = this.size > 0 ? this.#probeLater() : undefined;
    });
  }
}
