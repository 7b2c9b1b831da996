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
// Invariant: a registration gets the `displaced` event exactly when a confirmation moves it to `displaced`. The event
// also fires for a contact that is never registered because another key has its name (`host/signed-names.ts`).

import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Copy } from './copy.ts';

export interface Rivalry {
  readonly state: 'unrivalled' | 'challenged' | 'displaced';
  /** The contact that the arbiter prefers to ours. Absent in the state `unrivalled`. */
  readonly rival?: Copy | undefined;
  /** The contact that the last `displaced` event named as the winner. `rival` may be newer, but unconfirmed. */
  readonly confirmedRival?: EncodedContact | undefined;
  /**
   * Whether ours was winning when another host announced a contact that beat it. That host therefore registered
   * after us. Stays true after its contact is gone.
   */
  readonly isOvertaken: boolean;
}

export type RivalryEvent =
  /** The arbiter has decided again. Without a `rival`, it has chosen our contact. */
  | { readonly type: 'ranked'; readonly rival: Copy | undefined }
  /** Another host has announced a contact that beats ours, which was winning until then. */
  | { readonly type: 'overtaken' }
  /** The host of the contact that beat ours has confirmed that it is still registered. */
  | { readonly type: 'confirmed' }
  /** The application has registered an identical contact again, and must be told anew if that contact loses. */
  | { readonly type: 'repeated' };

/** The initial state of each version of a registration: no other contact has beaten it. */
export const UNRIVALLED: Rivalry = { state: 'unrivalled', isOvertaken: false };

/** The next state of a registration that competes with other hosts' contacts for its id. */
export function transition(rivalry: Rivalry, event: RivalryEvent): Rivalry {
  switch (event.type) {
    case 'ranked':
      return withRival(rivalry, event.rival);
    case 'overtaken':
      return { ...rivalry, isOvertaken: true };
    case 'confirmed':
      return withRival({ ...rivalry, confirmedRival: rivalry.rival?.contact }, rivalry.rival);
    case 'repeated':
      return withRival(UNRIVALLED, rivalry.rival);
  }
}

/**
 * The next state of our registration, given the contact that now beats it (`rival`), if any. The state is
 * `challenged` until the rival's host has confirmed the rival, and then `displaced`.
 */
function withRival({ confirmedRival, isOvertaken }: Rivalry, rival: Copy | undefined): Rivalry {
  if (rival === undefined) return isOvertaken ? { state: 'unrivalled', isOvertaken } : UNRIVALLED;
  // A merged contact includes ours, so it never displaces ours.
  if (rival.isMerge) return { state: 'challenged', rival, isOvertaken };
  const state = confirmedRival?.equals(rival.contact) ? 'displaced' : 'challenged';
  return { state, rival, confirmedRival, isOvertaken };
}
