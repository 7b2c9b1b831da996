// The iterative FIND-NODE walk (Maymounkov, Mazières 2002, §2.3) as a pure state machine: no socket, timer or promise. It is
// asked what to do next and told what came back; time comes in as a number.
//
// Loose form: at most alpha requests in flight, the next goes out with each reply. The walk ends when the k closest nodes known
// that did not fail have answered, not when a round brings nothing closer. A peer slower than its own usual time does not hold
// up the next request; only the end waits for it, since "nobody has it" must be true.
//
// Where one holder is enough, a node that most likely is one is asked alone, until one has denied it. That saves a find two requests. The
// caller may also say how many of the k closest have to deny it.

import { ClosestList } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { compareDistance } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { ClosestQuota, type KindsOf } from './closest-quota.js';
import type { Holders } from './holders.js';
import { LookupPeer } from './lookup-peer.js';

export interface LookupOptions {
  /** How many of the closest must have answered. */
  readonly k: number;
  /** Most requests in flight. */
  readonly alpha: number;
  /** Once the alpha closest have answered, all others of the k closest are asked at once: 1 round trip in place of 6 or 7. */
  readonly burst?: boolean | undefined;
  /** Where one holder will do. */
  readonly holders?: Holders | undefined;
  /** The key of the node that looks, where it may be one of the k closest itself. */
  readonly own?: Key | undefined;
  /** Most requests in all. */
  readonly maxRequests: number;
  /** Most nodes remembered as candidates; the furthest are forgotten. */
  readonly maxCandidates: number;
  /** Set when the k closest of each kind must answer. Absent: the k closest of all kinds. */
  readonly kindsOf?: KindsOf | undefined;
}

export type LookupMove =
  | { readonly type: 'ask'; readonly peer: LookupPeer }
  /** Nothing to do before a reply, a failure, or this moment. */
  | { readonly type: 'wait'; readonly until: number | undefined }
  | { readonly type: 'end'; readonly reason: LookupEnd };

/** `closest`: the k closest have answered. `requests`: the budget is spent. `nobody`: there is, or was, nobody to ask. */
export type LookupEnd = 'closest' | 'requests' | 'no-nodes';

export class Lookup {
  readonly target: Key;
  readonly #options: LookupOptions;
  // Nodes that may be asked or have answered, closest first. Bounded by maxCandidates.
  readonly #peers: ClosestList<LookupPeer>;
  // The nodes that are in the list, or were asked. Bounded by maxCandidates and maxRequests.
  readonly #seen = new Map<ContactId, LookupPeer>();
  // What not to ask again. By address and not by id: a node that has moved fails where it was, and others may know where it is. Bounded
  // by twice maxRequests.
  readonly #failed = new Map<ContactId, EncodedContact[]>();
  // Bounded by alpha, in a burst by k, and by those that have become late.
  readonly #inFlight = new Set<LookupPeer>();
  #requests = 0;
  /** Nodes that may not be dialled. They cost no request, up to maxRequests of them. */
  #freeFailures = 0;
  #answers = 0;
  /** A node that was most likely a holder is none: from then on alpha nodes are asked at once. */
  #hasDenied: boolean;
  /** A node has the target, and the caller wants to hear more. */
  #isHeld = false;

  constructor(target: Key, options: LookupOptions) {
    this.target = target;
    this.#options = options;
    this.#hasDenied = options.holders === undefined;
    this.#peers = new ClosestList(target, options.maxCandidates);
  }

  get requests(): number {
    return this.#requests;
  }

  get answers(): number {
    return this.#answers;
  }

  /** The closest that answered, at most k, closest first. */
  get closest(): readonly LookupPeer[] {
    return this.#peers.items.filter(({ state }) => state === 'answered').slice(0, this.#options.k);
  }

  /** Adds nodes that `toldBy` named, or that were known before. */
  hear(contacts: Iterable<EncodedContact>, toldBy?: LookupPeer): void {
    for (const contact of contacts) {
      const known = this.#seen.get(contact.id);
      if (known === undefined) this.#add(contact, toldBy);
      else if (known.contact !== contact && !this.#hasFailed(contact)) {
        known.hear(contact, toldBy);
        if (known.state === 'late') this.#tryElsewhere(known);
      }
    }
  }

