// Gives the readers of the list the whole of each set without leases.
//
// Problem: the directory has only the parts of healthy members. The elements of other hosts are only at the holders.
//
// So from the time that a live member has a part, the set is followed: its value for readers is the merge of the parts
// that have been listed with what finds return. `set-reads.ts` schedules these finds. The set ends when no part is listed
// and a find returns nothing. With other arbiters than those of large sets, one member's contact may describe one server. It
// ends with that part, like any contact.
//
// Invariant: the value only grows while the set lives, and is marked as partial until a find has succeeded.
//
// A find may return less than the value for two reasons: the holders lag or are cut off, or the set was deleted and its name
// is used again. Witnesses tell these apart. They are the live rows at the last find that returned the whole value. A set
// lasts as long as any host, so while one of these rows is unchanged, it is the same set, and the result is merged in.
// Without a witness, the result replaces the value, which is then only as reliable as a find.

import type { FindOptions } from '../../base/call-options.js';
import type { Contact } from '../../base/contracts/contact.js';
import type { NodeExtensionHost } from '../../base/contracts/extension.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Directory } from '../directory/directory.js';
import type { Change } from '../directory/merged-contacts.js';
import { SetReads } from './set-reads.js';

export type FindSet = (id: ContactId, options: FindOptions) => Promise<Contact | undefined>;

export interface WholeSetsDeps {
  readonly host: () => NodeExtensionHost;
  readonly directory: Pick<Directory, 'find' | 'isMerge' | 'listings'>;
  readonly memberCount: () => number;
  readonly find: FindSet;
  /** A find has changed a value, or has shown that it is whole. */
  readonly onFound: (change: Change) => void;
}

interface FollowedSet {
  value: EncodedContact | undefined;
  /** Whether the value was one member's part at its last change. */
  isOnePart: boolean;
  /** At most one for each member. */
  witnesses: readonly EncodedContact[];
  /** Counts the changes of the set's rows. */
  changes: number;
}

export const MAX_FOLLOWED_SETS = 10_000;
/** How long a join waits for the first finds. */
const FIRST_READS_MS = 3_000;

export class WholeSets {
  readonly #deps: WholeSetsDeps;
  readonly #reads: SetReads;
  // At most MAX_FOLLOWED_SETS.
  readonly #sets = new Map<ContactId, FollowedSet>();
  // The sets that no find has returned yet, including those beyond the limit. Bounded by the rows and #sets.
  readonly #partial = new Set<ContactId>();
  // The sets that have a value, but no listed part. A subset of #sets.
  readonly #unlisted = new Set<ContactId>();
  #isStopped = false;

  constructor(deps: WholeSetsDeps) {
    this.#deps = deps;
    const { host, memberCount } = deps;
    this.#reads = new SetReads({ runtime: () => host().runtime, memberCount, read: (id) => this.#read(id) });
  }

  get partial(): ReadonlySet<ContactId> {
    return this.#partial;
  }

  /** The ids that readers see, although the directory has no contact for them. */
  get unlisted(): ReadonlySet<ContactId> {
    return this.#unlisted;
  }

  /** `undefined` unless the id is that of a followed set. */
  get(id: ContactId): EncodedContact | undefined {
    return this.#sets.get(id)?.value;
  }

  /** Resolves when the sets that are listed now have been read, or their holders do not respond. */
  firstReads(): Promise<void> {
    return this.#reads.idle(FIRST_READS_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#reads.stop();
  }

  /** Takes a change of the directory, and returns it as readers see it. */
  onChange(change: Change): Change {
    const { id, contact: listed } = change;
    const known = this.get(id);
    const before = known ?? change.before;
    const isSet =
      listed === undefined ? known !== undefined && !this.#endsAtOnce(id, known) : this.#isSet(listed);
    if (!isSet) {
      this.#forget(id);
      return known === undefined ? change : { id, before, contact: listed };
    }
    if (known === undefined) this.#partial.add(id);
    const set = this.#follow(id);
    if (set === undefined) return change;
    this.#setValue(id, set, this.#merge(listed, known));
    return { id, before, contact: set.value };
  }

