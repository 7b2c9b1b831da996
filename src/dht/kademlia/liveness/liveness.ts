// Tracks which nodes respond to our requests, with one record per node.
//
// A node is `silent` (unresponsive) from its first unanswered request until its next response. It may still
// be running behind a partition. A node that has provably exited (`evidence.ts`) is `gone`. Lookups skip
// both kinds, so finds and claims need these records to tell a departed holder from an unreachable one.
//
// Invariant: a node that lookups skip, or that the routing table drops, is recorded as silent or gone. Without that
// record, a claim would neither ask that holder nor count it as missing, and a name could get two owners. Code that
// skips or drops a node must therefore record the reason. A response from the node ends both its silence and its
// quarantine. Only a node that has provably exited needs no record, because claims must not count it as missing.

import type { Runtime } from '../../../base/contracts/runtime.js';
import type { DisgoverError } from '../../../base/errors.js';
import { evidenceOf, provesExit } from '../../../base/evidence.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import { LatestMap } from '../../../base/runtime/latest-map.js';
import { haveSameAddresses } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { times } from '../../times.js';

/** A period in which a node has not responded to any request. */
interface Silence {
  /** When the first request failed, or later if other nodes still hear from the node (`indirect-probes.ts`). */
  readonly since: number;
  readonly lastFailureAt: number;
  /** Whether the node was in the routing table. If not, it may not exist: a malicious peer can list fake nodes. */
  readonly wasInRoutingTable: boolean;
}

interface NodeRecord {
  node: EncodedContact;
  /** When we sent the latest request that the node responded to. */
  reachedAt: number;
  state: 'responsive' | 'gone' | Silence;
  /** When a request first failed, if that failure is the only evidence that the node is gone. */
  refusedAt?: number | undefined;
  /** When the node said goodbye, or another node took its address. */
  leftAt?: number | undefined;
  /** Set if the record exists only because the node has left. */
  expiresAt?: number | undefined;
}

/**
 * If two failed requests to a node are this far apart, the node may have recovered in between. It then counts as
 * unresponsive only since the second failure.
 */
const MAX_GAP_BETWEEN_FAILURES_MS = 2 * times.silentNodeMs;

/** A period in which requests failed and no node responded. */
export interface Outage {
  readonly ms: number;
  /** How many nodes have failed, up to OUTAGE_NODES. */
  readonly nodes: number;
}

/** If this many nodes fail in a row, the fault is probably at this node. */
export const OUTAGE_NODES = 3;

/** A node that has not been asked for this long is no longer a sign of a partition. */
const STALE_SILENCE_MS = 600_000;

/** Whether the node still counts towards majorities after this error. One that shares no transport with us never has. */
export function stillCountsAfter(error: DisgoverError): boolean {
  return !provesExit(error) && error.code !== 'ERR_NO_TRANSPORT_FOR';
}

function isSilent(state: NodeRecord['state'] | undefined): state is Silence {
  return typeof state === 'object';
}

export class Liveness {
  readonly #runtime: Pick<Runtime, 'now'>;
  // To save memory, only nodes that have been unresponsive, have just left or are explicitly tracked have a record.
  readonly #records = new LatestMap<ContactId, NodeRecord>(limits.silentHosts);
  // The nodes that have failed since the last response of any node. Holds at most OUTAGE_NODES ids.
  #outage: { readonly since: number; readonly failedIds: Set<ContactId> } | undefined;
  #lastResponseAt = Number.NEGATIVE_INFINITY;

  constructor(runtime: Pick<Runtime, 'now'>) {
    this.#runtime = runtime;
  }

