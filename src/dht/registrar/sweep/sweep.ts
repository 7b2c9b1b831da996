// Tells the holders of many ids: along the order of their keys, region by region, each node in as few FIND-NODEs as fit.
//
// Each told node is asked as well, half of them for the nodes of their own region, so that the k closest to each key have all answered and
// named nobody closer before the region is left; the other half for those of the next, where a walk is needed only if they do not know
// enough of them. What is sent is little more than a request for each node that holds anything (bench: `announce`).

import type { Runtime } from '../../../base/contracts/runtime.js';
import { type DisgoverError, isContactRefused } from '../../../base/errors.js';
import { bytesOfContactId, type ContactId } from '../../../base/id/contact-id.js';
import { type Key, keyOf } from '../../../base/id/key.js';
import { prefixOf } from '../../../base/id/prefix.js';
import { limits } from '../../../base/limits.js';
import { type Abortable, abortable } from '../../../base/runtime/abort.js';
import type { Alarms } from '../../../base/runtime/alarms.js';
import { Semaphore } from '../../../base/runtime/semaphore.js';
import { awaitedSlices, type InSlice } from '../../../base/runtime/time-slicer.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { framesOf } from '../../../base/wire/frames.js';
import type { Nodes } from '../../../base/wire/messages.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import type { LookupRunner } from '../../lookup/lookup-runner.js';
import type { AckLevel } from '../ack-level.js';
import { hearingOf } from '../publish/acks.js';
import { toldOfWithdrawal } from '../publish/announce.js';
import { Density } from './density.js';
import { KeyOrder } from './key-order.js';
import { KnownNodes } from './known-nodes.js';
import type { Region } from './region.js';
import { RegionSweep } from './region-sweep.js';

export interface SweepParts {
  readonly runtime: Runtime;
  readonly lookupRunner: LookupRunner;
  readonly alarms: Alarms;
  readonly findNode: (contact: EncodedContact, query: NodesQuery, signal: Abortable) => Promise<Nodes>;
  /** A region was swept, or walked to first. */
  readonly count: (what: 'sweepRegion' | 'sweepLookup') => void;
}

export interface SweepTask {
  readonly how: 'announced' | 'withdrawn';
  /** At most `KeyOrder.mostItems`. */
  readonly ids: readonly ContactId[];
  /** Whether an id is that of the node which sweeps. */
  readonly isOwn: (id: ContactId) => boolean;
  /** What is told of an id; `undefined` when it is no longer to be. */
  readonly contactOf: (id: ContactId) => EncodedContact | undefined;
  /** A node has answered what it was told. */
  readonly onAnswer: (nodes: Nodes, from: EncodedContact, told: readonly EncodedContact[]) => void;
  /** A node that is alive does not take the contact. */
  readonly onRefused: (contact: EncodedContact) => void;
  /** These ids of a region have been told. Resolves when what its nodes have said is dealt with. Does not reject. */
  readonly onSwept: (ids: readonly ContactId[], ackLevel: AckLevel) => Promise<void>;
}

/** Many ids are swept in so many parts of the key space beside each other: one after the other waits for the slowest node of each. */
const ARCS = 4;
const IDS_IN_ARC = 256;

/** Keys that are hashed in one turn. */
const HASHED_AT_ONCE = 4_096;

/** Nodes that fail, or that are heard of late, make another round; nodes that name others for ever are not followed. */
const ROUNDS = 8;

/** A node that has taken its share for the moment has time again after a while. Then it is told as often as this. */
const LATER_MS = 2_000;
const ATTEMPTS = 4;

/** Walks that reach nobody, one after the other, before all that is left is given up. */
const MAX_FAILED_LOOKUPS = 3;

/** What one node was told of, and what has come of it. */
interface Told {
  readonly known: KnownNodes;
  readonly heard: Set<ContactId>;
  readonly refused: Set<ContactId>;
}

export class Sweep {
  readonly #task: SweepTask;
  readonly #parts: SweepParts;
  readonly #signal: Abortable;
  /** How many nodes are told of each id. */
  readonly #told: number;
  readonly #slots = new Semaphore(limits.sweepFrames, limits.requestsInFlight, 'announces');
  /** A region has a thousand ids for each of k nodes: too much for one turn of the event loop. */
  readonly #inSlice: InSlice;

