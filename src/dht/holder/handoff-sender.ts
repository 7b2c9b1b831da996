// Sends replicas to new holders that do not ask for them (Maymounkov and Mazières 2002, §2.5). These are nodes
// that replace a departed holder, are back from a partition, or join with an older disgover version. Otherwise
// each such change would leave ids one replica short until their next republish.

import type { ContactId } from '../../base/id/contact-id.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { HandedOver } from '../../base/wire/messages.js';
import { lifetimeMsOf } from '../contacts/copy.js';
import type { NodeDeps } from '../deps.js';
import { times } from '../times.js';
import { addForReceiver, handedOverOf, type Route, sendCopies } from './handoff-frames.js';
import type { HandoffReceiver } from './handoff-receiver.js';
import { type Changes, newHoldersOf } from './new-holders.js';

export type HandoffSenderDeps = Pick<
  NodeDeps,
  'alarms' | 'options' | 'self' | 'routing' | 'contacts' | 'client'
>;

/**
 * Joins and departures are collected for this long, and handled together. The delay also gives the routing table
 * time to verify the addresses of the new nodes.
 */
const GATHER_MS = 2_000;
/** A node that joins repeatedly gets replicas only once in this time. */
const MIN_RESEND_INTERVAL_MS = 30_000;
/**
 * How many of a joining node's closest neighbours send replicas to it. A few are enough, because the closest
 * neighbour alone holds nearly every replica that the joining node needs.
 */
const SENDERS_PER_NEWCOMER = 3;
/**
 * How many holders send an id that has several copies, such as a grow-only set with one copy per host. A single
 * sender could be dead or lack some copies, and lookups would take the new holder's partial set for the whole.
 */
const SENDERS_PER_SET = 3;
/**
 * A departure matters only if the node was among our NEIGHBOURHOOD_FACTOR × `replicas` closest. Nodes further
 * away hold hardly any of the same ids.
 */
const NEIGHBOURHOOD_FACTOR = 3;
/**
 * A replica with less than this fraction of its lifetime left is not sent, because its host should republish it
 * soon, or has stopped republishing.
 */
const MIN_LIFETIME_LEFT = 0.5;
/** A scan sends what it has collected, and yields to the event loop, after this many ids. */
const IDS_PER_SLICE = 256;

/** The copies to send, by receiver. Bounded by `options.k` receivers and IDS_PER_SLICE ids. */
type Outbox = Map<EncodedContact, HandedOver[]>;

export class HandoffSender {
  readonly #deps: HandoffSenderDeps;
  readonly #receiver: HandoffReceiver;
  readonly #hasRequestedReplicas: (node: EncodedContact) => boolean;
  // When each recent newcomer joined. Holds at most limits.changesRemembered nodes. Further newcomers get their
  // replicas when the hosts republish.
  readonly #joinedAt = new LazyMap<ContactId, number>();
  // The newcomers that have yet to get their replicas. All of them are also in `#joinedAt`.
  readonly #newcomersToServe = new LazyMap<ContactId, EncodedContact>();
  // The nodes that have recently left: at most limits.changesRemembered.
  readonly #departedNodes = new LazyMap<ContactId, EncodedContact>();
  #alarm: Alarm | undefined;
  #isRunning = false;
  #isClosed = false;

  /** @param hasRequestedReplicas Whether a joining node fetches its replicas itself, and so needs none sent. */
  constructor(
    deps: HandoffSenderDeps,
    receiver: HandoffReceiver,
    hasRequestedReplicas: (node: EncodedContact) => boolean,
  ) {
    this.#deps = deps;
    this.#receiver = receiver;
    this.#hasRequestedReplicas = hasRequestedReplicas;
  }

