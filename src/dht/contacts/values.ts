// The value of an id is the arbiter's result for the copies of its hosts. All nodes give the copies to the
// arbiter in one order, so they agree even if the arbiter lets the candidate win a tie.

import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Arbitration } from './arbitrate.js';
import { type Copy, isSameHost, weakestStatusOf } from './copy.js';

export interface ValuesDeps {
  readonly arbitration: Pick<Arbitration, 'decide' | 'isLeasedSet' | 'isSet'>;
  readonly admission?: { isSigned(id: string): boolean } | undefined;
}

/** A memoized result of the arbiter, with the bytes of its inputs. */
interface Decided {
  readonly inputs: readonly Uint8Array[];
  readonly result: EncodedContact;
}

export class Values {
  readonly #deps: ValuesDeps;
  // The arbiter's results, cached because a large set takes milliseconds to merge. Keyed by the first input's
  // bytes, and collected with them.
  readonly #decided = new WeakMap<Uint8Array, Decided>();
  // Maps the bytes of each stored merge to the bytes of the copies that are already merged into it. An entry is
  // collected with the merge.
  readonly #contained = new WeakMap<Uint8Array, readonly Uint8Array[]>();

  constructor(deps: ValuesDeps) {
    this.#deps = deps;
  }

  /** Applies the arbiter to the copies of one id. Returns the winning copy itself, or a merge. */
  arbitrate(copies: readonly Copy[]): Copy | undefined {
    if (copies.length <= 1) return copies[0];
    const ordered = copies.toSorted(inOrder);
    const contact = this.#decide(ordered.map((copy) => copy.contact));
    const isLeasedSet = this.#deps.arbitration.isLeasedSet(contact);
    const winner = ordered.findLast((copy) => !copy.isMerge && copy.contact.equals(contact));
    // If one host's set happens to contain all the others, the result is still a merge and not a winner.
    const canWinAlone = (one: Copy) => !this.isSet(one) || copies.every((copy) => isSameHost(copy, one));
    if (winner !== undefined && canWinAlone(winner)) return winner;
    const expiries = copies.map(({ until }) => until);
    return {
      contact,
      // A set with leases is valid until its first part expires. Any other merge lasts as long as its last copy.
      until: isLeasedSet ? Math.min(...expiries) : Math.max(...expiries),
      ...weakestStatusOf(copies),
      stamp: 0,
      isMerge: true,
      silent: copies.some(({ silent }) => silent !== undefined) ? 'parts' : undefined,
    };
  }

  /**
   * Applies the arbiter to copies whose hosts respond (`living`) and copies whose hosts do not (`silent`). Living
   * copies take precedence, but a set with leases includes both kinds. `alive` is the option of `find`, and leaves
   * the silent copies out of such a set.
   */
  arbitrateWithSilent(living: readonly Copy[], silent: readonly Copy[], alive: boolean): Copy | undefined {
    const all = this.arbitrate([...living, ...silent]);
    if (all === undefined || silent.length === 0) return all;
    // For a signed id, the owner's latest version wins even if its host is unresponsive.
    const isSigned = this.#deps.admission?.isSigned(all.contact.id) === true;
    const isLatestSilent =
      isSigned && !living.some(({ contact }) => contact.equals(all.contact)) && silent.includes(all);
    if (living.length === 0 || isLatestSilent) return { ...all, silent: 'host' };
    if (alive || !this.#deps.arbitration.isLeasedSet(all.contact)) return this.arbitrate(living);
    // An unresponsive host's part stays in the set until its lease expires. The status comes from the living
    // parts alone, so that the whole set does not look stale.
    return { ...all, ...weakestStatusOf(living), silent: 'parts' };
  }

  /** Keeps only each host's latest version. Signed ids are left alone, because `seq` orders them, not the stamp. */
  latestPerHost(copies: readonly Copy[]): readonly Copy[] {
    if (copies.length <= 1 || this.#deps.admission?.isSigned((copies[0] as Copy).contact.id)) return copies;
    return copies.filter(
      (copy) => !copies.some((other) => other.stamp > copy.stamp && isSameHost(other, copy)),
    );
  }

  /** Whether the copy is a merge or a set, and so can combine several hosts' data. */
  isSet({ contact, isMerge }: Copy): boolean {
    return isMerge === true || this.#deps.arbitration.isSet(contact);
  }

  /** The copy that the arbiter ranks last. `undefined` if it merges the copies. */
  worstOf(copies: readonly Copy[]): Copy | undefined {
    if (this.arbitrate(copies)?.isMerge) return undefined;
    return copies.reduce((worst, copy) => (this.arbitrate([worst, copy]) === worst ? copy : worst));
  }

  /** Records that `copies[0]` is the merge of the other copies, so that they are not merged into it again. */
  onMergeStored(copies: readonly Copy[]): void {
    const all = copies.map(({ contact }) => contact.bytes);
    if (copies[0]?.isMerge) this.#contained.set(copies[0].contact.bytes, all);
  }

  /** The arbiter's result for the sorted contacts. It is cached if there are more than two. */
  #decide(contacts: readonly EncodedContact[]): EncodedContact {
    const inputs = contacts.map(({ bytes }) => bytes);
    const [first] = inputs as [Uint8Array];
    const known = this.#decided.get(first);
    if (known?.inputs.length === inputs.length && known.inputs.every((bytes, i) => bytes === inputs[i]))
      return known.result;
    const result = this.#fromStoredMerge(contacts) ?? this.#mergeInHalves(contacts);
    if (inputs.length > 2) this.#decided.set(first, { inputs, result });
    return result;
  }

  /**
   * A shortcut for when one of the contacts is a stored merge: merges in only the contacts that it lacks.
   * Otherwise each write would cost one merge per host. Returns `undefined` if the shortcut does not apply.
   */
  #fromStoredMerge(contacts: readonly EncodedContact[]): EncodedContact | undefined {
    const { arbitration } = this.#deps;
    const merge = contacts.find(({ bytes }) => this.#contained.has(bytes));
    if (merge === undefined) return undefined;
    const contained = new Set(this.#contained.get(merge.bytes));
    const others = contacts.filter(({ bytes }) => !contained.has(bytes));
    if (others.length === 0) return merge;
    const added = this.#mergeInHalves(others);
    const result = arbitration.decide(merge, added);
    // If swapping the arguments changes the result, the shortcut is unsafe. The caller then gives the arbiter all
    // copies in the order of their registration.
    return result.equals(arbitration.decide(added, merge)) ? result : undefined;
  }

  /** Merges by halves, so that most merges are of small sets. */
  #mergeInHalves(contacts: readonly EncodedContact[]): EncodedContact {
    if (contacts.length === 1) return contacts[0] as EncodedContact;
    const half = Math.ceil(contacts.length / 2);
    const incumbent = this.#mergeInHalves(contacts.slice(0, half));
    return this.#deps.arbitration.decide(incumbent, this.#mergeInHalves(contacts.slice(half)));
  }
}

/** Sorts by stamp, and breaks ties by the contacts' bytes. */
function inOrder(a: Copy, b: Copy): number {
  return a.stamp - b.stamp || compareBytes(a.contact.bytes, b.contact.bytes);
}

/** Lexicographic order. A missing byte counts as -1, so a prefix sorts first. */
function compareBytes(a: Uint8Array, b: Uint8Array): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a[at] ?? -1) - (b[at] ?? -1);
}
