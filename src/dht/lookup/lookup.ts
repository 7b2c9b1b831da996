// Kademlia's iterative FIND-NODE lookup (Maymounkov, Mazières 2002, §2.3) as a pure state machine. The caller
// asks for the next move, reports the replies and passes in the time.
//
// Parallelism is loose: up to alpha requests are in flight, and each reply triggers the next request. The
// lookup ends when the k closest live nodes have answered. A slow peer does not delay the next request, but
// the end waits for it, so that "not found" is reliable.
//
// If one holder's response is enough, the lookup asks a single likely holder, and sends no further request
// until that node answers or is late. This saves a find two requests.

import { ClosestList } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { compareDistance } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { ClosestQuota, type TransportsOf } from './closest-quota.js';
import type { Holders } from './holders.js';
import { LookupPeer } from './lookup-peer.js';

export interface LookupOptions {
  /** How many of the closest nodes must answer. */
  readonly k: number;
  /** The maximum number of requests in flight. */
  readonly alpha: number;
  /**
   * Once the alpha closest have answered, asks the rest of the k closest at once. That takes 1 round trip
   * instead of 6 or 7.
   */
  readonly burst?: boolean | undefined;
  /** Whether the lookup may end while late nodes have not answered. */
  readonly skipsLate?: boolean | undefined;
  /** How long to wait for a late node once half of the k closest have responded. Default: until it fails. */
  readonly patienceMs?: number | undefined;
  /** Set if one holder's response is enough. It tells the lookup which nodes probably hold the target. */
  readonly holders?: Holders | undefined;
  /** Our own key, if we can be a holder ourselves. */
  readonly own?: Key | undefined;
  readonly maxRequests: number;
  /** The most candidates to keep. The furthest are dropped first. */
  readonly maxCandidates: number;
  /** Set only on a node with several transports. "The k closest" then means k for each transport. */
  readonly transportsOf?: TransportsOf | undefined;
}

export type LookupMove =
  | { readonly type: 'ask'; readonly peer: LookupPeer }
  /** Report the peer as failed, although its request is still in flight. */
  | { readonly type: 'giveUp'; readonly peer: LookupPeer }
  /** Wait for a reply, a failure or the time `until`. */
  | { readonly type: 'wait'; readonly until: number | undefined }
  | { readonly type: 'end'; readonly reason: LookupEnd };

/** `closest`: the k closest have answered. `requests`: the budget is spent. `no-nodes`: no node answered. */
export type LookupEnd = 'closest' | 'requests' | 'no-nodes';

export class Lookup {
  readonly target: Key;
  requests = 0;
  answers = 0;
  readonly #options: LookupOptions;
  // The candidates and the nodes that have answered, closest first. At most maxCandidates.
  readonly #peers: ClosestList<LookupPeer>;
  // The nodes in `#peers` and all nodes that were asked. At most maxCandidates plus maxRequests.
  readonly #seen = new Map<ContactId, LookupPeer>();
  // Failed addresses by node. A node that has moved may still answer elsewhere. At most 2 × maxRequests.
  readonly #failed = new Map<ContactId, EncodedContact[]>();
  // The peers whose responses are pending. At most alpha (k in a burst), plus the late ones.
  readonly #inFlight = new Set<LookupPeer>();
  /** How many requests were refunded to the budget because their node was never dialled. At most maxRequests. */
  #refundedRequests = 0;
  /** While true, a request to a likely holder blocks further requests. False once one answers or is late. */
  #asksAlone: boolean;
  /** Whether a reply has contained the target. */
  #hasSeenTarget = false;

  constructor(target: Key, options: LookupOptions) {
    this.target = target;
    this.#options = options;
    this.#asksAlone = options.holders !== undefined;
    this.#peers = new ClosestList(target, options.maxCandidates);
  }

  /** The k closest nodes that have answered, closest first. */
  get closest(): readonly LookupPeer[] {
    return this.#peers.items.filter(({ state }) => state === 'answered').slice(0, this.#options.k);
  }

