// Sends a joining neighbour its share: the replicas that it should now hold. `share.ts` has the design.

import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { compareDistance } from '../../base/id/distance.js';
import { keyOfId } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Share } from '../../base/wire/messages.js';
import { isWithin, type Reach } from '../../base/wire/reach.js';
import { findNodeOf } from '../../net/rpc/client.js';
import type { Session } from '../../net/session/session.js';
import type { NodeDeps } from '../deps.js';
import { times } from '../times.js';
import { type Route, sendCopies } from './handoff-frames.js';
import type { Holdings } from './holdings.js';

export type ShareSenderDeps = Pick<NodeDeps, 'options' | 'alarms' | 'self' | 'routing'>;

/**
 * A joining node that has asked for its replicas. They are sent over the session of its request, to save a dial.
 */
interface Newcomer {
  readonly node: EncodedContact;
  readonly session: Session;
  /** Identifies the newcomer's attempt to fetch. A request with another number restarts the transfer. */
  readonly number: number;
  /** The progress of the scan that selects this newcomer's ids. `due` means waiting for the next scan. */
  scan: 'due' | 'running' | 'done';
  /** The ids to send: at most all ids in `Holdings`. */
  readonly ids: Set<ContactId>;
  isSending: boolean;
  /** When the newcomer last sent a request or received a copy. */
  activeAt: number;
  /** Responds to the newcomer's pending poll. */
  answerPoll?: (() => void) | undefined;
}

/**
 * How many holders send each copy to a newcomer: two, in case one is dead. The senders are the fully joined
 * holders closest to the newcomer.
 */
const SENDERS = 2;
/**
 * A node with more ids than this waits GATHER_MS before it scans them for a joining node. One scan then serves
 * all nodes that join together, and none of them is sent copies that belong on another.
 */
const GATHERED_FROM = 256;
const GATHER_MS = 250;
/**
 * After scanning its ids for joining nodes, this node pauses for this multiple of the scan's duration. Peers
 * therefore cannot keep it busy with scans.
 */
const SCAN_PAUSE_FACTOR = 3;
/**
 * When the pause is computed, a scan counts as taking at most this long per id. A busy node also does other work
 * during a scan, and that work must not lengthen the pause.
 */
const SCAN_MS_PER_ID = 0.05;
/**
 * How long this node remembers that a joining node has asked for its replicas. The joining node enters the
 * routing table within about a minute, and `HandoffSender` must not then send the replicas again.
 */
const SERVED_MS = 90_000;
/**
 * Added to the timeout of requests that carry replicas, because a joining node is busy. A timeout would repeat
 * the scan and the whole transfer.
 */
const RECEIVER_MS = times.silentNodeMs / 2;
/**
 * How often to check whether a joining node has finished the handshake. Its request for replicas arrives with its
 * HELLO, but nothing is sent until its PROOF follows.
 */
const PROOF_POLL_MS = 16;

export class ShareSender {
  readonly #deps: ShareSenderDeps;
  readonly #holdings: Holdings;
  // One entry per session, so at most limits.sessions.
  readonly #newcomers = new LazyMap<Session, Newcomer>();
  readonly #askedAt = new LatestMap<ContactId, number>(limits.changesRemembered);
  #isScanning = false;

  constructor(deps: ShareSenderDeps, holdings: Holdings) {
    this.#deps = deps;
    this.#holdings = holdings;
  }

  /** The joining nodes that are receiving replicas, or just have. The routing table might not list them yet. */
  get newcomers(): readonly EncodedContact[] {
    return this.#pruneAndListNewcomers().map(({ node }) => node);
  }

  /** Whether the node has recently asked for its replicas, so that `HandoffSender` need not send them unasked. */
  hasAsked({ id }: EncodedContact): boolean {
    return this.#now - (this.#askedAt.get(id) ?? Number.NEGATIVE_INFINITY) < SERVED_MS;
  }

  /**
   * Handles a joining node's request for its replicas, and returns whether more are coming. The first request
   * starts the transfer. A request waits up to `waitMs` for the transfer to finish, unless it names `ids` to send
   * at once.
   */
  onAsked({ number, ids }: Share, session: Session, waitMs: number): boolean | Promise<boolean> {
    const known = this.#newcomers.get(session);
    const newcomer = known?.number === number ? known : this.#beginTransfer(number, session);
    newcomer.activeAt = this.#now;
    // For a request with `ids`, true means that their copies have not arrived. They can be sent only after the
    // handshake has finished (`isProved`).
    if (ids.length > 0 && session.isProved)
      return this.#send(newcomer, ids).then((hasArrived) => !hasArrived);
    if (!isTransferPending(newcomer) || waitMs === 0) return ids.length > 0 || isTransferPending(newcomer);
    return new Promise((resolve) => {
      newcomer.answerPoll?.();
      const alarm = this.#deps.alarms.after(waitMs, () => resolve(true));
      newcomer.answerPoll = () => {
        alarm.cancel();
        resolve(isTransferPending(newcomer));
      };
    });
  }

