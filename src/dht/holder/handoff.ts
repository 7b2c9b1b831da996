// Handoff moves copies to new holders when nodes join and leave.
//
// Problem: the holders of an id are whichever nodes are closest to it, so they change with the group. A new
// holder without the copy would report the id as not found, or grant it to a second owner. The host's next
// scheduled republish can be 20 minutes away.
//
// Steps:
// - A joining node fetches its share, the copies that it should now hold, from its neighbours (`share.ts`).
// - A closing node sends its copies to the closest remaining nodes before it stops (`departure.ts`).
// - After a crash, the surviving holders send their copies to the next closest node (`fellow-holders.ts`,
//   `handoff-sender.ts`).
// - The receiver has each copy confirmed by its host, because any peer can hand off any contact
//   (`handoff-receiver.ts`).
//
// Invariant: a node says "not found" or grants a claim only if it would have the id's copy. Otherwise it
// marks its response as `unsure`, and finds and claims retry while most responses carry that mark.
//
// Why it holds: a joining node is unsure until it has fetched its share, or at least the requested id. A
// closing node is unsure from the start of its handoff. A received copy counts even before it is confirmed:
// the receiver votes `taken`, and tells finds that it has an unconfirmed copy.
//
// When it does not hold:
// - The node that replaces a crashed holder does not know that it lacks copies. Until they arrive, finds and
//   claims depend on the surviving holders. If none survives, only a republish restores the copies.
// - A closing node runs out of time before it has sent everything.
// - The former holders do not respond to a joining node for times.silentNodeMs.
// - A full store has evicted the copy. That node abstains from ballots, but can still say "not found".

import { Refusal } from '../../base/errors.js';
import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { contactIdOfBytes } from '../../base/id/contact-id.js';
import { keyOfId } from '../../base/id/key.js';
import type { Patience } from '../../base/runtime/patience.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { isDigestOf } from '../../base/wire/digests.js';
import type { Digest, Unsure } from '../../base/wire/messages.js';
import type { Reach } from '../../base/wire/reach.js';
import type { SessionPool } from '../../net/session/session-pool.js';
import type { HostChecks } from '../confirm/host-checks.js';
import { times } from '../times.js';
import { Departure, type DepartureDeps, NEIGHBOURS } from './departure.js';
import { FellowHolders } from './fellow-holders.js';
import { HandoffReceiver } from './handoff-receiver.js';
import { HandoffSender, type HandoffSenderDeps } from './handoff-sender.js';
import { HOLDER_MARGIN, type Holder } from './holder.js';
import { Holdings } from './holdings.js';
import { SetCompletion, type SetCompletionDeps } from './set-completion.js';
import { Share, type ShareDeps } from './share.js';
import { ShareSender } from './share-sender.js';
import { StandIn } from './stand-in.js';

/** `Engine` creates some of these parts after `Handoff`, so the constructor must not rely on all of them. */
export interface HandoffDeps extends HandoffSenderDeps, SetCompletionDeps, ShareDeps, DepartureDeps {
  readonly hostChecks: Pick<HostChecks, 'ask' | 'askWithin'>;
  readonly pool: Pick<SessionPool, 'get' | 'msSinceFrameOf'>;
  readonly holder: Pick<Holder, 'hasQueuedAnnounce'>;
}

/** Why this node may still lack the requested copies after trying to get them, or `undefined` if it is sure. */
type Prepared = Unsure | undefined | Promise<Unsure | undefined>;

/** A node that closes this soon after its start and holds nothing was only a short-lived client. */
const VISIT_MS = 30_000;

export class Handoff {
  readonly #deps: HandoffDeps;
  readonly sender: HandoffSender;
  readonly receiver: HandoffReceiver;
  readonly share: Share;
  readonly shareSender: ShareSender;
  readonly #holdings: Holdings;
  readonly #sets: SetCompletion;
  readonly #fellows: FellowHolders;
  readonly #standIn: StandIn;
  readonly #startedAt: number;
  #departure: Departure | undefined;

