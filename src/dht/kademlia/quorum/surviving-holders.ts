// When holders crash, other nodes take their places at once, but only a surviving holder can pass the copy on.
//
// Invariant: if a holder may be running and no holder has responded, a find reports no miss, and a ballot grants only a
// takeover. The wait ends after times.silentNodeMs, when unresponsive nodes stop counting.
//
// This relies on the node's own records. A node that has started after the crash mistakes the replacements for the holders.

import { closestOf } from '../../../base/id/closest-list.js';
import type { Key } from '../../../base/id/key.js';
import { haveSameAddresses } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { times } from '../../times.js';
import type { Liveness } from '../liveness/liveness.js';

export interface SurvivingHoldersDeps {
  readonly options: { readonly replicas: number };
  readonly liveness: Pick<Liveness, 'nodesLostSince'>;
}

/** What a search or a ballot has learned about the nodes near its key. */
interface Responses {
  readonly startedAt: number;
  readonly responsive: readonly EncodedContact[];
  /** The nodes that may be running, but may not have responded. */
  readonly silent: readonly EncodedContact[];
  /** The nodes that have turned out to have exited. */
  readonly gone: readonly EncodedContact[];
}

/** Whether each of the key's holders has just crashed or has not responded, and one of them may still be running. */
export function areSurvivorsSilent(
  { options, liveness }: SurvivingHoldersDeps,
  key: Key,
  { startedAt, responsive, silent, gone }: Responses,
): boolean {
  if (silent.length === 0) return false;
  const crashed = [...liveness.nodesLostSince(startedAt - times.silentNodeMs), ...gone];
  // A node that has taken a crashed one's address has started after the crash, so it is no survivor.
  const survivors = responsive.filter(
    (node) => !crashed.some((old) => old.id !== node.id && haveSameAddresses(old, node)),
  );
  const holders = closestOf(key, [...survivors, ...silent, ...crashed], options.replicas);
  const isHolder = (node: EncodedContact) => holders.some(({ id }) => id === node.id);
  return silent.some(isHolder) && !survivors.some(isHolder);
}
