// What a host knows of the nodes around its ids. The holders of an id are computed from this map when the id is sent. So a
// name takes no memory here, and a node that comes or goes touches no name.
//
// A *region* is the largest range of keys with a common prefix that has fewer than k known nodes. One lookup of any key in
// it names them all, and the nearest ones beyond. The region then counts as *surveyed*, and its ids need no lookup. A region
// that splits or merges is a new one.
//
// Invariant: all knowledge expires before the next regular republish, which therefore repeats the lookups.

import type { ContactId } from '../../../../base/id/contact-id.ts';
import { PREFIX_BITS, prefixOf } from '../../../../base/id/prefix.ts';
import { limits } from '../../../../base/limits.ts';
import { LatestMap } from '../../../../base/runtime/latest-map.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import { haveSameAddresses } from '../../../../base/wire/addresses.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import { isDialableWith } from '../../../../base/wire/reach.ts';
import type { ChoosingDeps } from './deps.ts';

export interface KnownNode {
  readonly node: EncodedContact;
  /** The first bits of its key. */
  readonly prefix: number;
  /** When it was last named, or has responded. */
  heardAt: number;
  /** When it has last responded to contacts of ours. Absent if we have sent it none. */
  respondedAt: number | undefined;
}

type HolderMapDeps = Pick<ChoosingDeps, 'options' | 'self' | 'routing' | 'lookupRunner'>;

const VALID_MS = limits.republishMs / 2;

export class HolderMap {
  /** Changes whenever a node is added, moved or removed. */
  version = 0;
  readonly #deps: HolderMapDeps;
  // `trim` bounds it by limits.knownHolders.
  readonly #byId = new LazyMap<ContactId, KnownNode>();
  readonly #surveyedAt = new LatestMap<number, number>(limits.knownHolders);
  #sorted: readonly (readonly KnownNode[])[] | undefined;

  constructor(deps: HolderMapDeps) {
    this.#deps = deps;
  }

  /** The nodes of each of our transports, by key. An id has separate holders on each. */
  get byTransport(): readonly (readonly KnownNode[])[] {
    if (this.#sorted !== undefined) return this.#sorted;
    const all = [...this.#byId.values()].sort((a, b) => a.prefix - b.prefix);
    const names = [...this.#deps.self.transportNames];
    const dialableWith = (name: string) => all.filter(({ node }) => isDialableWith(new Set([name]), node));
    this.#sorted = names.length === 1 ? [all] : names.map(dialableWith);
    return this.#sorted;
  }

  /** Adds nodes that the routing table or a response has named. */
  learn(nodes: Iterable<EncodedContact>): void {
    const now = this.#now;
    for (const node of nodes) {
      const known = this.#byId.get(node.id);
      if (known !== undefined && isAtSamePlace(known, node)) known.heardAt = now;
      else if (known === undefined || this.#hasMoved(known, node)) this.#set(node, known);
    }
  }

  /** The node has responded at its addresses. */
  onResponse(node: EncodedContact): void {
    const known = this.#byId.get(node.id);
    if (known !== undefined && isAtSamePlace(known, node)) known.heardAt = this.#now;
    else this.#set(node, known);
  }

  /** Any peer can name an address, so it replaces another only if we have verified it, or the other has failed. */
  #hasMoved(known: KnownNode, named: EncodedContact): boolean {
    const { lookupRunner, routing } = this.#deps;
    return lookupRunner.isEligible(named) && (routing.has(named) || !lookupRunner.isEligible(known.node));
  }

  #set(node: EncodedContact, former: KnownNode | undefined): void {
    if (node.id === this.#deps.self.contact.id) return;
    this.#byId.set(node.id, {
      node,
      prefix: prefixOf(node.key),
      heardAt: this.#now,
      respondedAt: former?.respondedAt,
    });
    this.#onChanged();
  }

  forget({ id }: EncodedContact): void {
    if (this.#byId.delete(id)) this.#onChanged();
  }

  /** Picks one item for each region in which the items lie. */
  byRegion<Item extends { readonly prefix: number }>(items: readonly Item[]): Map<number, Item> {
    return new Map(items.map((item) => [this.#regionOf(item.prefix), item]));
  }

  /** The key's region, as a 1 followed by its prefix. Of several transports, the one with the most nodes there decides. */
  #regionOf(prefix: number): number {
    let bits = 0;
    for (const nodes of this.byTransport)
      bits = Math.max(bits, regionBits(nodes, prefix, this.#deps.options.k));
    return 2 ** bits + Math.floor(prefix / 2 ** (PREFIX_BITS - bits));
  }

  isSurveyed(region: number): boolean {
    return this.#now - (this.#surveyedAt.get(region) ?? -Infinity) < VALID_MS;
  }

  onSurveyed(prefix: number): void {
    this.#surveyedAt.set(this.#regionOf(prefix), this.#now);
  }

  /** Makes the next sends look for their holders again. */
  doubt(): void {
    this.#surveyedAt.clear();
  }

  /** Drops what has expired, and the nodes that were added first if there are too many. */
  trim(): void {
    const expiry = this.#now - VALID_MS;
    const isTooLarge = this.#byId.size > limits.knownHolders;
    if (isTooLarge) this.doubt();
    for (const { node, heardAt } of this.#byId.values())
      if (heardAt <= expiry || (isTooLarge && this.#byId.size > limits.knownHolders / 2)) this.forget(node);
    if (this.#byId.size === 0) this.doubt();
  }

  get isFull(): boolean {
    return this.#byId.size > limits.knownHolders;
  }

  #onChanged(): void {
    this.#sorted = undefined;
    this.version++;
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }
}

function isAtSamePlace({ node }: KnownNode, other: EncodedContact): boolean {
  return node.equals(other) || haveSameAddresses(node, other);
}

/** Passes the sorted nodes to `visit`, closest to `prefix` first, until that returns true. Returns whether it did. */
export function visitClosest(
  nodes: readonly KnownNode[],
  prefix: number,
  visit: (known: KnownNode) => boolean,
  start = 0,
  end = nodes.length,
  bit = PREFIX_BITS - 1,
): boolean {
  if (end - start <= 1 || bit < 0) {
    for (let i = start; i < end; i++) if (visit(nodes[i] as KnownNode)) return true;
    return false;
  }
  const middle = firstWithBit(nodes, bit, start, end);
  const isHigh = ((prefix >>> bit) & 1) === 1;
  return (
    visitClosest(nodes, prefix, visit, isHigh ? middle : start, isHigh ? end : middle, bit - 1) ||
    visitClosest(nodes, prefix, visit, isHigh ? start : middle, isHigh ? middle : end, bit - 1)
  );
}

/** How many leading bits of `prefix` it takes until fewer than `k` of the sorted nodes share them. */
function regionBits(nodes: readonly KnownNode[], prefix: number, k: number): number {
  let bits = 0;
  for (let start = 0, end = nodes.length; end - start >= k && bits < PREFIX_BITS; bits++) {
    const bit = PREFIX_BITS - 1 - bits;
    const middle = firstWithBit(nodes, bit, start, end);
    if (((prefix >>> bit) & 1) === 1) start = middle;
    else end = middle;
  }
  return bits;
}

/** A binary search among nodes that agree in all higher bits. */
function firstWithBit(nodes: readonly KnownNode[], bit: number, start: number, end: number): number {
  while (start < end) {
    const middle = (start + end) >>> 1;
    if ((((nodes[middle] as KnownNode).prefix >>> bit) & 1) === 0) start = middle + 1;
    else end = middle;
  }
  return start;
}
