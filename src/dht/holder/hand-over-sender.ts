// Hands on what this node holds: to nodes that have joined, and to those that take the place of nodes that are gone (Maymounkov, Mazières
// 2002, §2.5). Otherwise a contact has a copy less with each holder that goes, until its host announces it again.

import type { ContactId } from '../../base/id/contact-id.js';
import { compareDistance } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { batchesOf } from '../../base/wire/frames.js';
import type { HandedOver } from '../../base/wire/messages.js';
import { type HeldContact, lifetimeMsOf } from '../contacts/held-contacts.js';
import { type Changes, newHoldersOf } from './new-holders.js';

export interface HandOverSenderParts {
  readonly now: () => number;
  readonly alarms: Alarms;
  readonly own: () => EncodedContact;
  readonly k: number;
  /** The verified nodes closest to a key, closest first. */
  readonly closest: (key: Key, count: number) => readonly EncodedContact[];
  /** Whether the node is verified. */
  readonly isKnown: (node: EncodedContact) => boolean;
  /** What is held for others, and for how long. May change while it is gone through. */
  readonly held: () => Iterable<HeldContact>;
  /** @throws as a request. */
  readonly tell: (node: EncodedContact, handedOver: readonly HandedOver[]) => Promise<unknown>;
}

/** Changes within this time are dealt with together: nodes come in crowds, and are verified meanwhile. */
const GATHER_MS = 2_000;
/** For so long after it has joined, a node may still be taking over what it is to hold. */
const SETTLING_MS = 10_000;
/** A node that joins again and again is served once in this time. */
const SERVED_MS = 30_000;
/** How many of the nodes closest to a newcomer look through what they hold. The first of them has nearly all that the newcomer needs. */
const SERVING = 3;
/**
 * So many holders hand over each part of a set. One of them may be dead, or lack parts itself. A newcomer that
 * lacks a contact is passed over by finds, but one that lacks a part answers with an incomplete set.
 */
const SERVING_PARTS = 3;
/** Of how many nodes around this one, in multiples of k, it matters that they go: further ones hardly ever hold the same contacts. */
const AROUND = 3;
/** With less than this share of its lifetime left, a contact is about to be renewed, or its host has failed to do so. */
const MIN_LEFT = 0.5;
/** Contacts that are looked at in one turn of the event loop. */
const SLICE = 256;
/** Before each contact: its remaining time, and its length. */
const HEAD_BYTES = 6;

export class HandOverSender {
  readonly #parts: HandOverSenderParts;
  // When nodes joined that have done so lately. Bounded by limits.changesRemembered: later ones are left to the hosts.
  readonly #joinedAt = new LazyMap<ContactId, number>();
  // Those of them that are still to be served. Bounded likewise.
  readonly #unserved = new LazyMap<ContactId, EncodedContact>();
  // Bounded by limits.changesRemembered.
  readonly #gone = new LazyMap<ContactId, EncodedContact>();
  #alarm: Alarm | undefined;
  #isRunning = false;
  #isClosed = false;

  constructor(parts: HandOverSenderParts) {
    this.#parts = parts;
  }

  /** The node says that it is joining. */
  joined(node: EncodedContact): void {
    if (this.#joinedAt.has(node.id) || this.#joinedAt.size >= limits.changesRemembered) return;
    this.#joinedAt.set(node.id, this.#parts.now());
    this.#unserved.set(node.id, node);
    this.#runSoon();
  }

  /** The node has left the table. */
  left(node: EncodedContact): void {
    const { own, k } = this.#parts;
    if (this.#gone.size >= limits.changesRemembered) return;
    if (!this.#isAmongClosest(node.key, own().key, AROUND * k)) return;
    this.#gone.set(node.id, node);
    this.#runSoon();
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
  }

  #runSoon(): void {
    if (this.#isClosed || this.#isRunning) return;
    this.#alarm ??= this.#parts.alarms.after(GATHER_MS, () => void this.#run());
  }

  async #run(): Promise<void> {
    this.#alarm = undefined;
    this.#isRunning = true;
    const changes = this.#takeChanges();
    if (changes !== undefined) await this.#handOver(changes);
    this.#isRunning = false;
    if (this.#unserved.size + this.#gone.size > 0) this.#runSoon();
  }

  /** `undefined` where they are for other nodes to deal with. */
  #takeChanges(): Changes | undefined {
    const { now, own, isKnown } = this.#parts;
    const settling = new Set<ContactId>();
    for (const [id, at] of this.#joinedAt) {
      if (now() - at >= SERVED_MS) this.#joinedAt.delete(id);
      if (now() - at < SETTLING_MS) settling.add(id);
      else this.#unserved.delete(id);
    }
    // The others have not answered at their address yet.
    const joined = [...this.#unserved.values()].filter(isKnown);
    for (const { id } of joined) this.#unserved.delete(id);
    const gone = [...this.#gone.values()].filter((node) => !isKnown(node)).map(({ key }) => key);
    this.#gone.clear();
    // The newcomer itself is known, too.
    const isServing = joined.some(({ key }) => this.#isAmongClosest(own().key, key, SERVING + 1));
    return isServing || gone.length > 0
      ? { joined: new Set(joined.map(({ id }) => id)), settling, gone }
      : undefined;
  }

  /** Whether fewer than `count` known nodes are closer to the target than `key`. */
  #isAmongClosest(key: Key, target: Key, count: number): boolean {
    const furthest = this.#parts.closest(target, count)[count - 1];
    return furthest === undefined || compareDistance(target, key, furthest.key) < 0;
  }

  async #handOver(changes: Changes): Promise<void> {
    const { own, k, closest, held, alarms } = this.#parts;
    // Bounded by k nodes and SLICE contacts for each.
    const lists = new Map<EncodedContact, HandedOver[]>();
    let looked = 0;
    for (const { contact, ttlMs, isPart } of held()) {
      const isRenewed = ttlMs >= MIN_LEFT * lifetimeMsOf(contact);
      const handedOver = { contact, ttlSeconds: Math.floor(ttlMs / 1_000) };
      const servers = isPart ? SERVING_PARTS : 1;
      const holders = isRenewed
        ? newHoldersOf(contact, own(), closest(contact.key, k), k, changes, servers)
        : [];
      for (const node of holders) lists.set(node, [...(lists.get(node) ?? []), handedOver]);
      contact.forgetParsed();
      if (++looked % SLICE > 0) continue;
      await this.#tell(lists);
      await new Promise<void>((resolve) => void alarms.after(0, resolve));
      if (this.#isClosed) return;
    }
    await this.#tell(lists);
  }

  /** Empties the lists. A node that does not answer is left to the hosts. */
  async #tell(lists: Map<EncodedContact, readonly HandedOver[]>): Promise<void> {
    const tellOne = async ([node, list]: [EncodedContact, readonly HandedOver[]]) => {
      const bytesOf = ({ contact }: HandedOver) => HEAD_BYTES + contact.bytes.length;
      try {
        for (const handedOver of batchesOf(limits.partsBytes, list, bytesOf))
          await this.#parts.tell(node, handedOver);
      } catch {
        // It is slow, or gone as well.
      }
    };
    const told = Promise.all(Array.from(lists, tellOne));
    lists.clear();
    await told;
  }
}
