// Asks a missing member whether it still belongs to this cluster. It may have moved to another one, with its
// id and its address. The question travels over a visit, so that it introduces neither side to the other.

import type { Fallback } from '../contracts/bootstrap-source.js';
import type { ContactId } from '../id/contact-id.js';
import { type Item, itemBytes, readItems, TAG } from './codec.js';

/** Most members that an answer names. */
export const NAMED = 8;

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
