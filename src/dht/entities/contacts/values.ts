// The value of an id is the arbiter's result for the copies of its hosts. All nodes give the copies to the
// arbiter in one order, so they agree even if the arbiter lets the candidate win a tie.

import { mark } from '../../../base/mark.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Admission } from '../../arbitration/admission.ts';
import type { Arbitration } from '../../arbitration/arbitrate.ts';
import { type Copy, isSameHost, NO_STAMP, setCopy, weakestStatusOf } from './copy.ts';
import { partsOfMerge, withOneVersionOfEachPart } from './parts.ts';

export interface ValuesDeps {
  readonly arbitration: Pick<
    Arbitration,
    'decide' | 'isLeasedSet' | 'kindOf' | 'isShared' | 'isGrowOnlySet' | 'hasNoRoomFor' | 'areTooLargeToMerge'
  >;
  readonly admission?: Pick<Admission, 'isSigned'> | undefined;
}

/** A memoized result of the arbiter, with the bytes of its inputs. */
interface Memo {
  readonly inputs: readonly Uint8Array[];
  readonly result: EncodedContact;
}

export class Values {
  readonly #deps: ValuesDeps;
  // Caches the arbiter's results, because a large set takes milliseconds to merge. The key is the first input's
  // byte array, so an entry is garbage-collected with that input.
  readonly #memos = new WeakMap<Uint8Array, Memo>();

  constructor(deps: ValuesDeps) {
    this.#deps = deps;
  }

