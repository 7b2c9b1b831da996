// A field rule for a grow-only set.

import {
  canonicalText,
  checkOptionNames,
  compareText,
  DisgoverError,
  described,
  limits,
  Refusal,
  typeName,
  utf8,
  withSets,
} from '../src/plugin.js';
import type { FieldRule } from './compose.js';
import { boundsOf, type UnionOptions } from './lib/union-options.js';

export type { UnionOptions };

/** An entry of a map or an item of a list. Its `key`, in canonical JSON, identifies it in the set. */
interface Entry {
  readonly key: string;
  /** Canonical JSON. Empty for an item of a list. */
  readonly value: string;
  readonly bytes: number;
  /** `[key, value]`, or the item. */
  readonly source: unknown;
}

interface Entries {
  readonly isMap: boolean;
  /** Bounded by the length of a contact, and after `bounded` by the options. */
  readonly byKey: Map<string, Entry>;
}

/**
 * The union of two sets. A set is an object or an array of JSON values; any other value counts as absent. An
 * array comes back sorted by canonical JSON and without duplicates. If a key has two values, the one with the
 * longer canonical JSON wins, then the larger bytes, so the greater of two natural numbers. Do not mix the
 * two forms: an empty set loses, and otherwise the object replaces the array.
 *
 * A full set keeps the keys with the smallest hashes (32-bit FNV-1a of their canonical UTF-8), so all nodes
 * keep the same entries in any merge order. **Use it only with trusted writers:** a writer can search for
 * keys that evict all others, with any hash function.
 *
 * `check` refuses a value that is not a set (`BAD_CONTACT`) or does not fit (`CONTACT_TOO_LARGE`).
 * @throws DisgoverError `ERR_BAD_OPTION`.
 */
export function union(options: UnionOptions = {}): FieldRule {
  checkOptionNames('union', options, ['maxEntries', 'maxBytes']);
  const { maxEntries, maxBytes } = boundsOf(options);
  checkOption('maxEntries', maxEntries, 1, limits.jsonKeys);
  checkOption('maxBytes', maxBytes, 16, limits.contactBytes);
  const entryBytes = Math.floor(maxBytes / 4);

  // Keeps entries in hash order until `maxEntries` or three quarters of `maxBytes` are reached. The entry
  // that crosses the line stays. Otherwise the next merge would not see that the set is full, and nodes would
  // admit different entries. For the same reason a merge never shortens an entry. An entry above a quarter of
  // `maxBytes` is never taken, so the total fits.
  function bounded({ isMap, byKey }: Entries): Entries {
    const fitting = [...byKey.values()].filter(({ bytes }) => bytes <= entryBytes);
    const ranked = fitting.map((entry) => ({ entry, hash: hashOf(entry.key) }));
    ranked.sort((a, b) => a.hash - b.hash || compareText(a.entry.key, b.entry.key));
    const kept = new Map<string, Entry>();
    let bytes = 0;
    for (const { entry } of ranked) {
      if (kept.size >= maxEntries || bytes >= maxBytes - entryBytes) break;
      kept.set(entry.key, entry);
      bytes += entry.bytes;
    }
    return { isMap, byKey: kept };
  }

  function merge(incumbent: unknown, candidate: unknown): unknown {
    const current = entriesOf(incumbent);
    const arriving = entriesOf(candidate);
    if (current === undefined || arriving === undefined) {
      const lone = current ?? arriving;
      return lone && written(bounded(lone));
    }
    // Bound each side first, so that an oversized value cannot beat one that fits.
    const both = joined(bounded(current), bounded(arriving));
    return written(bounded(both));
  }

  return {
    maxBytes,
    merge: withSets(described(merge, `union ${canonicalText({ maxEntries, maxBytes })}`), isSet),
    countDropped(merged, value) {
      const [kept, given] = [entriesOf(merged), entriesOf(value)];
      if (kept === undefined || kept.isMap !== given?.isMap) return 0;
      const missing = [...given.byKey.keys()].filter((key) => !kept.byKey.has(key));
      if (missing.length === 0) return 0;
      // The merge may not have met the value yet, so only what it would drop now counts.
      const { byKey } = bounded(joined(kept, given));
      return missing.filter((key) => !byKey.has(key)).length;
    },
    check(value) {
      const entries = entriesOf(value);
      if (entries === undefined)
        return new Refusal('BAD_CONTACT', `expected object or array, got ${typeName(value)}`);
      const [given, fitting] = [entries.byKey.size, bounded(entries).byKey.size];
      if (fitting === given) return undefined;
      return new Refusal(
        'CONTACT_TOO_LARGE',
        `${fitting} of ${given} entries fit in ${maxEntries} and ${maxBytes} B`,
      );
    },
  };
}

function joined(a: Entries, b: Entries): Entries {
  if (a.isMap !== b.isMap) {
    const [map, list] = a.isMap ? [a, b] : [b, a];
    return map.byKey.size === 0 && list.byKey.size > 0 ? list : map;
  }
  const byKey = new Map(a.byKey);
  for (const entry of b.byKey.values()) {
    const known = byKey.get(entry.key);
    if (known === undefined || compareValues(known, entry) < 0) byKey.set(entry.key, entry);
  }
  return { isMap: a.isMap, byKey };
}

function compareValues(a: Entry, b: Entry): number {
  return a.bytes - b.bytes || compareText(a.value, b.value);
}

function isSet(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function entriesOf(value: unknown): Entries | undefined {
  if (!isSet(value)) return undefined;
  const isMap = !Array.isArray(value);
  const entries = isMap
    ? Object.entries(value).map((pair) => entryOf(canonicalText(pair[0]), canonicalText(pair[1]), pair))
    : value.map((item) => entryOf(canonicalText(item), '', item));
  return { isMap, byKey: new Map(entries.map((entry) => [entry.key, entry])) };
}

/** Two bytes for the colon and the comma. */
function entryOf(key: string, value: string, source: unknown): Entry {
  return { key, value, bytes: utf8(key + value).length + 2, source };
}

function written({ isMap, byKey }: Entries): unknown {
  const entries = [...byKey.values()];
  if (isMap) return Object.fromEntries(entries.map(({ source }) => source as [string, unknown]));
  return entries.sort((a, b) => compareText(a.key, b.key)).map(({ source }) => source);
}

/** 32-bit FNV-1a (draft-eastlake-fnv). */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (const byte of utf8(text)) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0;
}

function checkOption(name: string, value: unknown, min: number, max: number): void {
  if (Number.isInteger(value) && (value as number) >= min && (value as number) <= max) return;
  const got = typeof value === 'number' ? value : typeName(value);
  throw new DisgoverError('BAD_OPTION', `${name} must be an integer ${min}..${max}, got ${got}`);
}