  /** Adds nodes to ask. `toldBy` is the peer whose reply listed them, and is absent for the start nodes. */
  addCandidates(contacts: Iterable<EncodedContact>, toldBy?: LookupPeer): void {
    for (const contact of contacts) {
      const known = this.#seen.get(contact.id);
      if (known === undefined) this.#add(contact, toldBy);
      else if (known.contact !== contact && !this.#hasFailedAtAddress(contact)) {
        known.addAlternative(contact, toldBy);
        if (known.state === 'late') this.#tryElsewhere(known);
      }
    }
  }

  #add(contact: EncodedContact, toldBy: LookupPeer | undefined): void {
    if (this.#hasFailedAtAddress(contact)) return;
    const peer = new LookupPeer(contact, toldBy, this.#options.holders?.isLikely(contact));
    // A full list evicts its furthest peer, which can be the new one.
    const evicted = this.#peers.add(peer);
    if (evicted === peer) return;
    this.#seen.set(contact.id, peer);
    if (evicted !== undefined && evicted.state === 'heard') this.#seen.delete(evicted.contact.id);
  }

  /**
   * Decides whether to ask a peer, wait, give up on a peer or end. Call it again after each `ask`. `now` is in
   * milliseconds.
   */
  next(now: number): LookupMove {
    this.#markLatePeers(now);
    const candidate = this.#candidate();
    if (candidate !== undefined && this.requests < this.#options.maxRequests) {
      if (!this.#hasRoom()) return { type: 'wait', until: this.#nextLateAt() };
      candidate.isAskedAlone = this.#asksAlone && candidate.isLikely;
      return { type: 'ask', peer: candidate };
    }
    if (this.#hasEnoughDenials() || this.#haveClosestAnswered())
      return { type: 'end', reason: this.answers === 0 ? 'no-nodes' : 'closest' };
    if (this.#inFlight.size === 0) return { type: 'end', reason: 'requests' };
    const until = this.#nextLateAt();
    return until === undefined ? this.#awaitLate(now) : { type: 'wait', until };
  }

  /** Marks overdue peers as late, and makes their next addresses candidates. */
  #markLatePeers(now: number): void {
    for (const peer of this.#inFlight) {
      if (peer.state !== 'asked' || peer.lateAt > now) continue;
      peer.state = 'late';
      if (peer.isLikely) this.#asksAlone = false;
      this.#tryElsewhere(peer);
    }
  }

  /** Records that the request was sent. From `lateAt` on, the peer counts as late. */
  recordRequest(peer: LookupPeer, lateAt: number): void {
    if (peer.state !== 'heard') return;
    peer.state = 'asked';
    peer.lateAt = lateAt;
    this.#inFlight.add(peer);
    this.requests++;
  }

  /**
   * Records a reply, even a late one. `all`: the nodes in the reply. `contacts`: those that may be asked.
   * Returns false if the peer has no request in flight.
   */
  recordResponse(
    peer: LookupPeer,
    contacts: Iterable<EncodedContact>,
    hasTarget = false,
    all: readonly EncodedContact[] = [],
  ): boolean {
    if (!this.#inFlight.delete(peer)) return false;
    this.#hasSeenTarget ||= hasTarget;
    peer.state = 'answered';
    if (this.#seen.get(peer.contact.id)?.state !== 'answered') this.#setCurrent(peer);
    if (peer.isLikely) this.#asksAlone = false;
    this.answers++;
    this.addCandidates(contacts, peer);
    peer.isHolder = this.#isHolder(peer, all);
    return true;
  }

  /** Makes a peer a candidate again, to ask for the neighbours that its first response omitted. */
  askAgain(peer: LookupPeer): void {
    peer.state = 'heard';
    this.answers--;
  }

  /**
   * Records a failure, and moves on to the node's next address, if any. `wasAsked` is false if the peer was not
   * even dialled. Returns false if the peer has no request in flight.
   */
  recordFailure(peer: LookupPeer, wasAsked = true): boolean {
    if (!this.#inFlight.delete(peer)) return false;
    if (!wasAsked && this.#refundedRequests < this.#options.maxRequests) {
      this.#refundedRequests++;
      this.requests--;
    }
    peer.state = 'failed';
    const { contact } = peer;
    this.#failed.set(contact.id, [...(this.#failed.get(contact.id) ?? []), contact]);
    const isTriedElsewhere = this.#seen.get(contact.id) !== peer;
    if (isTriedElsewhere || this.#tryElsewhere(peer)) return true;
    // The node has no untried address. Keep it only if a late request to an earlier address is still in flight.
    const { earlierLateEntry: lateBefore } = peer;
    if (lateBefore !== undefined) this.#setCurrent(lateBefore);
    else {
      this.#peers.remove(peer.key);
      this.#seen.delete(contact.id);
    }
    return true;
  }

  #hasFailedAtAddress(contact: EncodedContact): boolean {
    return this.#failed.get(contact.id)?.some((failed) => haveSameAddresses(failed, contact)) ?? false;
  }

  /** Makes the node's next untried address a candidate. Returns false if there is none. */
  #tryElsewhere(peer: LookupPeer): boolean {
    const next = peer.atNextAddress();
    if (next !== undefined) this.#setCurrent(next);
    return next !== undefined;
  }

  /**
   * A node has one `LookupPeer` for each address that is tried. This makes `peer` the one that the lookup
   * uses.
   */
  #setCurrent(peer: LookupPeer): void {
    this.#seen.set(peer.contact.id, peer);
    // Replace the node's entry only if it has one. Closer nodes may have evicted it from the list.
    if (this.#peers.remove(peer.key)) this.#peers.add(peer);
  }

  /** The closest unasked node among the k closest. Late nodes do not count among the k, except in a burst. */
  #candidate(): LookupPeer | undefined {
    const isBurst = this.#isBurst();
    const denials = this.#denials;
    if (isBurst && denials !== undefined) return this.#candidateForDenials(denials);
    const quota = this.#quota();
    for (const peer of this.#peers.items) {
      if (peer.state === 'late' && !isBurst) continue;
      if (quota.isFull) break;
      if (quota.take(peer) && peer.state === 'heard') return this.#preferConnected(peer);
    }
    return undefined;
  }

  /** How many "not found" responses end the lookup early. `undefined` if all k closest nodes must answer. */
  get #denials(): number | undefined {
    return this.#hasSeenTarget ? undefined : this.#options.holders?.denials;
  }

  /**
   * Picks the next node for a lookup that ends after `denials` "not found" responses. Returns `undefined` if that
   * many nodes have been asked already. Connected nodes come first. Next come nodes with a new referrer (the peer
   * that listed them), so that no single peer chooses all the nodes that we ask.
   */
  #candidateForDenials(denials: number): LookupPeer | undefined {
    const closest = this.#peers.items.slice(0, this.#options.k);
    const asked = closest.filter(({ state }) => state === 'answered' || state === 'asked');
    if (asked.length >= denials) return undefined;
    const heard = closest.filter(({ state }) => state === 'heard');
    const referrers = new Set(asked.map(({ toldBy }) => toldBy));
    return (
      heard.find(({ contact }) => this.#options.holders?.isConnected(contact)) ??
      heard.find(({ toldBy }) => !referrers.has(toldBy)) ??
      heard[0]
    );
  }

  /** Whether enough nodes have answered without the target. */
  #hasEnoughDenials(): boolean {
    const { k, alpha } = this.#options;
    const denials = this.#denials;
    if (denials === undefined || !this.#haveClosestAnswered(alpha)) return false;
    const answered = this.#peers.items.slice(0, k).filter(({ state }) => state === 'answered');
    return answered.length >= denials;
  }

  /** The closest likely holder with an open session, or else `first`. */
  #preferConnected(first: LookupPeer): LookupPeer {
    const { holders } = this.#options;
    if (!this.#asksAlone || holders === undefined) return first;
    for (const peer of this.#peers.items) {
      if (!peer.isLikely) break;
      if (peer.state === 'heard' && holders.isConnected(peer.contact)) return peer;
    }
    return first;
  }

  /** Whether another request may be sent now. */
  #hasRoom(): boolean {
    let awaited = 0;
    let likely = 0;
    for (const { state, isLikely } of this.#inFlight) {
      if (state !== 'asked') continue;
      awaited++;
      if (isLikely) likely++;
    }
    if (this.#asksAlone && likely > 0) return false;
    return awaited < (this.#isBurst() ? this.#options.k : this.#options.alpha);
  }

  /** Whether the `count` closest have all answered. */
  #haveClosestAnswered(count = this.#options.k): boolean {
    const quota = this.#quota(count);
    for (const peer of this.#peers.items) {
      if (quota.isFull) break;
      // With `skipsLate`, a late peer gives up its place to the next closest once `count` nodes have answered.
      if (peer.state === 'late' && this.#options.skipsLate && this.answers >= count) continue;
      if (quota.take(peer) && peer.state !== 'answered') return false;
    }
    return true;
  }

  /**
   * Whether the peer is among the k closest nodes. It is not if we know k closer nodes, or if its reply (`named`)
   * lists k closer nodes, even ones that have left. If our own node is closer, it counts as one of those k.
   */
  #isHolder(peer: LookupPeer, named: readonly EncodedContact[]): boolean {
    const { own, k, transportsOf } = this.#options;
    const isCloser = (key: Key) => compareDistance(this.target, key, peer.key) < 0;
    const count = own !== undefined && isCloser(own) ? k - 1 : k;
    // With several transports, closer nodes prove nothing: they may be the holders of another transport.
    const isCrowdedOut =
      transportsOf === undefined && named.filter(({ key }) => isCloser(key)).length >= count;
    return !isCrowdedOut && this.#isAmongClosest(peer, count);
  }

  #isAmongClosest(peer: LookupPeer, count: number): boolean {
    const quota = this.#quota(count);
    for (const other of this.#peers.items) {
      if (quota.isFull) return false;
      const isPlaced = quota.take(other);
      if (other === peer) return isPlaced;
    }
    return false;
  }

  /** A counter that admits the first `count` peers that it is offered. */
  #quota(count = this.#options.k): ClosestQuota {
    return new ClosestQuota(count, this.#options.transportsOf);
  }

  /** Whether the lookup has reached its final phase, in which it asks the remaining closest nodes all at once. */
  #isBurst(): boolean {
    const { alpha, burst } = this.#options;
    return burst === true && this.#haveClosestAnswered(alpha);
  }

  /**
   * The move when only late requests are in flight. If most nodes are late, the delay may be on our side, so
   * the lookup does not give up on any of them.
   */
  #awaitLate(now: number): LookupMove {
    const { k, patienceMs } = this.#options;
    const closest = this.#peers.items.slice(0, k);
    const late = closest.filter(({ state }) => state === 'late');
    if (patienceMs === undefined || late.length > closest.length / 2)
      return { type: 'wait', until: undefined };
    const oldest = this.#inFlight.values().next().value as LookupPeer;
    const until = oldest.lateAt + patienceMs;
    return until <= now ? { type: 'giveUp', peer: oldest } : { type: 'wait', until };
  }

  /** When the next request in flight becomes late. `undefined` if all are late already. */
  #nextLateAt(): number | undefined {
    let until: number | undefined;
    for (const { state, lateAt } of this.#inFlight) {
      if (state === 'asked' && (until === undefined || lateAt < until)) until = lateAt;
    }
    return until;
  }
}
