// The value of an id is the arbiter's result for the copies of its hosts. All nodes give the copies to the
// arbiter in one order, so they agree even if the arbiter lets the candidate win a tie.

import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Arbitration } from './arbitrate.js';
import { type Copy, isSameHost, weakestOf } from './copy.js';

export interface ValuesDeps {
  readonly arbitration: Pick<Arbitration, 'decide' | 'isPart' | 'isSet'>;
  readonly admission?: { hasOwner(id: string): boolean } | undefined;
}

/** A memoized result of the arbiter, with the bytes of its inputs. */
interface Decided {
  readonly inputs: readonly Uint8Array[];
  readonly result: EncodedContact;
}

export class Values {
  readonly #deps: ValuesDeps;
  // Memoized, because a large set takes milliseconds to merge. An entry lives as long as its first input.
  readonly #decided = new WeakMap<Uint8Array, Decided>();
  // The copies that each stored merge contains. An entry lives as long as the bytes of the merge.
  readonly #contained = new WeakMap<Uint8Array, readonly Uint8Array[]>();

  constructor(deps: ValuesDeps) {
    this.#deps = deps;
  }

  /** The winning copy itself, or a merge if the result equals none of the copies. */
  of(copies: readonly Copy[]): Copy | undefined {
    if (copies.length <= 1) return copies[0];
    const ordered = copies.toSorted(inOrder);
    const contact = this.#decide(ordered.map((copy) => copy.contact));
    const isPart = this.#deps.arbitration.isPart(contact);
    const winner = ordered.findLast((copy) => !copy.isMerge && copy.contact.equals(contact));
    // If one host's set happens to contain all the others, the result is still a merge and not a winner.
    const isOfOne = (one: Copy) => !this.isSet(one) || copies.every((copy) => isSameHost(copy, one));
    if (winner !== undefined && isOfOne(winner)) return winner;
    const untils = copies.map(({ until }) => until);
    return {
      contact,
      // A set with leases changes when its first part ends. Another set lasts as long as its last copy.
      until: isPart ? Math.min(...untils) : Math.max(...untils),
      ...weakestOf(copies),
      stamp: 0,
      isMerge: true,
      silent: copies.some(({ silent }) => silent !== undefined) ? 'parts' : undefined,
    };
  }

  /** The value when some hosts are unresponsive. Copies in `living` take precedence over those in `silent`. */
  among(living: readonly Copy[], silent: readonly Copy[], alive: boolean): Copy | undefined {
    const all = this.of([...living, ...silent]);
    if (all === undefined || silent.length === 0) return all;
    // For a signed id, only the owner's latest version counts, even if its host is unresponsive.
    const isOwned = this.#deps.admission?.hasOwner(all.contact.id) === true;
    const isLatestSilent =
      isOwned && !living.some(({ contact }) => contact.equals(all.contact)) && silent.includes(all);
    if (living.length === 0 || isLatestSilent) return { ...all, silent: 'host' };
    if (alive || !this.#deps.arbitration.isPart(all.contact)) return this.of(living);
    // An unresponsive host's part counts until its lease expires, but must not make the whole set look stale.
    return { ...all, ...weakestOf(living), silent: 'parts' };
  }

  /** Keeps only each host's latest version. Signed ids are left alone, because `seq` orders them, not the stamp. */
  latestOf(copies: readonly Copy[]): readonly Copy[] {
    if (copies.length <= 1 || this.#deps.admission?.hasOwner((copies[0] as Copy).contact.id)) return copies;
    return copies.filter(
      (copy) => !copies.some((other) => other.stamp > copy.stamp && isSameHost(other, copy)),
    );
  }

  /** Whether several hosts may contribute to the value. */
  isSet({ contact, isMerge }: Copy): boolean {
    return isMerge === true || this.#deps.arbitration.isSet(contact);
  }

  /** The copy that the arbiter ranks last. `undefined` if it merges the copies. */
  worstOf(copies: readonly Copy[]): Copy | undefined {
    if (this.of(copies)?.isMerge) return undefined;
    return copies.reduce((worst, copy) => (this.of([worst, copy]) === worst ? copy : worst));
  }

  /** Records that `copies[0]` is the merge of the other copies, so that they are not merged into it again. */
  onMergeStored(copies: readonly Copy[]): void {
    const all = copies.map(({ contact }) => contact.bytes);
    if (copies[0]?.isMerge) this.#contained.set(copies[0].contact.bytes, all);
  }

  #decide(contacts: readonly EncodedContact[]): EncodedContact {
    const inputs = contacts.map(({ bytes }) => bytes);
    const [first] = inputs as [Uint8Array];
    const known = this.#decided.get(first);
    if (known?.inputs.length === inputs.length && known.inputs.every((bytes, i) => bytes === inputs[i]))
      return known.result;
    const result = this.#fromStoredMerge(contacts) ?? this.#inHalves(contacts);
    if (inputs.length > 2) this.#decided.set(first, { inputs, result });
    return result;
  }

  /** Adds to a stored merge only what it lacks. Otherwise each write would cost one merge for every host. */
  #fromStoredMerge(contacts: readonly EncodedContact[]): EncodedContact | undefined {
    const { arbitration } = this.#deps;
    const merge = contacts.find(({ bytes }) => this.#contained.has(bytes));
    if (merge === undefined) return undefined;
    const contained = new Set(this.#contained.get(merge.bytes));
    const others = contacts.filter(({ bytes }) => !contained.has(bytes));
    if (others.length === 0) return merge;
    const added = this.#inHalves(others);
    const result = arbitration.decide(merge, added);
    // If the order matters to the arbiter, it must get all copies in the order of their registration.
    return result.equals(arbitration.decide(added, merge)) ? result : undefined;
  }

  /** Merges by halves, so that most merges are of small sets. */
  #inHalves(contacts: readonly EncodedContact[]): EncodedContact {
    if (contacts.length === 1) return contacts[0] as EncodedContact;
    const half = Math.ceil(contacts.length / 2);
    const incumbent = this.#inHalves(contacts.slice(0, half));
    return this.#deps.arbitration.decide(incumbent, this.#inHalves(contacts.slice(half)));
  }
}

/** Sorts by stamp, and breaks ties by the contacts' bytes. */
function inOrder(a: Copy, b: Copy): number {
  return a.stamp - b.stamp || compareBytes(a.contact.bytes, b.contact.bytes);
}

function compareBytes(a: Uint8Array, b: Uint8Array): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a[at] ?? -1) - (b[at] ?? -1);
}