  /** The number of unresponsive nodes. */
  get size(): number {
    return [...this.#records.values()].filter(({ state }) => isSilent(state)).length;
  }

  /** Starts tracking the node's responses. */
  track(node: EncodedContact): void {
    const record = this.#records.get(node.id);
    if (record === undefined) this.#setState(node, 'responsive');
    else record.expiresAt = undefined;
  }

  /**
   * Records a response to a request that was sent at `sentAt`.
   * @param node Absent if the request went to an address whose node is unknown.
   * @returns The outage that this response ends, if requests have failed since any node last responded.
   */
  recordResponse(node: EncodedContact | undefined, sentAt: number): Outage | undefined {
    const record = node === undefined ? undefined : this.#records.get(node.id);
    if (record !== undefined) {
      record.reachedAt = Math.max(record.reachedAt, sentAt);
      record.state = 'responsive';
    }
    this.#lastResponseAt = this.#runtime.now();
    return this.#endOutage();
  }

  #endOutage(): Outage | undefined {
    const outage = this.#outage;
    if (outage === undefined) return undefined;
    this.#outage = undefined;
    return { ms: this.#runtime.now() - outage.since, nodes: outage.failedIds.size };
  }

  /** Records a failed request. Depending on the error, the node then counts as unresponsive or as gone. */
  recordFailure(node: EncodedContact, error: DisgoverError, isInRoutingTable: boolean): void {
    const now = this.#runtime.now();
    const isExpected = !isInRoutingTable && this.#hasJustLeft(node, now);
    if (stillCountsAfter(error) && !isExpected) this.#startOrExtendSilence(node, now, isInRoutingTable);
    else if (!this.isGone(node)) this.markGone(node, now);
    // A request that we never sent says nothing about the network.
    if (evidenceOf(error) === 'none') return;
    this.#startOrExtendOutage(node, now);
  }

  /** Silence does not undo a goodbye. Later, or at another address, the id may belong to a new process. */
  #hasJustLeft(node: EncodedContact, now: number): boolean {
    const record = this.#records.get(node.id);
    if (record?.state !== 'gone' || record.leftAt === undefined) return false;
    return now - record.leftAt < times.silentNodeMs && haveSameAddresses(record.node, node);
  }

