// The notices that a holder has promised, by id and by host, and the memory that they take.
//
// Finds and watches have separate room, so that no flood of finds can crowd out a watch. When the room of finds is full, the oldest
// grants end, with their notices. So a full holder costs its readers searches, and never freshness. When the room of watches is
// full, further watches get no grant, and search on a timer.

import type { ContactId } from '../../../../base/id/contact-id.ts';
import { limits } from '../../../../base/limits.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import type { Lease } from '../../reader/lease.ts';
import type { Reader } from './reader.ts';
import type { State } from './state.ts';
import type { UsedHost } from './used-hosts.ts';

export interface Grant {
  readonly reader: Reader;
  until: number;
  isWatched: boolean;
  /** For the response: the time within which a reader that uses the id must renew, or LEASE_ENDED. */
  renewMs: number;
  /** If this node has searched as a bridge, the lease of that result. */
  lease: Lease | undefined;
}

/** An id that has grants. */
export interface Entry {
  readonly id: ContactId;
  readonly state: State;
  readonly bytes: number;
  /** Most ids have one reader, and a Map would double their memory. */
  grants: Grant | Map<Reader, Grant> | undefined;
  /** Whether its bytes count for watches. They do from its first watch on. */
  isWatched: boolean;
  /** Set at the first use. */
  hosts: readonly UsedHost[] | undefined;
  usedUntil: number;
  watchedUntil: number;
}

// What V8 takes for the objects and their places in the maps, rounded up. The contacts belong to the store.
const ENTRY_BYTES = 300;
const COPY_BYTES = 250;
const GRANT_BYTES = 150;
/** The most that one grant adds: an id of the greatest length, with all its hosts. */
const MAX_ADDED_BYTES =
  ENTRY_BYTES + 2 * limits.idBytes + COPY_BYTES * (limits.partsOfContact + 2) + GRANT_BYTES;
/** A full room is emptied to this fraction, because each eviction passes over the ids in use. */
const AFTER_EVICTION = 0.9;

export class Grants {
  bytesOfFinds = 0;
  bytesOfWatches = 0;
  readonly #onEnd: (id: ContactId, grant: Grant) => void;
  // The oldest first.
  readonly #entries = new LazyMap<ContactId, Entry>();
  readonly #entriesByHost = new LazyMap<ContactId | undefined, Set<Entry>>();

  constructor(onEnd: (id: ContactId, grant: Grant) => void) {
    this.#onEnd = onEnd;
  }

  entryOf(id: ContactId): Entry | undefined {
    return this.#entries.get(id);
  }

  entries(): IterableIterator<Entry> {
    return this.#entries.values();
  }

  entriesOfHost(host: ContactId | undefined): readonly Entry[] {
    return [...(this.#entriesByHost.get(host) ?? [])];
  }

  grantOf({ grants }: Entry, reader: Reader): Grant | undefined {
    if (grants instanceof Map) return grants.get(reader);
    return grants?.reader === reader ? grants : undefined;
  }

  /** Returns the reader's grant for the id, or adds one. An existing entry must have this state. */
  add(id: ContactId, state: State, reader: Reader, isWatched: boolean): Grant | undefined {
    const known = this.#entries.get(id);
    const former = known && this.grantOf(known, reader);
    if (former !== undefined && (former.isWatched || !isWatched)) return former;
    if (isWatched && this.bytesOfWatches + MAX_ADDED_BYTES > limits.watchGrantBytes) return undefined;
    const entry = known ?? this.#addEntry(id, state);
    if (isWatched && !entry.isWatched) this.#moveToWatches(entry, entry.bytes);
    const grant = former ?? this.#addGrant(entry, reader);
    if (isWatched) this.#moveToWatches(grant, GRANT_BYTES);
    return grant;
  }

  /** Ends the grants of the entry that pass the test. */
  end(entry: Entry, isMeant: (grant: Grant) => boolean = () => true): void {
    const { id, grants } = entry;
    if (grants === undefined) return;
    const ended = (grants instanceof Map ? [...grants.values()] : [grants]).filter(isMeant);
    for (const { reader, isWatched } of ended) {
      this.#count(isWatched, -GRANT_BYTES);
      if (grants instanceof Map) grants.delete(reader);
    }
    if (grants instanceof Map ? grants.size === 0 : ended.length > 0) this.#deleteEntry(entry);
    for (const grant of ended) this.#onEnd(id, grant);
  }

  /** If the room of finds is full, ends the oldest grants. Those of ids in use go last. */
  makeRoom(now: number): void {
    if (this.bytesOfFinds + MAX_ADDED_BYTES <= limits.findGrantBytes) return;
    for (const sparesUsed of [true, false]) {
      for (const entry of this.#entries.values()) {
        if (this.bytesOfFinds <= AFTER_EVICTION * limits.findGrantBytes) return;
        if (!sparesUsed || entry.usedUntil <= now) this.end(entry, ({ isWatched }) => !isWatched);
      }
    }
  }

  #addEntry(id: ContactId, state: State): Entry {
    const entry: Entry = {
      id,
      state,
      bytes: ENTRY_BYTES + id.length + COPY_BYTES * state.copies.length,
      grants: undefined,
      isWatched: false,
      hosts: undefined,
      usedUntil: 0,
      watchedUntil: 0,
    };
    this.#entries.set(id, entry);
    this.#count(false, entry.bytes);
    for (const { host } of state.copies) {
      const entries = this.#entriesByHost.get(host);
      if (entries === undefined) this.#entriesByHost.set(host, new Set([entry]));
      else entries.add(entry);
    }
    return entry;
  }

  #deleteEntry(entry: Entry): void {
    entry.grants = undefined;
    this.#entries.delete(entry.id);
    this.#count(entry.isWatched, -entry.bytes);
    for (const { host } of entry.state.copies) {
      const entries = this.#entriesByHost.get(host);
      if (entries?.delete(entry) && entries.size === 0) this.#entriesByHost.delete(host);
    }
  }

  #addGrant(entry: Entry, reader: Reader): Grant {
    const grant: Grant = { reader, until: 0, isWatched: false, renewMs: 0, lease: undefined };
    const { grants } = entry;
    if (grants === undefined) entry.grants = grant;
    else
      entry.grants = (grants instanceof Map ? grants : new Map([[grants.reader, grants]])).set(reader, grant);
    this.#count(false, GRANT_BYTES);
    return grant;
  }

  #moveToWatches(item: Entry | Grant, bytes: number): void {
    item.isWatched = true;
    this.#count(false, -bytes);
    this.#count(true, bytes);
  }

  #count(isWatched: boolean, bytes: number): void {
    if (isWatched) this.bytesOfWatches += bytes;
    else this.bytesOfFinds += bytes;
  }
}
