// The value of an id is the arbiter's result for the copies of its hosts. All nodes give the copies to the
// arbiter in one order, so they agree even if the arbiter lets the candidate win a tie.

import { compareText } from '../../base/arbiter/text.js';
import { binaryText } from '../../base/id/bytes.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Arbitration } from './arbitrate.js';
import { type Copy, isSameHost, weakestOf } from './copy.js';

export interface ValuesParts {
  readonly arbitration: Pick<Arbitration, 'decide' | 'isPart' | 'isSet'>;
  readonly admission?: { readonly hasOwners: boolean } | undefined;
}

/** The result for the contacts with these bytes. */
interface Decided {
  readonly inputs: readonly Uint8Array[];
  readonly result: EncodedContact;
}

export class Values {
  readonly #parts: ValuesParts;
  // A large set takes milliseconds to merge. An entry lives as long as the bytes of its first copy.
  readonly #decided = new WeakMap<Uint8Array, Decided>();

  constructor(parts: ValuesParts) {
    this.#parts = parts;
  }

  /** The winning copy itself, or a merge if the result equals none of the copies. */
  of(copies: readonly Copy[]): Copy | undefined {
    if (copies.length <= 1) return copies[0];
    const ordered = copies.toSorted(inOrder);
    const contact = this.#decide(ordered.map((copy) => copy.contact));
    const isPart = this.#parts.arbitration.isPart(contact);
    const winner = ordered.findLast((copy) => !copy.isMerge && copy.contact.equals(contact));
    // A set that contains all others outranks none of them.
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

  /** The value if the hosts of some copies do not answer. A confirmed copy beats theirs. */
  among(living: readonly Copy[], silent: readonly Copy[], alive: boolean): Copy | undefined {
    const all = this.of([...living, ...silent]);
    if (all === undefined || silent.length === 0) return all;
    // In a signed group only the owner's latest version counts.
    const isOwned = this.#parts.admission?.hasOwners === true;
    if (living.length === 0 || (isOwned && silent.includes(all))) return { ...all, silent: 'host' };
    if (alive || !this.#parts.arbitration.isPart(all.contact)) return this.of(living);
    // A silent host's part counts until its lease ends. Its age says nothing about the others.
    return { ...all, ...weakestOf(living), silent: 'parts' };
  }

  /** Leaves out the versions that their hosts have replaced. A signed `seq` outranks a holder's stamp. */
  latestOf(copies: readonly Copy[]): readonly Copy[] {
    if (copies.length <= 1 || this.#parts.admission?.hasOwners) return copies;
    return copies.filter(
      (copy) => !copies.some((other) => other.stamp > copy.stamp && isSameHost(other, copy)),
    );
  }

  /** Whether several hosts may have a share in the value. */
  isSet({ contact, isMerge }: Copy): boolean {
    return isMerge === true || this.#parts.arbitration.isSet(contact);
  }

  /** The copy that the arbiter ranks last. `undefined` if it merges the copies. */
  worstOf(copies: readonly Copy[]): Copy | undefined {
    if (this.of(copies)?.isMerge) return undefined;
    return copies.reduce((worst, copy) => (this.of([worst, copy]) === worst ? copy : worst));
  }

  #decide(contacts: readonly EncodedContact[]): EncodedContact {
    const inputs = contacts.map(({ bytes }) => bytes);
    const [first] = inputs as [Uint8Array];
    const known = this.#decided.get(first);
    if (known?.inputs.length === inputs.length && known.inputs.every((bytes, i) => bytes === inputs[i]))
      return known.result;
    const result = this.#inHalves(contacts);
    if (inputs.length > 2) this.#decided.set(first, { inputs, result });
    return result;
  }

  /** Merges by halves, so that most merges are of small sets. */
  #inHalves(contacts: readonly EncodedContact[]): EncodedContact {
    if (contacts.length === 1) return contacts[0] as EncodedContact;
    const half = Math.ceil(contacts.length / 2);
    const incumbent = this.#inHalves(contacts.slice(0, half));
    return this.#parts.arbitration.decide(incumbent, this.#inHalves(contacts.slice(half)));
  }
}

/** The order of registration, then that of the bytes. */
function inOrder(a: Copy, b: Copy): number {
  return a.stamp - b.stamp || compareText(binaryText(a.contact.bytes), binaryText(b.contact.bytes));
}
