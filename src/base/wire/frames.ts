// What one node is told, in as few FIND-NODEs as fit.

import { limits } from '../limits.js';
import type { EncodedContact } from './contact-codec.js';

/** The contacts in their order, cut into lists of which each fits a frame and leaves the answer room for as much again. */
export function framesOf(contacts: Iterable<EncodedContact>): Iterable<readonly EncodedContact[]> {
  return batchesOf(
    limits.sweepFrameBytes,
    contacts,
    ({ bytes }) => LENGTH_BYTES + bytes.length,
    limits.contactsInAnnounce,
  );
}

/** The items in their order, cut into lists of at most so many bytes, and at most `mostItems`. */
export function* batchesOf<Item>(
  mostBytes: number,
  items: Iterable<Item>,
  bytesOf: (item: Item) => number,
  mostItems = Number.POSITIVE_INFINITY,
): Iterable<readonly Item[]> {
  let list: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    const length = bytesOf(item);
    if (list.length === mostItems || (list.length > 0 && bytes + length > mostBytes)) {
      yield list;
      list = [];
      bytes = 0;
    }
    list.push(item);
    bytes += length;
  }
  if (list.length > 0) yield list;
}

/** Of the length before each contact. */
const LENGTH_BYTES = 2;
