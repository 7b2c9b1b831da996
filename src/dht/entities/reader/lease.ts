// The lease of one search. It collects the offers in the responses, and then chooses the sources on which the result rests.
// `leases.ts` has the design.

import type { ContactId } from '../../../base/id/contact-id.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { LEASE_ENDED } from '../../../base/wire/layout.ts';
import { isAllSilent, type Nodes } from '../../../base/wire/messages.ts';
import type { Session } from '../../../net/session/session.ts';
import { times } from '../../times.ts';
import type { Copy } from '../contacts/copy.ts';
import type { AnsweredStep } from './reads.ts';
import type { Silence } from './silent-hosts.ts';

export const OWN_REPLICAS = 'own replicas';
/** The session of a holder or a bridge, or the replicas of this node. */
export type Source = Session | typeof OWN_REPLICAS;

interface Offer {
  readonly source: Source;
  /** Absent for our own replicas. */
  readonly response: Nodes | undefined;
  readonly contact: EncodedContact | undefined;
  /** Whether the contact's host does not respond to the source. */
  readonly isSilent: boolean;
  /** `undefined` if the source promises nothing. */
  renewMs: number | undefined;
  /** What the source knows: the names of one transport, or those behind a bridge. Absent unless it is a holder or a bridge. */
  side: string | undefined;
}

const NO_SOURCES: readonly Source[] = Object.freeze([]);

export class Lease {
  readonly id: ContactId;
  readonly isWatched: boolean;
  /** Whether the sources know that the result is in use. */
  isInUse: boolean;
  sources = NO_SOURCES;
  /** Whether the sources would report any change. */
  isCovered = false;
  /** Whether several holders would report a registration. The miss of a bridge is never firm, because it may be old already. */
  isFirmMiss = true;
  hasEnded = false;
  /** What the cache serves under this lease. Some results are valid only for the find that has asked for them. */
  cached: 'contact' | 'miss' | undefined;
  /** Set if the result's host does not respond. */
  silence: Silence | undefined;
  /** How many watches, and readers of a bridge, rest on this lease. */
  userCount = 0;
  settledAt = 0;
  renewedAt = 0;
  usedUntil = 0;
  #renewMs = 0;
  // Absent once the result is known.
  #offers: Offer[] | undefined = [];

  constructor(id: ContactId, isWatched: boolean, isInUse: boolean) {
    this.id = id;
    this.isWatched = isWatched;
    this.isInUse = isInUse;
  }

  get isSettled(): boolean {
    return this.#offers === undefined;
  }

  /** An offer counts from its arrival. Earlier notices of its source are about earlier results. */
  recordResponse(response: Nodes, source: Session): void {
    const { exact, copy, renewMs } = response;
    const isSilent = isAllSilent(copy);
    this.#offers?.push({ source, response, contact: exact?.contact, isSilent, renewMs, side: undefined });
  }

  /** Only the lookup knows whether the sender of a response is a holder. */
  recordStep({ nodes, peer, isOnBehalf }: AnsweredStep): void {
    if (!(isOnBehalf || peer.isHolder || peer.contact.id === this.id)) return;
    const offer = this.#offers?.findLast(({ response }) => response === nodes);
    if (offer === undefined) return;
    this.isFirmMiss &&= !isOnBehalf;
    offer.side = isOnBehalf ? peer.contact.id : (offer.source as Session).linkType;
  }

  recordOwn(copy: Copy | undefined, renewMs: number): void {
    const [source, contact, isSilent] = [OWN_REPLICAS, copy?.contact, copy?.silent === 'host'] as const;
    this.#offers?.push({ source, response: undefined, contact, isSilent, renewMs, side: source });
  }

  /** Returns whether the result rests on the source. During the search, only the source's offer ends. */
  endAt(source: Source): boolean {
    for (const offer of this.#offers ?? []) if (offer.source === source) offer.renewMs &&= LEASE_ENDED;
    return this.sources.includes(source);
  }

  /**
   * Chooses up to `count` sources on each side. Those that have the result come first, since the others might never see it change.
   * A side without it is needed too, because a better contact may appear there. A miss is not renewed, and so rests on all.
   * @param isComplete Whether the search has reached every side that it had to.
   */
  choose(result: Copy | undefined, count: number, isComplete: boolean): void {
    const offers = (this.#offers as Offer[]).filter(({ side }) => side !== undefined);
    this.#offers = undefined;
    this.isFirmMiss &&= result === undefined && !this.isWatched;
    // A watch leaves out a silent host. Only the sources with its contact check it, and so would report its return.
    const awaitsHost = this.isWatched && offers.some(({ isSilent }) => isSilent);
    const isMiss = ({ contact, isSilent }: Offer) => (awaitsHost ? isSilent : contact === undefined);
    const hasResult = result ? ({ contact }: Offer) => contact?.equals(result.contact) === true : isMiss;
    // A source that finds the host silent already has nothing more to report when it is killed.
    const agrees = (offer: Offer) =>
      hasResult(offer) && (!result || offer.isSilent === (result.silent === 'host'));
    const ownCount = Number(offers.some(({ source }) => source === OWN_REPLICAS));
    const most = this.isFirmMiss ? Infinity : Math.max(1, count - ownCount);
    const chosen: Offer[] = [];
    let coversAllSides = isComplete;
    for (const side of distinct(offers.map(({ side }) => side))) {
      const granted = offers.filter((offer) => offer.side === side && offer.renewMs !== undefined);
      const test = [agrees, hasResult].find((one) => granted.some(one));
      chosen.push(...(test ? granted.filter(test) : granted).slice(0, most));
      coversAllSides &&= granted.length > 0;
    }
    this.sources = distinct(chosen.map(({ source }) => source));
    this.isCovered = coversAllSides && chosen.some(hasResult);
    this.isFirmMiss &&= this.isCovered && this.sources.length > 1;
    this.#renewMs = Math.min(...chosen.map(({ renewMs }) => renewMs as number));
    this.hasEnded ||= this.#renewMs === LEASE_ENDED;
  }

  end(): void {
    this.hasEnded = true;
    this.sources = NO_SOURCES;
  }

  /** Whether a watch rests on this lease. The cache may keep it for longer. */
  get hasWatcher(): boolean {
    return this.isWatched && this.userCount > 0;
  }

  /** Whether to renew the lease in this round. A few finds in a row are no use yet. */
  isDue(now: number): boolean {
    const ageMs = Math.min(this.usedUntil, now) - this.renewedAt;
    if (this.hasWatcher) return !this.isInUse || ageMs >= times.watchRenewalMs;
    const dueMs = this.isInUse ? this.#renewMs - times.checkRoundMs / 2 : times.checkRoundMs;
    return !this.isFirmMiss && ageMs > dueMs;
  }
}

/** Most searches have one offer, so this is cheaper than a Set. */
function distinct<Item>(items: readonly Item[]): readonly Item[] {
  return items.length < 2 ? items : items.filter((item, i) => items.indexOf(item) === i);
}
