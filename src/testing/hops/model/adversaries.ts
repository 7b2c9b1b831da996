// What the adversaries of the model answer.

import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { HopsCell } from '../parameters.js';
import { contactAt } from './contacts.js';
import { keyOfPoint, type Nodes, type Point } from './nodes.js';

export interface LiesDeps {
  readonly nodes: Nodes;
  readonly contactOf: (index: number) => EncodedContact;
  readonly isAdversary: (index: number) => boolean;
}

/**
 * Returns the source of the lies in one lookup.
 * - `colluding`: the k adversaries closest to the target.
 * - `fresh`: the next k adversaries in each reply.
 * - `fabricating`: forged contacts, closer than any honest node. This only works if ids are not verified.
 */
export function liesOf(
  { attack, k }: HopsCell,
  target: Point,
  { nodes, contactOf, isAdversary }: LiesDeps,
): () => readonly EncodedContact[] {
  let forged: readonly EncodedContact[] | undefined;
  let order: number[] = [];
  let told = 0;
  return () => {
    if (attack === 'fabricating') {
      forged ??= Array.from({ length: k }, (_, i) => forgedNear(target, nodes.count, i));
      return forged;
    }
    // Each search begins anew, so it fetches more than is needed now.
    if (order.length < told + k) order = nodes.closest(target, 4 * (told + k), isAdversary);
    const lies = order.slice(told, told + k);
    if (attack === 'fresh') told += k;
    return lies.map(contactOf);
  };
}

/** The indexes from `first` on belong to no node. */
function forgedNear(target: Point, first: number, i: number): EncodedContact {
  const key = keyOfPoint(target);
  key[key.length - 1] = i + 1;
  return contactAt(first + i, key);
}
