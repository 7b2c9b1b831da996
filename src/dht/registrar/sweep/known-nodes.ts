// The nodes that a sweep knows near its current position, sorted by key.

import { closestOf } from '../../../base/id/closest-list.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { Key } from '../../../base/id/key.js';
import { prefixOf } from '../../../base/id/prefix.js';
import { limits } from '../../../base/limits.js';
import { LatestMap } from '../../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { positionsIn, type Region, regionAround, shareOf } from './region.js';

/**
 * A region needs no lookup if this fraction of its estimated nodes is known, because their responses will
 * list the rest.
 */
const ENOUGH = 0.6;

interface Sorted {
  readonly nodes: readonly EncodedContact[];
  readonly prefixes: readonly number[];
}

export class KnownNodes {
  /**
   * The usable nodes. Each region's responses add to them, and `trimAround` trims them to limits.sweepNodes.
   */
  readonly #byId = new Map<ContactId, EncodedContact>();
  // The contact at which each node has failed. The node may still answer at another address.
  readonly #failed = new LatestMap<ContactId, EncodedContact>(limits.sweepNodes);
  // Nodes that should be holders but are unavailable. They lower the ack level of their region.
  readonly #missing = new LatestMap<ContactId, EncodedContact>(limits.sweepNodes);
  #sorted: Sorted | undefined;
  // The nodes in the finished regions, and the share of the key space that those cover.
  #sweptNodes = 0;
  #sweptShare = 0;

  get size(): number {
    return this.#byId.size;
  }

  add(contacts: Iterable<EncodedContact>): void {
    for (const contact of contacts) {
      if (this.#byId.has(contact.id) || this.#failed.get(contact.id)?.equals(contact)) continue;
      this.#byId.set(contact.id, contact);
      this.#sorted = undefined;
    }
  }

  /** Drops a node whose request has failed, and keeps `add` from accepting the same contact again. */
  dropFailed(contact: EncodedContact): void {
    if (this.#byId.delete(contact.id)) this.#sorted = undefined;
    this.#failed.set(contact.id, contact);
    this.markUnavailable(contact);
  }

  /** Counts the node as unavailable, for `unavailableIn`. */
  markUnavailable(contact: EncodedContact): void {
    this.#missing.set(contact.id, contact);
  }

  /** The number of unavailable nodes in the region. */
  unavailableIn({ first, last }: Region): number {
    let count = 0;
    for (const { id, key } of this.#missing.values()) {
      const prefix = prefixOf(key);
      if (prefix >= first && prefix <= last && !this.#byId.has(id)) count++;
    }
    return count;
  }

  /** The smallest region around a prefix that has `count` known nodes. */
  regionAround(prefix: number, count: number): Region {
    return regionAround(prefix, this.#inOrder().prefixes, count);
  }

  in(region: Region): readonly EncodedContact[] {
    const { nodes, prefixes } = this.#inOrder();
    return nodes.slice(...positionsIn(region, prefixes));
  }

  /** Counts a finished region towards the estimate of the node density. */
  onSwept(region: Region): void {
    this.#sweptNodes += this.in(region).length;
    this.#sweptShare += shareOf(region);
  }

  /** Whether enough of the region's nodes are known, judged by the node density of the finished regions. */
  covers(region: Region): boolean {
    const nodes = this.in(region).length;
    if (this.#sweptShare === 0 || nodes === 0) return false;
    return nodes >= (ENOUGH * this.#sweptNodes * shareOf(region)) / this.#sweptShare;
  }

  /** Called when the sweep moves on to `key`. If too many nodes are known, drops those furthest from it. */
  trimAround(key: Key): void {
    if (this.#byId.size <= limits.sweepNodes) return;
    const near = closestOf(key, this.#byId.values(), limits.sweepNodes);
    this.#byId.clear();
    this.#sorted = undefined;
    this.add(near);
  }

  #inOrder(): Sorted {
    if (this.#sorted !== undefined) return this.#sorted;
    const nodes = [...this.#byId.values()].sort((a, b) => prefixOf(a.key) - prefixOf(b.key));
    this.#sorted = { nodes, prefixes: nodes.map(({ key }) => prefixOf(key)) };
    return this.#sorted;
  }
}