  constructor(deps: HandoffDeps) {
    this.#deps = deps;
    const { alarms, options } = deps;
    const now = () => options.runtime.now();
    this.#startedAt = now();
    this.#sets = new SetCompletion(deps);
    this.#fellows = new FellowHolders(deps);
    this.receiver = new HandoffReceiver({
      now,
      alarms,
      heldBytes: options.heldBytes,
      isJoining: () => this.share.isFetching,
      isWanted: (contact, isFromClosingNode) => this.#isWanted(contact, isFromClosingNode),
      // `#onInherited` forwards a closing node's copy to joining nodes. Any other sender is still running, so
      // joining nodes can fetch the copy from there. In both cases, this node hands the copy on if it is closing.
      onWaiting: (id, isFromClosingNode) =>
        isFromClosingNode ? this.#onInherited(id) : this.#departure?.onArrived(id),
      onOffered: (contact) => this.#sets.onOffered(contact),
      ask: (copy) => deps.hostChecks.ask(copy),
      askWithin: (copy, waitMs) => deps.hostChecks.askWithin(copy, waitMs, 0),
      hold: (copy) => {
        deps.contacts.replicas.storeFromHost(copy);
        this.#sets.onHeld(copy.contact.id);
        this.#fellows.onHeld();
      },
    });
    this.#holdings = new Holdings(deps, this.receiver);
    this.#standIn = new StandIn(deps, this.#holdings);
    this.sender = new HandoffSender(deps, this.receiver, (node) => this.shareSender.hasAsked(node));
    this.share = new Share(deps);
    this.shareSender = new ShareSender(deps, this.#holdings);
  }

  /** Why this node may lack copies that it should hold, or `undefined` if it has them all. */
  get whyUnsure(): Unsure | undefined {
    if (this.#departure !== undefined) return 'closing';
    return this.share.isSettled ? undefined : 'joining';
  }

  /**
   * Call before responding to a request about these ids. If this node is still fetching its replicas after a
   * join, it fetches these ids first, and waits up to `waitMs`. Returns the `unsure` field for the response.
   */
  fetchAhead(ids: readonly ContactId[], waitMs: number): Prepared {
    const fetching = this.whyUnsure === 'joining' ? this.share.fetchAhead(ids) : undefined;
    if (fetching === undefined) return this.whyUnsure;
    const fetched = Promise.race([fetching, this.#deps.alarms.sleep(waitMs)]);
    // With all their copies here, this node is sure about these ids, unless it has begun to close meanwhile.
    return fetched.then((hasAll) => (hasAll && this.whyUnsure === 'joining' ? undefined : this.whyUnsure));
  }

  /**
   * Call before responding to a find. Spends up to `waitMs` on fetching the id's missing copies and having their
   * hosts confirm them. Returns the `unsure` field for the response.
   */
  prepareAnswer(id: ContactId, waitMs: number): Prepared {
    // If an announce of the id is waiting for a dial-back, even a settled node says `joining`. The requester then
    // does not rely on its "not found".
    const fetched = this.#deps.holder.hasQueuedAnnounce(id)
      ? (this.whyUnsure ?? 'joining')
      : this.fetchAhead([id], waitMs);
    const isReady = !(fetched instanceof Promise) && this.receiver.unconfirmedCopiesOf(id).length === 0;
    return isReady ? fetched : this.#confirmAfter(fetched, id, waitMs);
  }

  /**
   * Waits for the fetch, then uses the rest of `waitMs` to have hosts confirm the id's handed-off copies. Resolves
   * to the `unsure` field for the response.
   */
  async #confirmAfter(fetched: Prepared, id: ContactId, waitMs: number): Promise<Unsure | undefined> {
    const { options } = this.#deps;
    const until = options.runtime.now() + waitMs;
    const unsure = await fetched;
    await this.receiver.confirm(id, Math.max(0, until - options.runtime.now()));
    return this.receiver.inDoubt(id).length > 0 ? 'unconfirmed' : unsure;
  }

  /**
   * The nodes to list when a joining node asks for settled nodes: those that have already fetched their replicas.
   */
  settledNodesNear(newcomer: EncodedContact, reach: Reach): readonly EncodedContact[] {
    if (this.share.isSettled) return this.shareSender.settledNodesNear(newcomer, reach);
    return closestOf(newcomer.key, this.share.nodesToRecommend, this.#deps.options.k);
  }

  /** Called when a copy arrives by announce or handoff. Forwards it if the id's holders are changing. */
  onCopyArrived(id: ContactId): void {
    this.#fellows.onHeld();
    this.shareSender.forwardToNewcomers(id);
    this.#departure?.onArrived(id);
  }

  /** Called when a closing node has handed off a copy of the id to this node. */
  #onInherited(id: ContactId): void {
    this.onCopyArrived(id);
    this.#standIn.onInherited(id);
  }

  /**
   * Called when the id's current holders report that they do not have it. If this node is no longer a holder, it
   * drops its copies as stale, because withdrawals and takeovers do not reach former holders.
   */
  dropIfFormerHolder(id: ContactId): void {
    const { routing, contacts } = this.#deps;
    if (!routing.isTooFarToHold(keyOfId(id))) return;
    contacts.replicas.forget(id);
    this.receiver.drop(id, () => true);
  }

  /**
   * Hands the copies off to the remaining nodes. `others` is the rest of the work of `close`, if any. Returns
   * `undefined` if there is nothing to wait for. The promise never rejects.
   */
  leave(others: Promise<unknown> | undefined, patience: Patience): Promise<unknown> | undefined {
    const { routing, self } = this.#deps;
    const newcomers = () => this.shareSender.newcomers;
    const hasNeighbours = routing.size + newcomers().length > 0;
    if (self.isClientOnly || !hasNeighbours || (this.#holdings.size === 0 && others === undefined))
      return others;
    this.#departure = new Departure(this.#deps, this.#holdings, newcomers, patience);
    return this.#departure.run(others ?? Promise.resolve());
  }

  /** Whether the digest (an id and a hash) matches a local registration that no other host's contact has beaten. */
  isAnnounced(digest: Digest): boolean {
    const { registrations } = this.#deps.contacts;
    const own = registrations.own(contactIdOfBytes(digest.id));
    const rival = own && registrations.rival(own.id);
    return own !== undefined && (rival === undefined || rival.isMerge === true) && isDigestOf(digest, own);
  }

  /**
   * Prepares for `close` in two ways:
   * - Opens sessions to the neighbours, so that they get the goodbye and stop counting this node as a holder.
   * - With `hasHosted`, withdraws all local registrations from the neighbours and all other connected nodes.
   *
   * The second step reaches former holders, which individual withdrawals miss. If a former holder became a holder
   * again, its stale copies would make claims wait as if this node had crashed.
   *
   * Returns `undefined` if there is nothing to send. The promise never rejects.
   */
  greetNeighbours(hasHosted: boolean): Promise<unknown> | undefined {
    const { alarms, options, self, routing, contacts, client, pool } = this.#deps;
    const isVisitor = contacts.held.size === 0 && options.runtime.now() - this.#startedAt < VISIT_MS;
    // A client-only node is in nobody's routing table, so it needs no goodbye.
    if ((isVisitor && !hasHosted) || self.isClientOnly || routing.size === 0) return undefined;
    // The goodbye goes out over open sessions, so dial those of the NEIGHBOURS closest nodes that have none. A
    // connected node needs a request only if there is something to withdraw.
    const nodes = routing
      .closest(self.contact.key, routing.size)
      .filter((node, rank) => (pool.get(node) === undefined ? rank < NEIGHBOURS : hasHosted));
    if (nodes.length === 0) return undefined;
    const withdrawAllOrPing = (node: EncodedContact) =>
      hasHosted
        ? client.findNode(node, {
            target: { id: node.idBytes },
            exactWillDo: true,
            closing: { withdrawsAll: true },
          })
        : client.ping(node, node.idBytes);
    return Promise.race([
      Promise.allSettled(nodes.map(withdrawAllOrPing)),
      alarms.sleep(times.closeSilenceMs),
    ]);
  }

  close(): void {
    this.sender.close();
    this.receiver.close();
    this.#holdings.close();
  }

  /**
   * Whether this node may be a holder of the contact, and lacks it. A closing sender is trusted to have
   * chosen correctly, because our routing table may be full of nodes that are also closing.
   */
  #isWanted(contact: EncodedContact, isFromClosingNode: boolean): boolean {
    const { routing, contacts } = this.#deps;
    if (contacts.held.has(contact) || contacts.registrations.own(contact.id)?.equals(contact)) return false;
    if (!isFromClosingNode && routing.isTooFarToHold(contact.key, undefined, HOLDER_MARGIN)) return false;
    return !(contact.parse() instanceof Refusal);
  }
}
