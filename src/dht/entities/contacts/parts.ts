// Which version of each host's part a set with leases has.
//
// A reader merges the sets of several holders, because each may lack a part. But during an update, one holder has the host's old part
// and another has its new one, and no arbiter can take a part out of a merge again. So each merge lists its parts.
//
// Invariant: two sets with different versions of one host's part are merged only if each has a host that the other lacks.

import { utf8 } from '../../../base/id/bytes.ts';
import { keyOf } from '../../../base/id/key.ts';
import { prefixOf } from '../../../base/id/prefix.ts';
import { mark } from '../../../base/mark.ts';
import { placeOf } from '../../../base/wire/addresses.ts';
import type { PartVersion } from '../../../base/wire/messages.ts';
import { type Copy, type HostCopy, hasOwnAddress, NO_STAMP } from './copy.ts';

// Each response lists all parts, so a host's tag is computed once for each of its contacts.
const tags = new WeakMap<Uint8Array, number>();

/** `undefined` for a merge that does not list its parts, and for a whole set from an extension's list, which has no stamp. */
export function partsOf(copy: Copy): readonly PartVersion[] | undefined {
  if (copy.isMerge) return copy.parts;
  return copy.stamp === NO_STAMP ? undefined : [[tagOf(copy), copy.stamp]];
}

export function partsOfMerge(copies: readonly Copy[]): readonly PartVersion[] | undefined {
  const lists = copies.map(partsOf);
  return lists.every((parts) => parts !== undefined) ? [...new Map(lists.flat())] : undefined;
}

/**
 * Leaves out each set that would add only other versions of parts. It keeps the sets whose hosts respond, then those with the most
 * hosts, and then the newest.
 */
export function withOneVersionOfEachPart(sets: readonly Copy[]): readonly Copy[] {
  const stamps = new Map<number, number>();
  const leftOut = sets.toSorted(byPreference).filter((set) => {
    const parts = partsOf(set) ?? [];
    const addsHost = parts.some(([tag]) => !stamps.has(tag));
    if (!addsHost) return parts.some(([tag, stamp]) => stamps.get(tag) !== stamp);
    for (const [tag, stamp] of parts) if (!stamps.has(tag)) stamps.set(tag, stamp);
    return false;
  });
  mark('a reader leaves out a set with another version of a part', () => leftOut.length > 0);
  return sets.filter((set) => !leftOut.includes(set));
}

/** Whether both sets name their parts, and have the same hosts. The versions may differ. */
export function haveSameHosts(a: Copy, b: Copy): boolean {
  const [ofA, ofB] = [partsOf(a), partsOf(b)];
  if (!a.isMerge || ofA === undefined || ofA.length !== ofB?.length) return false;
  const stamps = new Map(ofB);
  return ofA.every(([tag]) => stamps.has(tag));
}

/** The copies whose hosts have no part in the set. */
export function withoutHostsOf(set: Copy, copies: readonly Copy[]): readonly Copy[] {
  const present = new Set(partsOf(set)?.map(([tag]) => tag));
  return copies.filter((copy) => copy.isMerge || !present.has(tagOf(copy)));
}

function byPreference(a: Copy, b: Copy): number {
  const [ofA = [], ofB = []] = [partsOf(a), partsOf(b)];
  const sumOf = (parts: readonly PartVersion[]) => parts.reduce((sum, [, stamp]) => sum + stamp, 0);
  const bySilence = Number(a.silent === 'host') - Number(b.silent === 'host');
  return bySilence || ofB.length - ofA.length || sumOf(ofB) - sumOf(ofA);
}

/** Copies have the same tag if `isSameHost` holds for them, so a restarted host has the tag of its predecessor. */
function tagOf({ contact, host }: HostCopy): number {
  if (!hasOwnAddress(contact)) return hashOf(host ?? '');
  const tag = tags.get(contact.bytes) ?? hashOf(placeOf(contact));
  tags.set(contact.bytes, tag);
  return tag;
}

function hashOf(text: string): number {
  return prefixOf(keyOf(utf8(text)));
}
