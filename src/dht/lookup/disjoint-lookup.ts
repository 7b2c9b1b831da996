// A lookup over disjoint paths (S/Kademlia: Baumgart, Mies 2007, §4.4). A lying node can spoil only one path.
//
// When a path comes to a node that another path has asked, it treats that node as having replied with no
// contacts. So each path needs fewer than k real replies. This finds the target as often as requiring k real
// replies on each path, with a third to a half of the requests.

import { ClosestList } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Key } from '../../base/id/key.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { Lookup, type LookupMove, type LookupOptions } from './lookup.js';
import type { LookupPeer } from './lookup-peer.js';
import type { LookupMachine } from './run-lookup.js';

export class DisjointLookup implements LookupMachine {
  readonly #paths: readonly Lookup[];
  readonly #options: LookupOptions;
  readonly #target: Key;
  // The requests of all paths, by node. A node has one per address tried. At most maxRequests in total.
  readonly #used = new Map<ContactId, LookupPeer[]>();
  // The path that sent each request in flight. At most one entry per request.
  readonly #pathOf = new Map<LookupPeer, Lookup>();
  // How often a path skipped a node that another path had asked. Paths count each skip as an answered request,
  // so the totals subtract this number.
  #skipped = 0;
  #turn = 0;

  /** All paths share `options.maxRequests`. Each path asks one node at a time. */
  constructor(target: Key, paths: number, options: LookupOptions) {
    this.#target = target;
    this.#options = options;
    this.#paths = Array.from({ length: paths }, () => new Lookup(target, { ...options, alpha: 1 }));
  }

  /** Distributes the start nodes over the paths, round-robin. */
  addCandidates(contacts: Iterable<EncodedContact>): void {
    let dealt = 0;
    for (const contact of contacts) this.#paths[dealt++ % this.#paths.length]?.addCandidates([contact]);
  }

  get requests(): number {
    return this.#paths.reduce((sum, { requests }) => sum + requests, 0) - this.#skipped;
  }

  get answers(): number {
    return this.#paths.reduce((sum, { answers }) => sum + answers, 0) - this.#skipped;
  }

  /** The k closest nodes that have answered on any path. */
  get closest(): readonly LookupPeer[] {
    const all = new ClosestList<LookupPeer>(this.#target, this.#options.k);
    for (const path of this.#paths)
      for (const peer of path.closest) if (this.#used.get(peer.contact.id)?.includes(peer)) all.add(peer);
    return all.items;
  }

  /** Offers each path a turn, and returns the first request. If no path can send one, waits or ends. */
  next(now: number): LookupMove {
    let until: number | undefined;
    let waiting = false;
    for (let i = 0; i < this.#paths.length; i++) {
      const path = this.#paths[this.#turn++ % this.#paths.length] as Lookup;
      const move = this.#advancePath(path, now);
      if (move.type === 'ask' && this.requests < this.#options.maxRequests) {
        this.#pathOf.set(move.peer, path);
        return move;
      }
      // The budget is spent. Wait only for the requests in flight.
      if (move.type === 'ask') waiting ||= this.#pathOf.size > 0;
      if (move.type === 'wait') {
        waiting = true;
        if (move.until !== undefined && (until === undefined || move.until < until)) until = move.until;
      }
    }
    if (waiting) return { type: 'wait', until };
    if (this.answers === 0) return { type: 'end', reason: 'no-nodes' };
    return { type: 'end', reason: this.requests < this.#options.maxRequests ? 'closest' : 'requests' };
  }

  recordRequest(peer: LookupPeer, lateAt: number): void {
    const { id } = peer.contact;
    this.#used.set(id, [...(this.#used.get(id) ?? []), peer]);
    this.#pathOf.get(peer)?.recordRequest(peer, lateAt);
  }

  recordResponse(peer: LookupPeer, contacts: Iterable<EncodedContact>): boolean {
    const path = this.#pathOf.get(peer);
    this.#pathOf.delete(peer);
    return path?.recordResponse(peer, contacts) ?? false;
  }

  recordFailure(peer: LookupPeer, wasAsked?: boolean): boolean {
    const path = this.#pathOf.get(peer);
    this.#pathOf.delete(peer);
    return path?.recordFailure(peer, wasAsked) ?? false;
  }

  /** The path's next move. Skips the nodes that other paths have asked. */
  #advancePath(path: Lookup, now: number): LookupMove {
    for (;;) {
      const move = path.next(now);
      const used = move.type === 'ask' ? this.#earlierRequestTo(move.peer.contact) : undefined;
      if (move.type !== 'ask' || used === undefined) return move;
      path.recordRequest(move.peer, now);
      // The node has failed at this address. This path may know another address for it.
      if (used.state === 'failed') path.recordFailure(move.peer, false);
      else {
        path.recordResponse(move.peer, []);
        this.#skipped++;
      }
    }
  }

  /** Any path's earlier request to the node, if it was answered or went to the address in `contact`. */
  #earlierRequestTo(contact: EncodedContact): LookupPeer | undefined {
    return this.#used
      .get(contact.id)
      ?.find((peer) => peer.state === 'answered' || haveSameAddresses(peer.contact, contact));
  }
}
