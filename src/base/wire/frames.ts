// Splits the contacts for one node into as few FIND-NODEs as possible.

import { limits } from '../limits.js';
import type { EncodedContact } from './contact-codec.js';

/** The lifetimes and stamps of this many contacts fit into the optional parts of a request. */
export const ANNOUNCED_AT_ONCE = 400;

/** Splits contacts into batches that fit a frame. The reply can hold as many bytes of conflicts. */
export function framesOf(contacts: Iterable<EncodedContact>): Iterable<readonly EncodedContact[]> {
  return batchesOf(
    limits.sweepFrameBytes,
    contacts,
    ({ bytes }) => LENGTH_BYTES + bytes.length,
    ANNOUNCED_AT_ONCE,
  );
}

/** Splits items, in order, into batches of at most `maxBytes` and `maxItems`. */
export function* batchesOf<Item>(
  maxBytes: number,
  items: Iterable<Item>,
  bytesOf: (item: Item) => number,
  maxItems = Number.POSITIVE_INFINITY,
): Iterable<readonly Item[]> {
  let list: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    const length = bytesOf(item);
    if (list.length === maxItems || (list.length > 0 && bytes + length > maxBytes)) {
      yield list;
      list = [];
      bytes = 0;
    }
    list.push(item);
    bytes += length;
  }
  if (list.length > 0) yield list;
}

/** The length field before each contact. */
const LENGTH_BYTES = 2;
