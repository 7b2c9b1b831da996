// Splits the contacts for one node into as few FIND-NODEs as possible.

import { limits } from '../limits.ts';
import type { EncodedContact } from './contact-codec.ts';
import type { Nodes } from './messages.ts';

/** The lifetimes and stamps of this many contacts fit into the optional parts of a request; with leases, fewer. */
const ANNOUNCED_AT_ONCE = 400;
const LEASED_AT_ONCE = 336;

/** Splits contacts into batches that fit a frame. Their conflicts may not fit the reply: see `isFull`. */
export function* framesOf(contacts: Iterable<EncodedContact>): Iterable<readonly EncodedContact[]> {
  for (const batch of batchesOf(limits.sweepFrameBytes, contacts, sizeOf, ANNOUNCED_AT_ONCE)) {
    if (batch.length <= LEASED_AT_ONCE || batch.every(({ leaseMs }) => leaseMs === undefined)) yield batch;
    else yield* [batch.slice(0, LEASED_AT_ONCE), batch.slice(LEASED_AT_ONCE)];
  }
}

/** Whether the reply may have had no room for some conflicts. */
export function isFull({ contacts, conflicts }: Pick<Nodes, 'contacts' | 'conflicts'>): boolean {
  const size = [...contacts, ...conflicts].reduce((sum, contact) => sum + sizeOf(contact), 0);
  // Room for `exact`, for the conflict that did not fit, and for the other parts.
  return conflicts.length >= limits.contactsInAnnounce || size > limits.frameBytes - 3 * limits.contactBytes;
}

/** Removes as many ids from the set as fit into the part of a notice, a renewal or a share, and returns them. */
export function takeIdsThatFit<Id extends string>(ids: Set<Id>): readonly Id[] {
  const [batch = []] = batchesOf(limits.partsBytes - limits.envelopeBytes, ids, ({ length }) => 1 + length);
  for (const id of batch) ids.delete(id);
  return batch;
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

/** The bytes of a contact in a frame, with its length field. */
const sizeOf = ({ bytes }: EncodedContact): number => 2 + bytes.length;