  /** Call it after each change of the id's rows, and after `onChange`. */
  onListings(id: ContactId): void {
    const listed = this.#deps.directory.find(id);
    const set = this.#sets.get(id);
    if (set === undefined) {
      if (listed === undefined && this.#liveRows(id).some((row) => this.#isSet(row))) this.#follow(id);
      return;
    }
    set.changes++;
    const isAllListed = listed !== undefined && set.value?.equals(listed);
    const mayHaveEnded = listed === undefined || !(isAllListed || this.#hasWitness(id, set));
    if ((mayHaveEnded || this.#partial.has(id)) && !this.#isStopped) this.#reads.request(id);
  }

  #isSet(contact: EncodedContact): boolean {
    return this.#deps.host().versions.isGrowOnlySet(contact);
  }

  /** Whether a set that has lost its last listed part ends without a find. */
  #endsAtOnce(id: ContactId, value: EncodedContact): boolean {
    return this.#sets.get(id)?.isOnePart === true && !this.#deps.host().versions.outlivesHost(value);
  }

  /** `undefined` if there is no room for another set. */
  #follow(id: ContactId): FollowedSet | undefined {
    if (!this.#sets.has(id) && this.#sets.size < MAX_FOLLOWED_SETS && !this.#isStopped) {
      this.#sets.set(id, { value: undefined, isOnePart: false, witnesses: [], changes: 0 });
      this.#reads.request(id);
    }
    return this.#sets.get(id);
  }

  #forget(id: ContactId): void {
    this.#sets.delete(id);
    this.#partial.delete(id);
    this.#unlisted.delete(id);
    this.#reads.remove(id);
  }

  async #read(id: ContactId): Promise<void> {
    const { directory, onFound } = this.#deps;
    const set = this.#sets.get(id) as FollowedSet;
    const { changes } = set;
    const contact = await this.#find(id);
    if (this.#sets.get(id) !== set || this.#isStopped) return;
    const found = this.#merge(directory.find(id), contact && EncodedContact.from(contact));
    const before = set.value;
    const wasPartial = this.#partial.delete(id);
    const merged = this.#merge(before, found);
    const isWhole = areEqual(merged, found);
    // If rows have changed during the find, its result may be outdated.
    const isCurrent = set.changes === changes;
    if (!isWhole && !isCurrent) this.#reads.request(id);
    const isSameSet = !isCurrent || (found !== undefined && this.#hasWitness(id, set));
    const value = isSameSet ? merged : found;
    const rows = this.#liveRows(id);
    if (isCurrent && areEqual(value, found)) set.witnesses = rows;
    const isKept = value === undefined ? rows.length > 0 : rows.length > 0 || this.#isSet(value);
    if (isKept) this.#setValue(id, set, value);
    else this.#forget(id);
    const shown = this.get(id);
    if (wasPartial || !areEqual(before, shown)) onFound({ id, before, contact: shown });
    shown?.forgetParsed();
  }

  /** A listed part shows that the set has a host. Without one, the holders must ask its hosts. */
  #find(id: ContactId): Promise<Contact | undefined> {
    const { directory, find } = this.#deps;
    return find(id, { fresh: true, maxAgeMs: directory.find(id) === undefined ? 0 : limits.cacheMs });
  }

  #setValue(id: ContactId, set: FollowedSet, value: EncodedContact | undefined): void {
    const { directory } = this.#deps;
    const listed = directory.find(id);
    set.value = value;
    set.isOnePart = listed !== undefined && areEqual(value, listed) && !directory.isMerge(listed);
    if (value !== undefined && listed === undefined) this.#unlisted.add(id);
    else this.#unlisted.delete(id);
  }

  #hasWitness(id: ContactId, { witnesses }: FollowedSet): boolean {
    return this.#liveRows(id).some((row) => witnesses.some((witness) => witness.equals(row)));
  }

  /** The parts that live members host, healthy or not. */
  #liveRows(id: ContactId): readonly EncodedContact[] {
    return this.#deps.directory
      .listings(id)
      .filter(({ status }) => status === 'counts' || status === 'failing')
      .map(({ contact }) => contact);
  }

  #merge(a: EncodedContact | undefined, b: EncodedContact | undefined): EncodedContact | undefined {
    if (a === undefined || b === undefined || a.equals(b)) return a ?? b;
    return EncodedContact.from(this.#deps.host().arbitrate(a.contact, b.contact));
  }
}

function areEqual(a: EncodedContact | undefined, b: EncodedContact | undefined): boolean {
  return a === undefined || b === undefined ? a === b : a.equals(b);
}