  #add(contact: EncodedContact, toldBy: LookupPeer | undefined): void {
    if (this.#hasFailed(contact)) return;
    const peer = new LookupPeer(contact, toldBy, this.#options.holders?.isLikely(contact));
    const out = this.#peers.add(peer);
    if (out === peer) return;
    this.#seen.set(contact.id, peer);
    if (out !== undefined && out.state === 'heard') this.#seen.delete(out.contact.id);
  }

  /** What to do now. To be called again after each `ask`. `now`: the runtime's milliseconds. */
  next(now: number): LookupMove {
    for (const peer of this.#inFlight) {
      if (peer.state !== 'asked' || peer.lateAt > now) continue;
      peer.state = 'late';
      this.#tryElsewhere(peer);
    }
    const candidate = this.#candidate();
    if (candidate !== undefined && this.#requests < this.#options.maxRequests) {
      return this.#hasRoom() ? { type: 'ask', peer: candidate } : { type: 'wait', until: this.#nextLate() };
    }
    if (this.#isDenied() || this.#isSettled())
      return { type: 'end', reason: this.#answers === 0 ? 'no-nodes' : 'closest' };
    if (this.#inFlight.size > 0) return { type: 'wait', until: this.#nextLate() };
    return { type: 'end', reason: 'requests' };
  }

  /** The request that `next` wanted has left. `lateAt`: when the peer is slower than its usual. */
  asked(peer: LookupPeer, lateAt: number): void {
    if (peer.state !== 'heard') return;
    peer.state = 'asked';
    peer.lateAt = lateAt;
    // A node that others have named is asked for its neighbours, too: our table knows few nodes there.
    peer.exactWillDo = peer.isLikely && peer.toldBy === undefined && !this.#hasDenied;
    this.#inFlight.add(peer);
    this.#requests++;
  }

  /**
   * The peer named these. `hasTarget`: and has what is looked for. `all`: what it named, with nodes that are not to be asked; default none. Late
   * answers count like any other; a second one changes nothing and returns false.
   */
  answered(
    peer: LookupPeer,
    contacts: Iterable<EncodedContact>,
    hasTarget = false,
    all: readonly EncodedContact[] = [],
  ): boolean {
    if (!this.#inFlight.delete(peer)) return false;
    this.#isHeld ||= hasTarget;
    peer.state = 'answered';
    if (this.#seen.get(peer.contact.id)?.state !== 'answered') this.#setCurrent(peer);
    if (peer.isLikely) this.#hasDenied = true;
    this.#answers++;
    this.hear(contacts, peer);
    peer.isHolder = this.#isHolder(peer, all);
    return true;
  }

  /** The peer has answered, and is to be asked once more, then for its neighbours. */
  again(peer: LookupPeer): void {
    peer.state = 'heard';
    this.#answers--;
  }

  /** The peer did not answer, or could not be reached. `wasAsked`: false when it may not be dialled, which costs no request. */
  failed(peer: LookupPeer, wasAsked = true): boolean {
    if (!this.#inFlight.delete(peer)) return false;
    if (!wasAsked && this.#freeFailures < this.#options.maxRequests) {
      this.#freeFailures++;
      this.#requests--;
    }
    peer.state = 'failed';
    const { contact } = peer;
    this.#failed.set(contact.id, [...(this.#failed.get(contact.id) ?? []), contact]);
    if (this.#seen.get(contact.id) !== peer || this.#tryElsewhere(peer)) return true;
    const { lateBefore } = peer;
    if (lateBefore !== undefined) this.#setCurrent(lateBefore);
    else {
      this.#peers.remove(peer.key);
      this.#seen.delete(contact.id);
    }
    return true;
  }

  #hasFailed(contact: EncodedContact): boolean {
    return this.#failed.get(contact.id)?.some((failed) => haveSameAddresses(failed, contact)) ?? false;
  }

  /** Has the node asked at another address that was named, if there is one. */
  #tryElsewhere(peer: LookupPeer): boolean {
    const next = peer.elsewhere();
    if (next !== undefined) this.#setCurrent(next);
    return next !== undefined;
  }

  /** Of several requests to one node, this is the one that counts. */
  #setCurrent(peer: LookupPeer): void {
    this.#seen.set(peer.contact.id, peer);
    // A node that was pushed out by closer ones does not come back.
    if (this.#peers.remove(peer.key)) this.#peers.add(peer);
  }

  /**
   * The closest that was not asked, among the k closest. A late node does not count: the next one takes its place. In a burst, which
   * asks for nothing but to be sure, all are waited for anyway.
   */
  #candidate(): LookupPeer | undefined {
    const isBurst = this.#isBurst();
    const denials = this.#denials;
    if (isBurst && denials !== undefined) return this.#nextToDeny(denials);
    const quota = this.#quota();
    for (const peer of this.#peers.items) {
      if (peer.state === 'late' && !isBurst) continue;
      if (quota.isFull) break;
      if (quota.take(peer) && peer.state === 'heard') return this.#preferConnected(peer);
    }
    return undefined;
  }

  /** How many of the k closest have to deny the target. `undefined`: all of them. */
  get #denials(): number | undefined {
    return this.#isHeld ? undefined : this.#options.holders?.denials;
  }

  /**
   * The next of the k closest, while fewer than `denials` of them have answered or are about to: one at hand, or else one that was named by a node
   * which has named none of these, so that no node chooses all that are asked.
   */
  #nextToDeny(denials: number): LookupPeer | undefined {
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

  /** Whether enough nodes have denied the target. */
  #isDenied(): boolean {
    const { k, alpha } = this.#options;
    const denials = this.#denials;
    if (denials === undefined || !this.#isSettled(alpha)) return false;
    const answered = this.#peers.items.slice(0, k).filter(({ state }) => state === 'answered');
    return answered.length >= denials;
  }

  /** The closest likely holder that can be asked without a dial; `first` where there is none. */
  #preferConnected(first: LookupPeer): LookupPeer {
    const { holders } = this.#options;
    if (this.#hasDenied || holders === undefined) return first;
    for (const peer of this.#peers.items) {
      if (!peer.isLikely) break;
      if (peer.state === 'heard' && holders.isConnected(peer.contact)) return peer;
    }
    return first;
  }

  /** Whether one more may be in flight. */
  #hasRoom(): boolean {
    let awaited = 0;
    let likely = 0;
    for (const { state, isLikely } of this.#inFlight) {
      if (state !== 'asked') continue;
      awaited++;
      if (isLikely) likely++;
    }
    if (!this.#hasDenied && likely > 0) return false;
    return awaited < (this.#isBurst() ? this.#options.k : this.#options.alpha);
  }

  /** Whether the `count` closest have all answered. */
  #isSettled(count = this.#options.k): boolean {
    const quota = this.#quota(count);
    for (const peer of this.#peers.items) {
      if (quota.isFull) break;
      if (quota.take(peer) && peer.state !== 'answered') return false;
    }
    return true;
  }

  /**
   * Whether it is among the k closest, by what is known here and by what it has `named`: of a node that has gone, it may not have heard yet. The node
   * that looks may be one of the closest itself.
   */
  #isHolder(peer: LookupPeer, named: readonly EncodedContact[]): boolean {
    const { own, k, kindsOf } = this.#options;
    const isCloser = (key: Key) => compareDistance(this.target, key, peer.key) < 0;
    const count = own !== undefined && isCloser(own) ? k - 1 : k;
    const isFormer = kindsOf === undefined && named.filter(({ key }) => isCloser(key)).length >= count;
    return !isFormer && this.#isPlaced(peer, count);
  }

  /** Whether it is among the `count` closest. */
  #isPlaced(peer: LookupPeer, count: number): boolean {
    const quota = this.#quota(count);
    for (const other of this.#peers.items) {
      if (quota.isFull) return false;
      const isPlaced = quota.take(other);
      if (other === peer) return isPlaced;
    }
    return false;
  }

  #quota(count = this.#options.k): ClosestQuota {
    return new ClosestQuota(count, this.#options.kindsOf);
  }

  #isBurst(): boolean {
    const { alpha, burst } = this.#options;
    return burst === true && this.#isSettled(alpha);
  }

  #nextLate(): number | undefined {
    let until: number | undefined;
    for (const { state, lateAt } of this.#inFlight) {
      if (state === 'asked' && (until === undefined || lateAt < until)) until = lateAt;
    }
    return until;
  }
}
