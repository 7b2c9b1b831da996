// Sends replicas to new holders that do not ask for them (Maymounkov and Mazières 2002, §2.5). These are nodes
// that replace a departed holder, are back from a partition, or join with an older disgover version. Otherwise
// each such change would leave ids one replica short until their next republish.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { HandedOver } from '../../base/wire/messages.js';
import { lifetimeMsOf } from '../contacts/copy.js';
import type { NodeDeps } from '../deps.js';
import { times } from '../times.js';
import { handedOverOf, sendCopies } from './handoff-frames.js';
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
const SERVED_MS = 30_000;
/**
 * How many of a joining node's closest neighbours send replicas to it. A few are enough, because the closest
 * neighbour alone holds nearly every replica that the joining node needs. If `replicas` is less than k,
 * neighbours have fewer ids in common, so the k closest send instead.
 */
const SERVING = 3;
/**
 * How many holders send an id that has several copies, such as a set. A single sender could be dead or lack some
 * copies, and leave the new holder with part of the set. That is worse than nothing: a lookup skips a holder
 * without copies, but accepts an incomplete set.
 */
const SENDERS_OF_SET = 3;
/**
 * A departure is ignored unless the node was among this node's AROUND * replicas closest. Nodes further away hold
 * hardly any of the same ids.
 */
const AROUND = 3;
/**
 * A replica with less than this fraction of its lifetime left is not sent, because its host should republish it
 * soon, or has stopped republishing.
 */
const MIN_LIFETIME_LEFT = 0.5;
/** Replicas that are scanned in one turn of the event loop. */
const SLICE = 256;

export class HandoffSender {
  readonly #deps: HandoffSenderDeps;
  readonly #unconfirmed: HandoffReceiver;
  readonly #hasAsked: (node: EncodedContact) => boolean;
  // When each recent newcomer joined. Holds at most limits.changesRemembered nodes. Further newcomers get their
  // replicas when the hosts republish.
  readonly #joinedAt = new LazyMap<ContactId, number>();
  // The newcomers that have yet to get their replicas. All of them are also in `#joinedAt`.
  readonly #unserved = new LazyMap<ContactId, EncodedContact>();
  // The nodes that have recently left: at most limits.changesRemembered.
  readonly #gone = new LazyMap<ContactId, EncodedContact>();
  #alarm: Alarm | undefined;
  #isRunning = false;
  #isClosed = false;

  /**
   * `hasAsked`: whether a joining node has requested its replicas itself, in which case `ShareSender` sends them.
   */
  constructor(
    deps: HandoffSenderDeps,
    unconfirmed: HandoffReceiver,
    hasAsked: (node: EncodedContact) => boolean,
  ) {
    this.#deps = deps;
    this.#unconfirmed = unconfirmed;
    this.#hasAsked = hasAsked;
  }

