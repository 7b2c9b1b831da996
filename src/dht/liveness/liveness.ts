// Tracks which nodes respond to our requests, with one record per node.
//
// A node is `silent` (unresponsive) from its first unanswered request until its next response. It may still
// be running behind a partition. A node that refuses the connection or says goodbye is `gone`. Lookups skip
// both kinds, so finds and claims need these records to tell a departed holder from an unreachable one.

import type { Runtime } from '../../base/contracts/runtime.js';
import { type DisgoverError, isRefused } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import { times } from '../times.js';

interface Silence {
  readonly since: number;
  /** When the last request failed. */
  readonly at: number;
  /** Whether the node was in the routing table. Any other node could be a malicious peer's invention. */
  readonly isKnown: boolean;
}

interface NodeRecord {
  node: EncodedContact;
  /** When we sent the latest request that the node responded to. */
  reachedAt: number;
  state: 'answers' | 'gone' | Silence;
  /** When a request first failed, if the node left without a goodbye. */
  refusedAt?: number | undefined;
}

/**
 * If two failed requests to a node are this far apart, the node may have recovered in between. It then counts as
 * unresponsive only since the second failure.
 */
const UNTESTED_MS = 2 * times.silentNodeMs;

/** A period in which requests failed and no node responded. */
export interface Outage {
  readonly ms: number;
  /** How many nodes have failed, up to OUTAGE_NODES. */
  readonly nodes: number;
}

/** If this many nodes fail in a row, the fault is probably at this node. */
export const OUTAGE_NODES = 3;

const UNANSWERED: ReadonlySet<string> = new Set([
  'ERR_TIMEOUT',
  'ERR_HANDSHAKE_TIMEOUT',
  'ERR_DIAL_FAILED',
  'ERR_DIAL_DENIED',
  'ERR_HOSTNAME_NOT_ALLOWED',
  'ERR_BUSY',
  'ERR_RATE_LIMITED',
]);

/** Whether the node may still be running after this error: true for a timeout, false for a refused connection. */
export function isSilence(error: DisgoverError): boolean {
  return UNANSWERED.has(error.code) && !isRefused(error);
}

export class Liveness {
  readonly #runtime: Pick<Runtime, 'now'>;
  // To save memory, only nodes that have been unresponsive or were passed to `follow` have a record.
  readonly #records = new LatestMap<ContactId, NodeRecord>(limits.silentHosts);
  // The nodes that have failed since the last response of any node. Holds at most OUTAGE_NODES ids.
  #outage: { readonly since: number; readonly ids: Set<ContactId> } | undefined;
  #answeredAt = Number.NEGATIVE_INFINITY;

  constructor(runtime: Pick<Runtime, 'now'>) {
    this.#runtime = runtime;
  }

  /** The number of unresponsive nodes. */
  get size(): number {
    return [...this.#records.values()].filter(({ state }) => typeof state === 'object').length;
  }

  /** Starts tracking the node's responses. */
  track(node: EncodedContact): void {
    if (!this.#records.has(node.id)) this.#setState(node, 'answers');
  }

  /**
   * Records a response. `node` is absent if the request went to a bare address. If requests have failed since
   * the previous response from any node, returns that outage.
   */
  recordResponse(node: EncodedContact | undefined, askedAt: number): Outage | undefined {
    const record = node && this.#records.get(node.id);
    if (record !== undefined) {
      record.reachedAt = Math.max(record.reachedAt, askedAt);
      record.state = 'answers';
    }
    this.#answeredAt = this.#runtime.now();
    const outage = this.#outage;
    this.#outage = undefined;
    return outage && { ms: this.#runtime.now() - outage.since, nodes: outage.ids.size };
  }

  /**
   * Records a failed request, which makes the node silent or gone. `isKnown`: the node is in the routing
   * table.
   */
  recordFailure(node: EncodedContact, error: DisgoverError, isKnown: boolean): void {
    const now = this.#runtime.now();
    const last = this.#silenceOf(node);
    const ongoing = last !== undefined && now - last.at < UNTESTED_MS ? last : undefined;
    if (isSilence(error))
      this.#setState(node, {
        since: ongoing?.since ?? now,
        at: now,
        isKnown: isKnown || ongoing?.isKnown === true,
      });
    else if (!this.isGone(node)) this.markGone(node, now);
    if (wasNotDialled(error)) return;
    this.#outage ??= { since: now, ids: new Set() };
    if (this.#outage.ids.size < OUTAGE_NODES) this.#outage.ids.add(node.id);
  }

  /** Records that other nodes report a node in our routing table as unresponsive. */
  recordReportedSilence(node: EncodedContact): void {
    const now = this.#runtime.now();
    this.#setState(node, { since: now, at: now, isKnown: true });
  }

  /**
   * Marks a tracked node as gone. `refusedAt` is when a request failed, and is absent if the node said
   * goodbye.
   */
  markGone({ id }: EncodedContact, refusedAt?: number): void {
    const record = this.#records.get(id);
    if (record === undefined) return;
    record.state = 'gone';
    record.refusedAt = refusedAt;
  }

  isGone({ id }: EncodedContact): boolean {
    return this.#records.get(id)?.state === 'gone';
  }

  /**
   * Whether `node` has certainly left. A goodbye proves that. A refused connection counts only once another node
   * has responded after it, because a firewall may be refusing all our connections.
   */
  isSurelyGone(node: EncodedContact): boolean {
    const refusedAt = this.#records.get(node.id)?.refusedAt;
    return this.isGone(node) && (refusedAt === undefined || refusedAt < this.#answeredAt);
  }

  /** When we sent the latest request that the node responded to. Call `follow` first. */
  reachedAt({ id }: EncodedContact): number {
    return this.#records.get(id)?.reachedAt ?? Number.NEGATIVE_INFINITY;
  }

  /** Whether, at the time `at`, the node had been unresponsive for too long to count as a holder or voter. */
  isSilentTooLong(node: EncodedContact, at = this.#runtime.now()): boolean {
    const silence = this.#silenceOf(node);
    return silence !== undefined && at - silence.since >= times.silentNodeMs;
  }

  /**
   * The unresponsive nodes that are still treated as holders and voters. A node that was not in the routing
   * table could be invented, so it is included only if it is in `named`, the nodes listed in a lookup's
   * replies.
   */
  recentlySilentNodes(named: readonly EncodedContact[] = []): readonly EncodedContact[] {
    const counting: EncodedContact[] = [];
    let ids: ReadonlySet<ContactId> | undefined;
    for (const { node, state } of this.#records.values()) {
      if (typeof state !== 'object' || this.isSilentTooLong(node)) continue;
      ids ??= new Set(named.map(({ id }) => id));
      if (state.isKnown || ids.has(node.id)) counting.push(node);
    }
    return counting;
  }

  /** All unresponsive nodes, including those that no longer count as holders. */
  allSilentNodes(): readonly EncodedContact[] {
    return [...this.#records.values()].flatMap(({ node, state }) => (typeof state === 'object' ? node : []));
  }

  #silenceOf({ id }: EncodedContact): Silence | undefined {
    const state = this.#records.get(id)?.state;
    return typeof state === 'object' ? state : undefined;
  }

  #setState(node: EncodedContact, state: NodeRecord['state']): void {
    this.#records.set(node.id, { node, reachedAt: this.reachedAt(node), state });
  }
}