  #startOrExtendSilence(node: EncodedContact, now: number, isInRoutingTable: boolean): void {
    const silence = this.#silenceOf(node);
    const isOngoing = silence !== undefined && now - silence.lastFailureAt < MAX_GAP_BETWEEN_FAILURES_MS;
    this.#setState(node, {
      since: isOngoing ? silence.since : now,
      lastFailureAt: now,
      wasInRoutingTable: isInRoutingTable || (isOngoing && silence.wasInRoutingTable),
    });
  }

  #startOrExtendOutage(failedNode: EncodedContact, now: number): void {
    this.#outage ??= { since: now, failedIds: new Set() };
    if (this.#outage.failedIds.size < OUTAGE_NODES) this.#outage.failedIds.add(failedNode.id);
  }

  /** Lets the silence of an unresponsive node count only from `time`, because another node still hears from it. */
  postponeSilence(node: EncodedContact, time: number): void {
    const silence = this.#silenceOf(node);
    if (silence !== undefined && time > silence.since) this.#setState(node, { ...silence, since: time });
  }

  /** Records that other nodes or the application report a node in our routing table as unresponsive. */
  recordReportedSilence(node: EncodedContact): void {
    const now = this.#runtime.now();
    this.#setState(node, { since: now, lastFailureAt: now, wasInRoutingTable: true });
  }

  /**
   * Records that a tracked node's process has left.
   * @param refusedAt When a request to the node failed. Omit it if there is better evidence: the node said that
   *   it is closing, or another node has taken its address.
   */
  markGone({ id }: EncodedContact, refusedAt?: number): void {
    const record = this.#records.get(id);
    if (record === undefined) return;
    record.state = 'gone';
    record.refusedAt = refusedAt;
    record.leftAt = refusedAt === undefined ? this.#runtime.now() : undefined;
  }

  /** Records that a node has said goodbye or lost its address, so that the next failed request starts no silence. */
  recordDeparture(node: EncodedContact): void {
    // A wave of goodbyes must not evict the records of silent nodes.
    const hasRoom = this.#records.size < limits.silentHosts / 2;
    const record = this.#records.get(node.id);
    if (record === undefined ? hasRoom && node.addresses.length > 0 : record.expiresAt !== undefined) {
      const expiresAt = this.#runtime.now() + times.silentNodeMs;
      this.#records.set(node.id, { node, reachedAt: Number.NEGATIVE_INFINITY, state: 'gone', expiresAt });
    }
    this.markGone(node);
  }

  dropExpired(): void {
    const now = this.#runtime.now();
    for (const [id, { expiresAt }] of this.#records)
      if (expiresAt !== undefined && expiresAt <= now) this.#records.delete(id);
  }

  /** Records that a node has entered the routing table. If it was gone, a new process has its id. */
  recordArrival(node: EncodedContact): void {
    const record = this.#records.get(node.id);
    if (record?.state === 'gone') record.state = 'responsive';
  }

  isSilent(node: EncodedContact): boolean {
    return this.#silenceOf(node) !== undefined;
  }

  isGone({ id }: EncodedContact): boolean {
    return this.#records.get(id)?.state === 'gone';
  }

  isSilentOrGone(node: EncodedContact): boolean {
    return this.isSilent(node) || this.isGone(node);
  }

  /** Whether the node has said goodbye, or another node has taken its address. No firewall looks like that. */
  hasDeparted(node: EncodedContact): boolean {
    return this.isGone(node) && this.#records.get(node.id)?.leftAt !== undefined;
  }

  /** Whether the node has certainly left, and is not merely cut off from us. */
  isSurelyGone(node: EncodedContact): boolean {
    if (!this.isGone(node)) return false;
    const refusedAt = this.#records.get(node.id)?.refusedAt;
    const hasOtherEvidence = refusedAt === undefined;
    // A refused connection could be a firewall blocking everything. So we trust it only once some node has
    // responded since, which rules that out.
    return hasOtherEvidence || refusedAt < this.#lastResponseAt;
  }

  /**
   * When we sent the latest request that the node responded to. -Infinity if none has been recorded.
   * Responses are recorded only for tracked nodes.
   */
  reachedAt({ id }: EncodedContact): number {
    return this.#records.get(id)?.reachedAt ?? Number.NEGATIVE_INFINITY;
  }

  /** Whether the node has been unresponsive for so long that finds and claims no longer count it. */
  isSilentTooLong(node: EncodedContact, asOf = this.#runtime.now()): boolean {
    const silence = this.#silenceOf(node);
    return silence !== undefined && asOf - silence.since >= times.silentNodeMs;
  }

  /**
   * The nodes that stopped responding so recently that finds and claims still count them.
   * @param lookupNodes The nodes that the replies to the caller's lookup have listed.
   */
  recentlySilentNodes(lookupNodes: readonly EncodedContact[] = []): readonly EncodedContact[] {
    const silentNodes: EncodedContact[] = [];
    let lookupIds: ReadonlySet<ContactId> | undefined;
    for (const { node, state } of this.#records.values()) {
      if (!isSilent(state) || this.isSilentTooLong(node)) continue;
      lookupIds ??= new Set(lookupNodes.map(({ id }) => id));
      // A node from outside the routing table may be fake, so it affects only the lookups that were told of it.
      if (state.wasInRoutingTable || lookupIds.has(node.id)) silentNodes.push(node);
    }
    return silentNodes;
  }

  /** The nodes that have lately failed to respond, including those that no longer count as holders. */
  allSilentNodes(): readonly EncodedContact[] {
    const since = this.#runtime.now() - STALE_SILENCE_MS;
    return [...this.#records.values()]
      .filter(({ state }) => isSilent(state) && state.lastFailureAt > since)
      .map(({ node }) => node);
  }

  #silenceOf({ id }: EncodedContact): Silence | undefined {
    const state = this.#records.get(id)?.state;
    return isSilent(state) ? state : undefined;
  }

  #setState(node: EncodedContact, state: NodeRecord['state']): void {
    this.#records.set(node.id, { node, reachedAt: this.reachedAt(node), state });
  }
}