  /** Called when the node says that it is joining, or enters the routing table. */
  onNodeJoined(node: EncodedContact): void {
    // Ignore joins while there is nothing to send. A node that has just started gets here for every peer that
    // enters its table. If those peers were recorded, one that rejoined within SERVED_MS would be sent nothing.
    if (this.#deps.contacts.held.size + this.#unconfirmed.size === 0) return;
    const now = this.#deps.options.runtime.now();
    for (const [id, at] of this.#joinedAt)
      if (now - at >= SERVED_MS && !this.#unserved.has(id)) this.#joinedAt.delete(id);
    if (this.#joinedAt.has(node.id) || this.#joinedAt.size >= limits.changesRemembered) return;
    this.#joinedAt.set(node.id, now);
    this.#unserved.set(node.id, node);
    this.#handleChangesSoon();
  }

  /** Called when a node has left. If it was a neighbour, schedules a handoff to the nodes that replace it. */
  onNodeLeft(node: EncodedContact): void {
    const { self, options, routing } = this.#deps;
    if (this.#gone.size >= limits.changesRemembered) return;
    if (!routing.isAmongClosest(self.contact.key, AROUND * options.replicas, node.key)) return;
    this.#gone.set(node.id, node);
    this.#handleChangesSoon();
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
  }

  #handleChangesSoon(): void {
    if (this.#isClosed || this.#isRunning) return;
    this.#alarm ??= this.#deps.alarms.after(GATHER_MS, () => void this.#handleChanges());
  }

  async #handleChanges(): Promise<void> {
    this.#alarm = undefined;
    this.#isRunning = true;
    const changes = this.#takeChanges();
    if (changes !== undefined) await this.#handOver(changes);
    this.#isRunning = false;
    if (this.#unserved.size + this.#gone.size > 0) this.#handleChangesSoon();
  }

  /**
   * Collects the joins and departures that are due for a handoff. Returns `undefined` if no node has left and this
   * node is too far from the newcomers to serve them.
   */
  #takeChanges(): Changes | undefined {
    const { options, routing } = this.#deps;
    const now = options.runtime.now();
    const isKnown = (node: EncodedContact) => routing.known(node) !== undefined;
    const settling = new Set<ContactId>();
    for (const [id, at] of this.#joinedAt) {
      if (now - at < times.settlingMs) settling.add(id);
      else this.#unserved.delete(id);
    }
    for (const [id, node] of this.#unserved) if (this.#hasAsked(node)) this.#unserved.delete(id);
    // Newcomers whose address is not verified yet wait for the next run.
    const joined = [...this.#unserved.values()].filter(isKnown);
    for (const { id } of joined) this.#unserved.delete(id);
    const gone = [...this.#gone.values()].filter((node) => !isKnown(node)).map(({ key }) => key);
    this.#gone.clear();
    // How many of a newcomer's closest neighbours send replicas to it.
    const serving = options.replicas < options.k ? options.k : SERVING;
    // The routing table includes the newcomer itself, hence + 1.
    const isServing = joined.some(({ key }) => routing.isAmongClosest(key, serving + 1));
    return isServing || gone.length > 0
      ? { joined: new Set(joined.map(({ id }) => id)), settling, gone }
      : undefined;
  }

  /** Scans all replicas, SLICE ids at a time, and sends them to the nodes that `changes` has made holders. */
  async #handOver(changes: Changes): Promise<void> {
    const { self, routing, contacts, alarms } = this.#deps;
    const { replicas, runtime } = this.#deps.options;
    // The copies to send, by receiver: at most k nodes, with SLICE contacts for each.
    const lists = new Map<EncodedContact, HandedOver[]>();
    let scanned = 0;
    for (const id of this.#ids()) {
      const copies = [...contacts.held.copiesOf(id), ...this.#unconfirmed.inDoubt(id)];
      const senderCount = copies.length > 1 ? SENDERS_OF_SET : 1;
      for (const copy of copies) {
        const { contact, until } = copy;
        if (until - runtime.now() < MIN_LIFETIME_LEFT * lifetimeMsOf(contact)) continue;
        const handedOver = handedOverOf(copy, runtime.now());
        const closest = routing.closest(contact.key, replicas);
        for (const node of newHoldersOf(contact, self.contact, closest, replicas, changes, senderCount))
          lists.set(node, [...(lists.get(node) ?? []), handedOver]);
        contact.forgetParsed();
      }
      if (++scanned % SLICE > 0) continue;
      await this.#send(lists);
      await alarms.sleep(0);
      if (this.#isClosed) return;
    }
    await this.#send(lists);
  }

  /**
   * The ids to hand off, including those whose copies still await confirmation. While a host is unresponsive, its
   * new holders have only unconfirmed copies, which must survive further crashes too.
   */
  *#ids(): Iterable<ContactId> {
    yield* this.#unconfirmed.ids();
    yield* this.#deps.contacts.held.ids();
  }

  /** Sends the lists and empties them. */
  async #send(lists: Map<EncodedContact, readonly HandedOver[]>): Promise<void> {
    const { client, alarms } = this.#deps;
    // Failures are ignored: the host's next republish restores any replica that does not arrive.
    const sendTo = ([to, list]: [EncodedContact, readonly HandedOver[]]) =>
      sendCopies(list, { to, request: (query) => client.findNode(to, query) }, alarms).catch(() => {});
    const sent = Promise.all(Array.from(lists, sendTo));
    lists.clear();
    await sent;
  }
}