  constructor(task: SweepTask, parts: SweepParts, signal: Abortable) {
    this.#task = task;
    this.#parts = parts;
    this.#signal = signal;
    this.#inSlice = awaitedSlices(parts.runtime);
    const { k } = parts.lookupRunner;
    this.#told = task.how === 'withdrawn' ? toldOfWithdrawal(k) : k;
  }

  /** Resolves when all has been told, or given up: the task hears nothing of the ids that are left. @throws the signal's reason. */
  async run(): Promise<void> {
    const order = await this.#order();
    const arcs = Math.max(1, Math.min(ARCS, Math.floor(order.size / IDS_IN_ARC)));
    const bounds = Array.from({ length: arcs + 1 }, (_, arc) => order.placeOf((arc / arcs) * 2 ** 32));
    await Promise.all(bounds.slice(1).map((end, arc) => this.#sweepArc(order, bounds[arc] as number, end)));
  }

  async #order(): Promise<KeyOrder> {
    const { ids } = this.#task;
    const prefixes = new Uint32Array(ids.length);
    for (const [index, id] of ids.entries()) {
      if (index % HASHED_AT_ONCE === HASHED_AT_ONCE - 1) await this.#pause();
      prefixes[index] = prefixOf(keyOfId(id));
    }
    return new KeyOrder(prefixes);
  }

  /** Lets others have a turn. */
  #pause(ms = 0): Promise<void> {
    return abortable(
      new Promise<void>((resolve) => void this.#parts.alarms.after(ms, resolve)),
      this.#signal,
    );
  }

  async #sweepArc(order: KeyOrder, start: number, end: number): Promise<void> {
    const { ids, onSwept } = this.#task;
    const known = new KnownNodes();
    const density = new Density();
    const idAt = (place: number) => ids[order.indexAt(place)] as ContactId;
    let failedLookups = 0;
    for (let place = start; place < end; ) {
      this.#signal.throwIfAborted();
      const key = keyOfId(idAt(place));
      known.leaveBehind(key);
      if (!(await this.#approach(key, known, density))) {
        if (++failedLookups === MAX_FAILED_LOOKUPS) return;
        await onSwept([idAt(place++)], 'none');
        continue;
      }
      failedLookups = 0;
      const region = known.regionAround(prefixOf(key), this.#told);
      const until = Math.min(end, order.placeOf(region.last + 1), place + limits.sweepRegionIds);
      const inRegion = Array.from({ length: until - place }, (_, i) => idAt(place + i));
      await this.#sweepRegion(inRegion, region, known, until < end ? keyOfId(idAt(until)) : undefined);
      density.learn(region, known.in(region).length);
      place = until;
    }
  }

  /** Sees to it that the nodes around a key are known, by a walk where too few of them are. False when it reaches nobody. */
  async #approach(key: Key, known: KnownNodes, density: Density): Promise<boolean> {
    const { lookupRunner, count } = this.#parts;
    const region = known.regionAround(prefixOf(key), this.#told);
    if (density.isMet(region, known.in(region).length)) return true;
    count('sweepLookup');
    try {
      // Until the nearest few have answered: the others are told at once, and asked by that.
      await lookupRunner.run(
        { target: { key } },
        { signal: this.#signal, count: lookupRunner.alpha },
        (step) => {
          if (step.type === 'failed') return false;
          this.#hear([step.peer.contact, ...step.nodes.contacts], known);
          return false;
        },
      );
      return known.size > 0;
    } catch {
      this.#signal.throwIfAborted();
      return false;
    }
  }

  /** `next`: the first key after the region. */
  async #sweepRegion(
    ids: readonly ContactId[],
    region: Region,
    known: KnownNodes,
    next: Key | undefined,
  ): Promise<void> {
    this.#parts.count('sweepRegion');
    const keys = await this.#inSlice(() => ids.map(keyOfId));
    const sweep = new RegionSweep(keys, region, known, this.#told);
    const told: Told = { known, heard: new Set(), refused: new Set() };
    for (let round = 0; round < ROUNDS; round++) {
      const errands = await this.#inSlice(() => sweep.next());
      if (errands.length === 0) break;
      const contacts = await this.#contactsOf(ids);
      await Promise.all(
        errands.map(({ node, due }, i) => {
          const isForNext = next !== undefined && round === 0 && i % 2 === 1;
          const own = keys[Math.floor(((i + 0.5) / errands.length) * keys.length)] as Key;
          const toTell = due.map((index) => contacts[index]).filter((contact) => contact !== undefined);
          return this.#tell(node, toTell, isForNext ? next : own, told);
        }),
      );
    }
    const { onSwept } = this.#task;
    const nodes = known.in(region).length;
    if (told.heard.size > 0)
      await onSwept([...told.heard], hearingOf(nodes, nodes + known.missingIn(region)));
    const unheard = ids.filter((id) => !told.heard.has(id));
    if (unheard.length > 0) await onSwept(unheard, 'none');
  }

  /** Nodes that have failed a short while ago are not told; they are missing all the same. */
  #hear(nodes: readonly EncodedContact[], known: KnownNodes): void {
    const { lookupRunner } = this.#parts;
    known.hear(nodes.filter((node) => lookupRunner.isEligible(node)));
    for (const node of nodes)
      if (!lookupRunner.isEligible(node) && !this.#task.isOwn(node.id)) known.miss(node);
  }

  /** Each by itself, since a withdrawal may have to be signed first. */
  #contactsOf(ids: readonly ContactId[]): Promise<(EncodedContact | undefined)[]> {
    return Promise.all(ids.map((id) => this.#inSlice(() => this.#task.contactOf(id))));
  }

  async #tell(
    node: EncodedContact,
    contacts: readonly EncodedContact[],
    target: Key,
    told: Told,
  ): Promise<void> {
    for (const frame of framesOf(contacts)) {
      if (await this.#send(node, { key: target }, frame, told)) continue;
      told.known.fail(node);
      return;
    }
  }

  /** Sends a request again while the node has no time for it. */
  async #insist<Answer>(send: () => Answer | Promise<Answer>): Promise<Answer> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#inSlice(send);
      } catch (fault) {
        if (attempt === ATTEMPTS || (fault as DisgoverError).code !== 'ERR_RATE_LIMITED') throw fault;
      }
      await this.#pause(LATER_MS);
    }
  }

  /** Whether the node lives. A node that refuses one of the contacts has not said which, and not looked at those behind it. */
  async #send(
    node: EncodedContact,
    target: { readonly key: Key },
    frame: readonly EncodedContact[],
    told: Told,
  ): Promise<boolean> {
    const leave = await this.#slots.acquire(this.#signal);
    const { contactOf, how, onAnswer } = this.#task;
    let contacts = frame;
    try {
      const nodes = await this.#insist(() => {
        // A contact that was replaced since the frame was put together is outdated: its next version may have been told already.
        contacts = contacts.filter((one) => !told.refused.has(one.id) && contactOf(one.id) === one);
        if (contacts.length === 0) return undefined;
        return this.#parts.findNode(node, { target, [how]: contacts }, this.#signal);
      });
      if (nodes === undefined) return true;
      await this.#inSlice(() => {
        this.#hear(nodes.contacts, told.known);
        for (const { id } of contacts) told.heard.add(id);
        onAnswer(nodes, node, contacts);
      });
      return true;
    } catch (fault) {
      this.#signal.throwIfAborted();
      if (!isContactRefused(fault)) return false;
    } finally {
      leave();
    }
    const [refused] = contacts as [EncodedContact];
    if (contacts.length === 1) {
      told.refused.add(refused.id);
      told.heard.add(refused.id);
      this.#task.onRefused(refused);
      return true;
    }
    const half = Math.ceil(contacts.length / 2);
    for (const part of [contacts.slice(0, half), contacts.slice(half)])
      if (!(await this.#send(node, target, part, told))) return false;
    return true;
  }
}

function keyOfId(id: ContactId): Key {
  return keyOf(bytesOfContactId(id));
}
