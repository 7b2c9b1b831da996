// The state of one of this node's registrations while other hosts register the same id.
//
//                 the arbiter prefers          the rival's host
//                 another contact              confirms the rival
//   unrivalled ----------------------> challenged ----------------> displaced
//        ^                               |     ^                      |   |
//        |                               |     +-- a different rival -+   |
//        +------- our contact wins again +--------------------------------+
//
// The contact that the arbiter prefers is called the rival. Holders may report a rival that has been withdrawn
// since, so the application hears nothing while the registration is only challenged. A rival that is a merge
// includes our contact, and never displaces it.
//
// Invariant: the `displaced` event fires exactly when a confirmation moves a registration to `displaced`.

import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Copy } from './copy.js';

export interface Rivalry {
  readonly state: 'unrivalled' | 'challenged' | 'displaced';
  /** The contact that the arbiter prefers to ours. Absent in the state `unrivalled`. */
  readonly rival?: Copy | undefined;
  /** The rival of the last `displaced` event. It is kept while a different rival awaits confirmation. */
  readonly confirmed?: EncodedContact | undefined;
  /**
   * True if this node's contact was winning until another host announced a better one. That shows that the other
   * host wrote last. It stays true after the other contact is gone.
   */
  readonly isOvertaken: boolean;
}

export type RivalryEvent =
  /** The arbiter has decided again. Without a `rival`, it has chosen our contact. */
  | { readonly type: 'ranked'; readonly rival: Copy | undefined }
  /** Another host has announced a contact that beats ours, which was winning until then. */
  | { readonly type: 'overtaken' }
  /** The rival's host has confirmed that the rival is still registered. */
  | { readonly type: 'confirmed' }
  /** The application has registered an identical contact again, and must be told anew if that contact loses. */
  | { readonly type: 'repeated' };

/** The state of each new version of a registration. */
export const UNRIVALLED: Rivalry = { state: 'unrivalled', isOvertaken: false };

export function transition(before: Rivalry, event: RivalryEvent): Rivalry {
  switch (event.type) {
    case 'ranked':
      return withRival(before, event.rival);
    case 'overtaken':
      return { ...before, isOvertaken: true };
    case 'confirmed':
      return withRival({ ...before, confirmed: before.rival?.contact }, before.rival);
    case 'repeated':
      return withRival(UNRIVALLED, before.rival);
  }
}

/** The state in which `rival` is the winner. It is `displaced` only if that very contact has been confirmed. */
function withRival({ confirmed, isOvertaken }: Rivalry, rival: Copy | undefined): Rivalry {
  if (rival === undefined) return isOvertaken ? { state: 'unrivalled', isOvertaken } : UNRIVALLED;
  if (rival.isMerge) return { state: 'challenged', rival, isOvertaken };
  const state = confirmed?.equals(rival.contact) ? 'displaced' : 'challenged';
  return { state, rival, confirmed, isOvertaken };
}
