// Chooses the holders of one contact or withdrawal, or of a batch with neighbouring keys, and marks them in those holders'
// books. It sends nothing itself but lookups.
//
// 1. Each region that is not surveyed gets one short lookup (`region-lookups.ts`). A node that knows its group needs none.
// 2. Each id goes into the books of its closest nodes. The requests list these, so that the responses name any others.
// 3. Step 2 is repeated while responses name closer nodes, or holders fail. The next closest nodes stand in for those.
//
// A holder that is unresponsive keeps its place, because it may be back soon, and lookups ask it first. Its book keeps the ids.

import { type DisgoverError, RequestRefused } from '../../../../base/errors.ts';
import { type Key, keyOfId } from '../../../../base/id/key.ts';
import { prefixOf } from '../../../../base/id/prefix.ts';
import { limits } from '../../../../base/limits.ts';
import { mark } from '../../../../base/mark.ts';
import type { Abortable } from '../../../../base/runtime/abort.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import type { Nodes } from '../../../../base/wire/messages.ts';
import type { NodesQuery } from '../../../../net/rpc/client.ts';
import { wasNotDialled } from '../../../../net/session/dial-policy.ts';
import { times } from '../../../times.ts';
import { lifetimeMsOf } from '../../contacts/copy.ts';
import type { Contacts } from './book.ts';
import type { Books } from './books.ts';
import type { ChoosingDeps } from './deps.ts';
import { type HolderMap, type KnownNode, visitClosest } from './holder-map.ts';
import { type Change, isReached } from './receipt.ts';
import { surveyRegions } from './region-lookups.ts';

/** How many of an id's holders were reached. */
export type AckLevel = 'enough' | 'few' | 'none';

export type Levels = ReadonlyMap<EncodedContact, AckLevel>;

/** The fields of a request that ask for the nodes near one of its contacts. */
export type Aim = Pick<NodesQuery, 'target' | 'known' | 'exactWillDo'>;

export interface PlacementDeps {
  readonly node: ChoosingDeps;
  readonly map: HolderMap;
  readonly books: Pick<Books, 'ofHolder' | 'ofRelay' | 'latestOf'>;
}

export interface Job {
  readonly change: Change;
  readonly contacts: Contacts;
  /** The requests target a key, so that a receiver stores only the contacts of which it takes itself for a holder. */
  readonly isBulk: boolean;
  /** They get all of the contacts, whether or not they are holders. */
  readonly relays: Contacts;
  readonly signal: Abortable;
  readonly request: (holder: EncodedContact, change: Change, frame: Contacts, aim: Aim) => Promise<Nodes>;
}

interface Timing {
  /** After this time a lookup makes do with the nodes that it has found. */
  readonly lookupMs: number;
  /** How much longer than most others a holder may take, before the next closest node stands in for it. */
  readonly patienceMs: number;
  /** Whether to wait beyond that for a holder that has lately responded. It is only busy, and the wait is the backpressure. */
  readonly waitsForBusy: boolean;
  /** After this time the rest is left to the books. */
  readonly timeoutMs: number;
}

/** A `missing` node keeps its place among the holders, and an `absent` one does not. */
type Presence = 'present' | 'missing' | 'absent';

/** The running sends to holders and relays. */
type Sends = Map<KnownNode | EncodedContact, Promise<unknown>>;

interface Item {
  contact: EncodedContact;
  readonly key: Key;
  readonly prefix: number;
  /** The closest nodes, responsive or not. */
  holders: KnownNode[];
  /** The closest responsive nodes. */
  receivers: KnownNode[];
  /** The nodes in whose books it has been marked. */
  readonly marked: KnownNode[];
}

/** The fraction of holders that must acknowledge. Below 1, since routing tables always list a few dead nodes. */
const ENOUGH_ACKS_FRACTION = 0.75;
/** A peer that keeps naming new nodes could otherwise prolong the placement for ever. */
const MAX_ROUNDS = 8;
/** A withdrawal also goes to this share of further nodes. A former holder may still have the contact when closer nodes have joined. */
const WITHDRAWAL_MARGIN = 0.5;
/** How long an urgent send looks for holders. A closing node cannot wait for unresponsive nodes to time out. */
const URGENT_LOOKUP_MS = 500;
/** A batch does not wait for slow nodes if it includes a contact whose lifetime is this short. */
const SHORT_LIFETIME_MS = 120_000;
/** A prime, which spreads the targets of successive requests over the ids of a batch. */
const STRIDE = 7_919;