  /** Sends the peer all replicas that it should hold, without being asked, because it may have missed announces. */
  sendAgain(session: Session): void {
    if ((session.peer as EncodedContact).addresses.length === 0) return;
    this.#beginTransfer(this.#newcomers.get(session)?.number ?? 0, session);
  }

  /** The closest nodes of the routing table that are not known to be joining. */
  settledNodesNear({ key }: EncodedContact, reach: Reach): readonly EncodedContact[] {
    const { routing, options } = this.#deps;
    const joining = new Set(this.newcomers.map(({ id }) => id));
    return routing.closest(key, options.k + joining.size, reach).filter(({ id }) => !joining.has(id));
  }

  /**
   * Forwards a newly arrived copy if newcomers have replaced this node as a holder. The host or closing node
   * that sent the copy did not know of them yet.
   */
  forwardToNewcomers(id: ContactId): void {
    if (this.#newcomers.size === 0) return;
    const { routing, options } = this.#deps;
    const newcomers = this.#pruneAndListNewcomers();
    // Assume the worst: each newcomer that the routing table lacks is closer to the id than this node. If this node
    // is still a holder, stop here. The shortcut matters because every announce gets here while a group is
    // starting.
    const notInTable = newcomers.filter(({ node }) => routing.known(node) === undefined).length;
    const placesLeft = options.replicas - notInTable;
    if (placesLeft > 0 && routing.isAmongClosest(keyOfId(id), placesLeft)) return;
    const holders = this.#holdersOf(id, newcomers);
    if (holders.includes(this.#deps.self.contact)) return;
    for (const newcomer of newcomers)
      if (holders.some((holder) => holder.id === newcomer.node.id)) this.#queue(newcomer, id);
  }

  forget(session: Session): void {
    const newcomer = this.#newcomers.get(session);
    // If the transfer is unfinished, the newcomer might never ask for the rest. Forgetting its request makes
    // `hasAsked` false, which lets `HandoffSender` send the replicas unasked.
    if (newcomer !== undefined && isTransferPending(newcomer)) this.#askedAt.delete(newcomer.node.id);
    this.#newcomers.delete(session);
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  /** Forgets the newcomers whose transfer ended a while ago, and returns the others. */
  #pruneAndListNewcomers(): readonly Newcomer[] {
    const since = this.#now - times.settlingMs;
    for (const [session, newcomer] of this.#newcomers)
      if (!isTransferPending(newcomer) && newcomer.activeAt < since) this.forget(session);
    return [...this.#newcomers.values()];
  }

  /** Records the session's peer as a newcomer, and schedules a scan for the ids that it should hold. */
  #beginTransfer(number: number, session: Session): Newcomer {
    const node = session.peer as EncodedContact;
    const activeAt = this.#now;
    const newcomer: Newcomer = {
      node,
      session,
      number,
      scan: 'due',
      ids: new Set(),
      isSending: false,
      activeAt,
    };
    if (session.endedBy === undefined) this.#newcomers.set(session, newcomer);
    this.#askedAt.set(node.id, activeAt);
    for (const [id, at] of this.#askedAt) {
      if (activeAt - at < SERVED_MS) break;
      this.#askedAt.delete(id);
    }
    if (this.#holdings.size === 0) newcomer.scan = 'done';
    else if (!this.#isScanning) void this.#scanForAll();
    return newcomer;
  }

  /**
   * Scans this node's ids, and queues each for the newcomers that should hold it. Newcomers that ask during a
   * scan are served together by the next one.
   */
  async #scanForAll(): Promise<void> {
    this.#isScanning = true;
    for (;;) {
      if (this.#holdings.size > GATHERED_FROM) await this.#deps.alarms.sleep(GATHER_MS);
      const newcomers = this.#pruneAndListNewcomers();
      const due = newcomers.filter(({ scan }) => scan === 'due');
      if (due.length === 0) break;
      const startedAt = this.#now;
      for (const newcomer of due) newcomer.scan = 'running';
      const scanning = this.#holdings.scan((id) => this.#assign(id, due, newcomers));
      if (scanning !== undefined) await scanning;
      for (const newcomer of due) {
        newcomer.scan = 'done';
        if (!isTransferPending(newcomer)) newcomer.answerPoll?.();
      }
      const pauseMs =
        SCAN_PAUSE_FACTOR * Math.min(this.#now - startedAt, SCAN_MS_PER_ID * this.#holdings.size);
      if (pauseMs > 0) await this.#deps.alarms.sleep(pauseMs);
    }
    this.#isScanning = false;
  }

  /**
   * Queues the id for each newcomer of this scan (`due`) that should hold it, unless other holders will send it.
   */
  #assign(id: ContactId, due: readonly Newcomer[], newcomers: readonly Newcomer[]): void {
    const own = this.#deps.self.contact;
    const holders = this.#holdersOf(id, newcomers);
    const isSettled = (holder: EncodedContact) => newcomers.every(({ node }) => node.id !== holder.id);
    for (const newcomer of due) {
      const { node } = newcomer;
      if (!holders.some((holder) => holder.id === node.id)) continue;
      const closer = holders.filter((holder) => compareDistance(node.key, holder.key, own.key) < 0);
      if (closer.filter(isSettled).length < SENDERS) this.#queue(newcomer, id);
    }
  }

  /** The nodes that should hold the id now. A host is not a holder of its own contact. */
  #holdersOf(id: ContactId, newcomers: readonly Newcomer[]): readonly EncodedContact[] {
    const { self, routing, options } = this.#deps;
    const [copy, another] = this.#holdings.copiesOf(id);
    if (copy === undefined) return [];
    const key = keyOfId(id);
    const host = another === undefined ? copy.host : undefined;
    const nodes = [
      self.contact,
      ...routing.closest(key, options.replicas + 1),
      ...newcomers.map(({ node }) => node),
    ];
    const others = nodes.filter((node) => node.id !== host);
    // Each transport has its own holders. With several transports, take the closest nodes on each of them.
    if (self.transportNames.size === 1) return closestOf(key, others, options.replicas);
    return [...self.transportNames].flatMap((name) => {
      const reach = new Set([name]);
      const reachable = [...others, ...routing.closest(key, options.replicas, reach)].filter((node) =>
        isWithin(reach, node),
      );
      return closestOf(key, reachable, options.replicas);
    });
  }

  #queue(newcomer: Newcomer, id: ContactId): void {
    newcomer.ids.add(id);
    if (!newcomer.isSending) void this.#sendQueued(newcomer);
  }

  /** Waits for the newcomer's handshake to finish, then sends its queued ids until none is left. */
  async #sendQueued(newcomer: Newcomer): Promise<void> {
    const { session, ids, node } = newcomer;
    newcomer.isSending = true;
    await undefined; // lets the caller queue more ids, so that they go out in one request
    while (!session.isProved && session.endedBy === undefined) await this.#deps.alarms.sleep(PROOF_POLL_MS);
    // The newcomer is about to hold copies, so get it into the routing table, where lookups can find it.
    this.#deps.routing.verify(node, session.isAddressProved);
    while (ids.size > 0) {
      // After a failure, the newcomer's next request restarts the transfer.
      if (!(await this.#send(newcomer, drained(ids)))) return this.forget(session);
    }
    newcomer.isSending = false;
    if (!isTransferPending(newcomer)) newcomer.answerPoll?.();
  }

  /** Resolves to whether the copies of the ids have arrived. */
  async #send(newcomer: Newcomer, ids: Iterable<ContactId>): Promise<boolean> {
    const { node, session } = newcomer;
    const request: Route['request'] = (query) =>
      session.pending.request((requestId) => ({ ...findNodeOf(query), requestId }), 'nodes', {
        extraMs: RECEIVER_MS,
      });
    try {
      await sendCopies(this.#holdings.handedOver(ids), { to: node, request }, this.#deps.alarms);
      newcomer.activeAt = this.#now;
      return true;
    } catch {
      return false;
    }
  }
}

function isTransferPending({ scan, isSending }: Newcomer): boolean {
  return scan !== 'done' || isSending;
}

/** Removes and yields each id of the set, including ids that are added meanwhile. */
function* drained(ids: Set<ContactId>): Iterable<ContactId> {
  for (const id of ids) if (ids.delete(id)) yield id;
}
