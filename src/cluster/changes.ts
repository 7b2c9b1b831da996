// The changes that `cluster.watch` reports.

import type { Contact } from '../base/contracts/contact.js';
import type { EncodedContact } from '../base/wire/contact-codec.js';
import type { ControlView } from './control/control-view.js';
import type { Office, Order } from './control/orders.js';
import type { Health } from './directory/row-state.js';
import type { Unhealthy } from './health-list.js';
import type { Member } from './member.js';

export type ClusterNews =
  /** A member is new, or its state, roles or tags have changed. */
  | { readonly type: 'member'; readonly member: Member }
  /** A member is not listed any more: it ended a day ago, or `forget` has removed it. */
  | { readonly type: 'forgotten'; readonly member: Member }
  /** An entity was registered or its contact has changed. */
  | { readonly type: 'registered'; readonly contact: Contact }
  /** An entity was withdrawn, or its host has ended. `contact` is its last contact. */
  | { readonly type: 'ended'; readonly contact: Contact }
  /** Only on request: an entry warns, fails or is in maintenance. Without `health`, it passes again or has ended. */
  | { readonly type: 'health'; readonly contact: Contact; readonly health?: Health }
  /** An order is new, or its members, shards or herald have changed. */
  | { readonly type: 'order'; readonly order: Order }
  /** An order has ended. Other orders have taken over its members and shards. */
  | { readonly type: 'disbanded'; readonly name: string }
  /** This member has become the herald of its order, or is no longer the herald. It sends `office` along with its requests as herald. */
  | { readonly type: 'appointed' | 'dismissed'; readonly office: Office }
  /** The state, epoch or leader of the control plane, or the number of this member has changed. `control`: the value of `cluster.control`. */
  | { readonly type: 'control'; readonly control: ControlView };

/** `all` comes first, and again in place of changes that a slow reader has missed. */
export type ClusterChange = { readonly number: number } & (
  | ClusterNews
  | {
      readonly type: 'all';
      readonly members: readonly Member[];
      readonly contacts: readonly Contact[];
      /** Only on request. */
      readonly unhealthy?: readonly Unhealthy[];
      /** Absent if there are no orders. */
      readonly orders?: readonly Order[];
      /** Present if this member is the herald of an order. */
      readonly office?: Office;
    }
);

/** The contacts that changes of type `registered` have replaced, as long as the changes are kept. */
export const replaced = new WeakMap<ClusterChange, EncodedContact>();
