// Asks a missing member whether it still belongs to this cluster. It may have moved to another one, with its
// id and its address. The question travels over a visit, so that it introduces neither side to the other.

import type { Fallback } from '../base/contracts/bootstrap-source.js';
import type { Runtime } from '../base/contracts/runtime.js';
import type { ContactId } from '../base/id/contact-id.js';
import { picked } from '../base/runtime/random.js';
import { type Item, itemBytes, readItems, TAG } from './codec.js';

/** Most members that an answer names. */
export const NAMED = 8;

/** What shows the cluster of a node, besides its list of members. */
export interface Ties {
  /** The members of its last run. */
  readonly formerMembers: readonly ContactId[];
  /** The seeds that have answered, even with a refusal. */
  answeredSeeds(): readonly { readonly id?: string }[];
}

/**
 * The nodes that an unlisted asker has to know before it may take this node back. `living`: the other living
 * members. `undefined`: no answer is possible yet, because a seed has answered and its id is unknown.
 */
export function companyOf(
  runtime: Runtime,
  asker: ContactId,
  living: readonly ContactId[],
  { formerMembers, answeredSeeds }: Ties,
): ContactId[] | undefined {
  // Without an answer from a seed, the node cannot have moved since its last run.
  if (formerMembers.includes(asker) && answeredSeeds().length === 0) return [];
  // A node that has not joined yet belongs to the cluster of its seeds.
  const present = living.length > 0 ? living : answeredSeeds().map(({ id }) => id as ContactId | undefined);
  const ids = present.filter((id) => id !== undefined);
  if (ids.length === 0 && present.length > 0) return undefined;
  const former = formerMembers.includes(asker) ? [] : formerMembers;
  return picked(runtime, [...new Set([...ids, ...former])], NAMED);
}

/**
 * Whether the asked node has no company but members that the asking one knows. It names none if it knows the
 * asking node itself. `undefined`: it is no member yet, or one of an earlier release.
 */
export function isOurs(answer: readonly Item[], isKnown: (id: ContactId) => boolean): boolean | undefined {
  return answer.find((item) => item.type === 'company')?.ids.every(isKnown);
}

/** For a source of seeds that names the members of an earlier run. */
export function recalling(formerMembers: readonly ContactId[]): Fallback {
  return {
    async accepts(ask) {
      const answer = await ask(TAG, itemBytes({ type: 'recall' }));
      return answer === undefined || isOurs(readItems(answer), (id) => formerMembers.includes(id)) !== false;
    },
  };
}