export class Placement {
  readonly #deps: PlacementDeps;
  readonly #job: Job & Timing;
  readonly #items: readonly Item[];
  // These have at most one entry for each node that the rounds have chosen.
  readonly #presences = new Map<KnownNode, Presence>();
  readonly #reached = new Set<KnownNode>();
  readonly #late = new Map<KnownNode, Promise<unknown>>();
  readonly #startedAt: number;
  /** Of the rounds, which begin after the lookups. */
  #deadline = Infinity;
  #failures = 0;
  /** How long it took until most holders of the first round had responded. */
  #medianMs: number | undefined;
  #requests = 0;

  constructor(job: Job, deps: PlacementDeps) {
    this.#deps = deps;
    this.#job = { ...job, ...timingOf(job, deps.node) };
    this.#startedAt = this.#now;
    this.#items = job.contacts.map((contact) => {
      const key = keyOfId(contact.id);
      return { contact, key, prefix: prefixOf(key), holders: [], receivers: [], marked: [] };
    });
  }

  /** Resolves to the level of each version that was sent. @throws the signal's reason. */
  async run(): Promise<Levels> {
    const { map, node, books } = this.#deps;
    const { change, signal, isBulk } = this.#job;
    const [first] = this.#items;
    if (first === undefined) return new Map();
    if (map.isFull) map.trim();
    map.learn(node.peers.startNodes(first.key, this.#receiverCount + node.options.k));
    // The table names no node that has just failed. The other holders may never notice, and so send it no copy.
    map.learn(node.liveness.recentlySilentNodes());
    if (this.#items.length > 1) map.learn(node.routing.contacts());
    if (!node.lookupRunner.knowsGroup) await surveyRegions(this.#items, map, this.#job, node);
    // A book skips a version that was replaced during the lookups, and its caller would resolve with nothing sent.
    for (const item of this.#items) item.contact = books.latestOf(change, item.contact) ?? item.contact;
    if (isBulk) for (const _ of map.byRegion(this.#items)) node.reports.count('sweepRegion');
    this.#deadline = this.#now + this.#job.timeoutMs;
    for (let round = 0, seen = -1; round < MAX_ROUNDS && seen !== map.version + this.#failures; round++) {
      signal.throwIfAborted();
      const pages = this.#choose();
      seen = map.version + this.#failures;
      mark(
        'a claimant replaces a holder that has vanished during its announce',
        () => this.#failures > 0 && pages.size > 0 && first.contact.leaseMs,
      );
      await this.#mark(pages, round === 0);
      if (this.#now >= this.#deadline) break;
    }
    await this.#leaveLateOnesToBooks();
    signal.throwIfAborted();
    const levels = new Map(this.#items.map((item) => [item.contact, this.#levelOf(item)]));
    if ([...levels.values()].some((level) => level !== 'enough')) map.doubt();
    return levels;
  }

  get #receiverCount(): number {
    const { replicas } = this.#deps.node.options;
    return this.#job.change === 'withdrawn' ? Math.ceil((1 + WITHDRAWAL_MARGIN) * replicas) : replicas;
  }

  /** Finds the closest nodes of each item. Returns, for each node, the items that are not in its book yet. */
  #choose(): Map<KnownNode, Item[]> {
    const { map, node } = this.#deps;
    const { byTransport } = map;
    const [holderCount, receiverCount] = [node.options.replicas, this.#receiverCount];
    const pages = new Map<KnownNode, Item[]>();
    for (const item of this.#items) {
      item.holders = [];
      item.receivers = [];
      for (const nodes of byTransport) {
        let [rank, present] = [0, 0];
        visitClosest(nodes, item.prefix, (known) => {
          const presence = this.#presenceOf(known);
          if (presence === 'absent') return false;
          const isHolder = rank++ < holderCount;
          if (isHolder) item.holders.push(known);
          if (presence === 'present') item.receivers.push(known);
          if ((isHolder || presence === 'present') && !item.marked.includes(known)) {
            item.marked.push(known);
            const page = pages.get(known) ?? [];
            if (page.push(item) === 1) pages.set(known, page);
          }
          return presence === 'present' && ++present === receiverCount;
        });
      }
    }
    return pages;
  }

  #presenceOf(known: KnownNode): Presence {
    let presence = this.#presences.get(known);
    if (presence !== undefined) return presence;
    const { liveness, routing, lookupRunner } = this.#deps.node;
    const { node } = known;
    // Such a node counts only for as long as others still name it.
    const isLost = liveness.isGone(node) || liveness.isSilentTooLong(node);
    const isStale = isLost && !routing.has(node) && known.heardAt < this.#startedAt;
    if (isStale) this.#deps.map.forget(node);
    presence = isStale ? 'absent' : lookupRunner.isEligible(node) ? 'present' : 'missing';
    this.#presences.set(known, presence);
    return presence;
  }

  /** Hands the pages to the books, and waits for the receipts. */
  #mark(pages: Map<KnownNode, Item[]>, isFirstRound: boolean): Promise<void> {
    const { books } = this.#deps;
    const { change } = this.#job;
    const sends: Sends = new Map();
    // If all nodes have failed, the fault may have been ours.
    const isLastResort = isFirstRound && ![...this.#presences.values()].includes('present');
    for (const [known, items] of pages) {
      if (this.#presences.get(known) === 'missing' && !isLastResort) {
        mark('a claim has skipped an unresponsive holder', () =>
          items.some(({ contact }) => contact.leaseMs),
        );
        books.ofHolder(known.node).keep(change, items.map(contactOf));
        continue;
      }
      const send = this.#send(known, items);
      if (!this.#isOnlyMargin(known, items)) sends.set(known, send);
    }
    for (const relay of isFirstRound ? this.#job.relays : []) {
      const items = this.#items.filter(({ marked }) => !marked.some((known) => known.node.id === relay.id));
      sends.set(relay, books.ofRelay(relay).send(change, items.map(contactOf)));
    }
    // Most holders of a single id may be behind a partition. Those of a batch are more likely busy.
    return this.#waitForMost(sends, this.#job.isBulk ? Infinity : 2 * this.#job.patienceMs);
  }

  /** A withdrawal also goes to the nodes just beyond the holders. Nobody waits for those to which we have never written. */
  #isOnlyMargin(known: KnownNode, items: readonly Item[]): boolean {
    const { replicas } = this.#deps.node.options;
    if (this.#job.change === 'announced' || known.respondedAt !== undefined) return false;
    if (this.#deps.map.byTransport.length > 1) return false;
    return items.every(({ receivers }) => receivers.indexOf(known) >= replicas);
  }

  async #send(known: KnownNode, items: readonly Item[]): Promise<void> {
    const { map, books } = this.#deps;
    const { node } = known;
    const receipt = await books
      .ofHolder(node)
      .send(this.#job.change, items.map(contactOf), async (change, frame) => {
        try {
          const response = await this.#job.request(node, change, frame, this.#aimOf(frame, items));
          known.heardAt = known.respondedAt = this.#now;
          map.learn(response.contacts);
          // A stand-in that still counts on the missing holders stores nothing, so the next node must.
          const isStandIn = !this.#job.isBulk && !items.some(({ holders }) => holders.includes(known));
          if (isStandIn && response.notHeld?.length === frame.length) this.#onFailed(known, 'absent');
          return response;
        } catch (error) {
          if (error instanceof RequestRefused) known.respondedAt = this.#now;
          else if (wasNotDialled(error as DisgoverError)) this.#onFailed(known, 'absent');
          throw error;
        }
      });
    if (isReached(receipt)) this.#reached.add(known);
    else this.#onFailed(known, 'missing');
  }

  #onFailed(known: KnownNode, presence: Presence): void {
    if (this.#presences.get(known) !== 'absent') this.#presences.set(known, presence);
    this.#reached.delete(known);
    this.#failures++;
  }

  /** The requests take turns among the ids. After a failure they ask for all nodes near the id, which include stand-ins. */
  #aimOf(frame: Contacts, items: readonly Item[]): Aim {
    const { isBulk } = this.#job;
    const item = isBulk
      ? items[(this.#requests++ * STRIDE) % items.length]
      : items.find((one) => one.contact === frame[0]);
    const { contact, key, receivers } = item as Item;
    const target = isBulk ? { key } : { id: contact.idBytes };
    if (this.#failures > 0 || this.#deps.map.byTransport.length > 1) return { target };
    return { target, known: receivers.map(({ prefix }) => prefix) };
  }

  /** Waits for all sends, but not for those that take much longer than most, nor for longer than `maxMs` if most are late. */
  #waitForMost(sends: Sends, maxMs: number): Promise<void> {
    const { alarms } = this.#deps.node;
    const { promise, resolve } = Promise.withResolvers<void>();
    const startedAt = this.#now;
    const giveUpAfter = (ms: number) =>
      alarms.at(Math.min(this.#now + ms, this.#deadline), () => {
        for (const [late, send] of sends) {
          if ('node' in late && this.#isBusy(late)) continue;
          sends.delete(late);
          if ('node' in late) this.#onLate(late, send);
        }
        check();
      });
    let alarm = giveUpAfter(maxMs);
    let areMostDone = false;
    const check = () => {
      if (sends.size === 0) {
        alarm.cancel();
        resolve();
      } else if (!areMostDone && this.#reached.size >= sends.size) {
        areMostDone = true;
        this.#medianMs ??= this.#now - startedAt;
        alarm.cancel();
        // A late holder may need a new connection, which takes two more round trips.
        alarm = giveUpAfter(3 * this.#medianMs + this.#job.patienceMs);
      }
    };
    for (const [receiver, send] of sends) void send.then(() => sends.delete(receiver) && check());
    check();
    return promise;
  }

  #onLate(known: KnownNode, send: Promise<unknown>): void {
    this.#onFailed(known, 'missing');
    this.#late.set(known, send);
    void send.then(() => this.#late.delete(known));
  }

  /** The requests of late nodes go on, but a node that closes now must know what they may lack. */
  async #leaveLateOnesToBooks(): Promise<void> {
    const { books, node } = this.#deps;
    const mayBeOurDelay = this.#reached.size < Math.min(this.#late.size, node.options.replicas / 2);
    if (mayBeOurDelay) await this.#waitForMost(new Map(this.#late), Infinity);
    for (const known of this.#late.keys()) {
      const items = this.#items.filter(({ marked }) => marked.includes(known));
      books.ofHolder(known.node).keep(this.#job.change, items.map(contactOf));
    }
  }

  #isBusy({ respondedAt = -Infinity }: KnownNode): boolean {
    return this.#job.waitsForBusy && this.#now - respondedAt < limits.requestCeilingMs;
  }

  #levelOf({ holders, marked }: Item): AckLevel {
    if (!marked.some((known) => this.#reached.has(known))) return 'none';
    const acks = holders.filter((known) => this.#reached.has(known)).length;
    return acks < ENOUGH_ACKS_FRACTION * holders.length ? 'few' : 'enough';
  }

  get #now(): number {
    return this.#deps.node.options.runtime.now();
  }
}

/** For a request that is not meant to find holders. */
export function aimAtFirst(frame: Contacts): Aim {
  return { target: { id: (frame[0] as EncodedContact).idBytes }, exactWillDo: true };
}

function timingOf({ change, contacts, isBulk }: Job, { lookupRunner }: ChoosingDeps): Timing {
  const lifetimeMs = Math.min(...contacts.map(lifetimeMsOf));
  const isUrgent = change === 'withdrawn' || (isBulk && lifetimeMs <= SHORT_LIFETIME_MS);
  // The process may exit right after a withdrawal, before the book of a slow holder is sent again.
  const leastPatienceMs = change === 'withdrawn' && !isBulk ? times.closeSilenceMs : 0;
  return {
    lookupMs: isUrgent ? URGENT_LOOKUP_MS : Math.min(limits.lookupMs, lifetimeMs / 4),
    patienceMs: Math.max(leastPatienceMs, lookupRunner.patienceMs),
    waitsForBusy: isBulk && !isUrgent,
    // The next republish waits for this send, so time out long before the replicas expire.
    timeoutMs: Math.min(isBulk ? Infinity : limits.lookupMs, lifetimeMs / 4),
  };
}

function contactOf({ contact }: Item): EncodedContact {
  return contact;
}