  /** Applies the arbiter to the copies of one id. Returns the winner, or a new copy that merges them. */
  arbitrate(copies: readonly Copy[]): Copy | undefined {
    if (copies.length <= 1) return copies[0];
    const sortedCopies = copies.toSorted(byRegistrationOrder);
    const contact = this.#decideMemoized(sortedCopies.map((copy) => copy.contact));
    const isLeasedSet = this.#deps.arbitration.isLeasedSet(contact);
    const isWinner = (copy: Copy) => !copy.isMerge && copy.contact.equals(contact);
    const winner = contact.isLarge ? undefined : sortedCopies.findLast(isWinner);
    if (winner !== undefined && !this.#isSetOfSeveralHosts(winner, copies)) return winner;
    const expiries = copies.map(({ expiresAt }) => expiresAt);
    const sets = copies.filter(({ isGrowOnly }) => isGrowOnly);
    if (sets.length === copies.length || (sets.length > 0 && this.#deps.arbitration.isGrowOnlySet(contact)))
      return setCopy(contact, Math.max(...sets.map(({ expiresAt }) => expiresAt)));
    return {
      contact,
      // In a set with leases, members expire with their host's copy, so the first expiry outdates the result.
      expiresAt: isLeasedSet ? Math.min(...expiries) : Math.max(...expiries),
      ...weakestStatusOf(copies),
      stamp: NO_STAMP,
      isMerge: true,
      parts: isLeasedSet ? partsOfMerge(copies) : undefined,
      silent: copies.some(({ silent }) => silent !== undefined) ? 'parts' : undefined,
    };
  }

  /**
   * Applies the arbiter, but prefers the copies whose hosts respond.
   *
   * @param responsiveCopies The copies whose hosts respond.
   * @param silentCopies The copies whose hosts do not.
   * @param aliveOnly Whether to leave the members of unresponsive hosts out of a set with leases.
   */
  arbitrateWithSilent(
    responsiveCopies: readonly Copy[],
    silentCopies: readonly Copy[],
    aliveOnly: boolean,
  ): Copy | undefined {
    const bestOfAll = this.arbitrate([...responsiveCopies, ...silentCopies]);
    if (bestOfAll === undefined || silentCopies.length === 0) return bestOfAll;
    if (this.#winsDespiteSilentHost(bestOfAll, responsiveCopies, silentCopies))
      return { ...bestOfAll, silent: 'host' };
    // What an unresponsive host has added stays in a merge, until its registration expires.
    const isLeased = this.#deps.arbitration.isLeasedSet(bestOfAll.contact);
    mark('a set with leases has a silent host, beside signed names', () => isLeased && this.#deps.admission);
    if (isLeased ? aliveOnly : !bestOfAll.isMerge) return this.arbitrate(responsiveCopies);
    // The unresponsive hosts' old confirmations would make the whole set look stale. So the set takes its status
    // and confirmation time from the responsive hosts alone.
    const isIncomplete = isLeased || responsiveCopies.some(({ silent }) => silent !== undefined);
    return { ...bestOfAll, ...weakestStatusOf(responsiveCopies), silent: isIncomplete ? 'parts' : undefined };
  }

  /** Keeps only each host's latest version. */
  latestPerHost(copies: readonly Copy[]): readonly Copy[] {
    if (copies.length <= 1) return copies;
    // Signed contacts are ordered by their owner's sequence number, not by `stamp` (the time of registration). So
    // we keep them all, and leave the choice to the arbiter.
    if (this.#deps.admission?.isSigned((copies[0] as Copy).contact.id)) return copies;
    return copies.filter(
      (copy) => !copies.some((other) => other.stamp > copy.stamp && isSameHost(other, copy)),
    );
  }

  /** Those of several holders' values that may be merged. */
  mergeable(copies: readonly Copy[]): readonly Copy[] {
    const areLeasedSets = copies.length > 1 && copies.every((copy) => this.isLeasedSet(copy));
    return areLeasedSets ? withOneVersionOfEachPart(copies) : copies;
  }

  /** Whether the copy is a merge or a set, and so can combine several hosts' data. */
  isSet({ contact, isMerge }: Copy): boolean {
    return isMerge === true || this.#deps.arbitration.isShared(contact);
  }

  isLeasedSet({ contact }: Copy): boolean {
    return this.#deps.arbitration.isLeasedSet(contact);
  }

  /** Whether the copy may be only a part of its id's value, so that one holder's response is not enough. */
  mayBeSet({ contact, isMerge }: Copy): boolean {
    return isMerge === true || this.#deps.arbitration.kindOf(contact) !== 'single';
  }

  /** Whether only one of two versions of a set can be kept, because their merge would exceed the size of a contact. */
  excludeEachOther(a: Copy, b: Copy): boolean {
    return this.#deps.arbitration.areTooLargeToMerge(a.contact, b.contact);
  }

  /** The copy that the arbiter ranks last. `undefined` if it merges the copies. */
  worstOf(copies: readonly Copy[]): Copy | undefined {
    if (this.arbitrate(copies)?.isMerge) return undefined;
    return copies.reduce((worst, copy) => (this.arbitrate([worst, copy]) === worst ? copy : worst));
  }

  /** What several hosts add to has no single winner, even if one host's copy has all of it. */
  #isSetOfSeveralHosts(bestCopy: Copy, copies: readonly Copy[]): boolean {
    return this.isSet(bestCopy) && copies.some((copy) => !isSameHost(copy, bestCopy));
  }

  /** Whether the arbiter's choice stands although it comes from an unresponsive host. */
  #winsDespiteSilentHost(
    bestCopy: Copy,
    responsiveCopies: readonly Copy[],
    silentCopies: readonly Copy[],
  ): boolean {
    const isSigned = this.#deps.admission?.isSigned(bestCopy.contact.id) === true;
    if (responsiveCopies.length === 0) return true;
    mark(
      'a silent host loses an unsigned name, beside signed ones',
      () => !isSigned && this.#deps.admission && silentCopies.includes(bestCopy),
    );
    if (!isSigned) return false;
    // The owner's latest signed version wins even if only unresponsive hosts have it.
    const hasResponsiveHost = responsiveCopies.some(({ contact }) => contact.equals(bestCopy.contact));
    return !hasResponsiveHost && silentCopies.includes(bestCopy);
  }

  /** The arbiter's result for the sorted contacts. It is cached if there are more than two. */
  #decideMemoized(contacts: readonly EncodedContact[]): EncodedContact {
    const inputs = contacts.map(({ bytes }) => bytes);
    const [first] = inputs as [Uint8Array];
    const memo = this.#memos.get(first);
    if (memo !== undefined && hasSameInputs(memo, inputs)) return memo.result;
    const result = this.#mergeInHalves(contacts);
    if (inputs.length > 2) this.#memos.set(first, { inputs, result });
    return result;
  }

  /**
   * Applies the arbiter to each half, then to the two results. Most calls thus get small sets, which is faster.
   */
  #mergeInHalves(contacts: readonly EncodedContact[]): EncodedContact {
    if (contacts.length === 1) return contacts[0] as EncodedContact;
    const { arbitration } = this.#deps;
    const half = Math.ceil(contacts.length / 2);
    const incumbent = this.#mergeInHalves(contacts.slice(0, half));
    const secondHalf = contacts.slice(half);
    const candidate = this.#mergeInHalves(secondHalf);
    const result = arbitration.decide(incumbent, candidate);
    // A set that has no room for the whole half may have room for some of its contacts.
    const isFull =
      result === incumbent && secondHalf.length > 1 && arbitration.hasNoRoomFor(result, candidate);
    return isFull ? secondHalf.reduce((set, contact) => arbitration.decide(set, contact), incumbent) : result;
  }
}

function hasSameInputs(memo: Memo, inputs: readonly Uint8Array[]): boolean {
  return memo.inputs.length === inputs.length && memo.inputs.every((bytes, i) => bytes === inputs[i]);
}

/** Sorts the earliest registration first, and breaks ties by the contacts' bytes. */
function byRegistrationOrder(a: Copy, b: Copy): number {
  return a.stamp - b.stamp || compareBytes(a.contact.bytes, b.contact.bytes);
}

/** Lexicographic order. A missing byte counts as -1, so a prefix sorts first. */
function compareBytes(a: Uint8Array, b: Uint8Array): number {
  if (a === b) return 0;
  let index = 0;
  while (index < a.length && a[index] === b[index]) index++;
  return (a[index] ?? -1) - (b[index] ?? -1);
}
