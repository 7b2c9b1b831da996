// All that a holder's response about an id depends on, whatever the options of the request.
//
// Holders compare states, and not responses. Those differ with `alive`, so readers would wake each other for ever.

import { equalBytes } from '../../../../base/id/bytes.ts';
import type { Copy } from '../../contacts/copy.ts';

/** It shares the bytes with the store, and keeps no parsed contact alive. */
interface CopyState extends Pick<Copy, 'status' | 'stamp' | 'host'> {
  readonly bytes: Uint8Array;
}

export interface State {
  readonly copies: readonly CopyState[];
  /** Whether the cluster keeps the id for an agent that is away. */
  readonly isReserved: boolean;
}

const NOTHING: State = Object.freeze({ copies: [], isReserved: false });

export function stateOf(copies: readonly Copy[], isReserved: boolean): State {
  if (copies.length === 0 && !isReserved) return NOTHING;
  return {
    copies: copies.map(({ contact, status, stamp, host }) => ({ bytes: contact.bytes, status, stamp, host })),
    isReserved,
  };
}

export function isSameState(a: State, b: State): boolean {
  if (a.isReserved !== b.isReserved || a.copies.length !== b.copies.length) return false;
  // Stamps order the copies for the arbiter, so that of a single copy decides nothing.
  const isSingle = a.copies.length === 1;
  const isSame = (one: CopyState, other: CopyState) =>
    one.host === other.host &&
    one.status === other.status &&
    (isSingle || one.stamp === other.stamp) &&
    (one.bytes === other.bytes || equalBytes(one.bytes, other.bytes));
  return a.copies.every((one) => b.copies.some((other) => isSame(one, other)));
}