  /** Schedules a handoff to a node that says that it is joining, or has entered the routing table. */
  onNodeJoined(node: EncodedContact): void {
    // With nothing to send, do not record the join: the record would block a handoff if the node soon rejoined.
    if (this.#deps.contacts.held.size + this.#receiver.size === 0) return;
    const now = this.#deps.options.runtime.now();
    this.#forgetOldJoins(now);
    if (this.#joinedAt.has(node.id) || this.#joinedAt.size >= limits.changesRemembered) return;
    this.#joinedAt.set(node.id, now);
    this.#newcomersToServe.set(node.id, node);
    this.#handleChangesSoon();
  }

  /** Called when a node has left. If it was a neighbour, schedules a handoff to the nodes that replace it. */
  onNodeLeft(node: EncodedContact): void {
    const { self, options, routing } = this.#deps;
    if (this.#departedNodes.size >= limits.changesRemembered) return;
    const neighbourCount = NEIGHBOURHOOD_FACTOR * options.replicas;
    const wasNeighbour = routing.isAmongClosest(self.contact.key, neighbourCount, node.key);
    if (!wasNeighbour) return;
    this.#departedNodes.set(node.id, node);
    this.#handleChangesSoon();
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
  }

  #forgetOldJoins(now: number): void {
    for (const [id, joinedAt] of this.#joinedAt)
      if (now - joinedAt >= MIN_RESEND_INTERVAL_MS && !this.#newcomersToServe.has(id))
        this.#joinedAt.delete(id);
  }

  #handleChangesSoon(): void {
    // A running `#handleChanges` schedules the next run itself, if changes remain when it ends.
    if (this.#isClosed || this.#isRunning) return;
    this.#alarm ??= this.#deps.alarms.after(GATHER_MS, () => void this.#handleChanges());
  }

  async #handleChanges(): Promise<void> {
    this.#alarm = undefined;
    this.#isRunning = true;
    const changes = this.#takeChanges();
    if (changes !== undefined) await this.#sendToNewHolders(changes);
    this.#isRunning = false;
    if (this.#newcomersToServe.size + this.#departedNodes.size > 0) this.#handleChangesSoon();
  }

  /** Dequeues the recent joins and departures. Returns `undefined` if none needs a handoff from this node. */
  #takeChanges(): Changes | undefined {
    const settlingIds = this.#recentlyJoinedIds();
    const newcomers = this.#takeNewcomersToServe(settlingIds);
    const departedKeys = this.#takeDepartedKeys();
    const servesNewcomer = newcomers.some((node) => this.#isCloseEnoughToServe(node));
    if (!servesNewcomer && departedKeys.length === 0) return undefined;
    return { joinedIds: new Set(newcomers.map(({ id }) => id)), settlingIds, departedKeys };
  }

  #recentlyJoinedIds(): ReadonlySet<ContactId> {
    const now = this.#deps.options.runtime.now();
    const ids = new Set<ContactId>();
    for (const [id, joinedAt] of this.#joinedAt) if (now - joinedAt < times.settlingMs) ids.add(id);
    return ids;
  }

  /** Dequeues the newcomers to send replicas to. Drops those that joined too long ago, or fetch their own. */
  #takeNewcomersToServe(recentlyJoinedIds: ReadonlySet<ContactId>): readonly EncodedContact[] {
    for (const [id, node] of this.#newcomersToServe)
      if (!recentlyJoinedIds.has(id) || this.#hasRequestedReplicas(node)) this.#newcomersToServe.delete(id);
    // A newcomer enters the routing table once its address is verified. Until then, it stays queued.
    const newcomers = [...this.#newcomersToServe.values()].filter((node) => this.#isInRoutingTable(node));
    for (const { id } of newcomers) this.#newcomersToServe.delete(id);
    return newcomers;
  }

  /** Empties the list of departed nodes, and returns the keys of those that have not come back. */
  #takeDepartedKeys(): readonly Key[] {
    const absentNodes = [...this.#departedNodes.values()].filter((node) => !this.#isInRoutingTable(node));
    this.#departedNodes.clear();
    return absentNodes.map(({ key }) => key);
  }

  #isInRoutingTable(node: EncodedContact): boolean {
    return this.#deps.routing.storedContactOf(node) !== undefined;
  }

  /** Whether this node is one of the newcomer's closest neighbours, which must send it replicas. */
  #isCloseEnoughToServe(newcomer: EncodedContact): boolean {
    const { options, routing } = this.#deps;
    // `replicas` defaults to `k`. If it is lower, neighbours have fewer ids in common, so more of them must send.
    const senderCount = options.replicas < options.k ? options.k : SENDERS_PER_NEWCOMER;
    // The routing table includes the newcomer itself, hence + 1.
    return routing.isAmongClosest(newcomer.key, senderCount + 1);
  }

  /** Scans all replicas in slices, and sends them to the nodes that `changes` has made holders. */
  async #sendToNewHolders(changes: Changes): Promise<void> {
    const outbox: Outbox = new Map();
    let scannedIds = 0;
    for (const id of this.#idsToHandOff()) {
      this.#queueForNewHolders(id, changes, outbox);
      scannedIds++;
      const isEndOfSlice = scannedIds % IDS_PER_SLICE === 0;
      if (!isEndOfSlice) continue;
      await this.#flush(outbox);
      await this.#deps.alarms.sleep(0);
      if (this.#isClosed) return;
    }
    await this.#flush(outbox);
  }

  /**
   * Adds the id's copies to the outbox for each new holder that this node must send them to. Skips copies with
   * less than MIN_LIFETIME_LEFT of their lifetime left.
   */
  #queueForNewHolders(id: ContactId, changes: Changes, outbox: Outbox): void {
    const { self, routing, contacts } = this.#deps;
    const { replicas, runtime } = this.#deps.options;
    const copies = [...contacts.held.copiesOf(id), ...this.#receiver.copiesStillAwaited(id)];
    const senderCount = copies.length > 1 ? SENDERS_PER_SET : 1;
    for (const copy of copies) {
      const { contact } = copy;
      const lifetimeLeftMs = copy.expiresAt - runtime.now();
      if (lifetimeLeftMs < MIN_LIFETIME_LEFT * lifetimeMsOf(contact)) continue;
      const copyToSend = handedOverOf(copy, runtime.now());
      const closestNodes = routing.closest(contact.key, replicas);
      const newHolders = newHoldersOf(contact, self.contact, closestNodes, replicas, changes, senderCount);
      for (const holder of newHolders) addForReceiver(outbox, holder, copyToSend);
      contact.forgetParsed();
    }
  }

  /**
   * The ids to hand off, including those whose copies still await confirmation. While a host is unresponsive, its
   * new holders have only unconfirmed copies, which must survive further crashes too.
   */
  *#idsToHandOff(): Iterable<ContactId> {
    yield* this.#receiver.ids();
    yield* this.#deps.contacts.held.ids();
  }

  async #flush(outbox: Outbox): Promise<void> {
    const transfers = Array.from(outbox, ([holder, copies]) => this.#sendTo(holder, copies));
    outbox.clear();
    await Promise.all(transfers);
  }

  /** Ignores failures, because the host's next republish restores any replica that does not arrive. */
  #sendTo(holder: EncodedContact, copies: readonly HandedOver[]): Promise<void> {
    const { client, alarms } = this.#deps;
    const route: Route = { to: holder, request: (query) => client.findNode(holder, query) };
    return sendCopies(copies, route, alarms).catch(() => {});
  }
}
