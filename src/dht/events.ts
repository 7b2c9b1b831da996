// The events of a node, and their emitter. The node never waits for a listener.

import type { Contact } from '../base/contracts/contact.ts';
import { Emitter } from '../base/emitter.ts';
import type { FaultCode } from '../base/errors.ts';
import type { ContactId } from '../base/id/contact-id.ts';
import type { ArbiterFault } from './arbitration/arbitrate.ts';
import type { Conflict, Displacement, Equivocation } from './arbitration/conflict.ts';
import type { JoinState } from './join-report.ts';

export interface RegistrationRefused {
  readonly id: ContactId;
  readonly holder: ContactId;
  readonly code: FaultCode;
  /** The reason, if this node's own arbiter gives one. */
  readonly detail?: string;
}

export interface DisgoverEvents {
  /** A node answered at its address and entered the routing table. */
  nodeAdded: { readonly contact: Contact };
  /** A node left the routing table, for example after two failures in a row, a refused connection, or a call of `unreachable`. */
  nodeRemoved: { readonly contact: Contact };
  /** The join state changed to `joining`, `joined`, `alone` or `isolated`. */
  state: { readonly state: JoinState };
  /** The arbiter compared two contacts with one id, and rejected or merged the arriving one. */
  conflict: Conflict;
  /** A key signed two different contacts with the same version. Two processes use it, or it was stolen. */
  equivocation: Equivocation;
  /** A registration of this node lost to another contact: the entity has moved. Call `unregister(own.id)`. */
  displaced: Displacement;
  /** The node `holder` refuses a registration, once per version and code. If it is this node, nothing was published. */
  registrationRefused: RegistrationRefused;
  /** The arbiter threw or returned an invalid contact. The contact that was already stored is kept. */
  arbiterFault: ArbiterFault;
  /** A peer or seed broke the protocol, was rejected or has the wrong id. `remote`: its address or id. */
  refused: {
    readonly remote: string;
    readonly code: FaultCode;
    readonly detail: string;
    /** `peer`: the peer has refused this node. `extension`: an extension of this node has not let the peer in. */
    readonly by?: 'peer' | 'extension';
  };
  /** A listener of one of these events threw, or returned a promise that rejected. */
  observerError: { readonly event: keyof DisgoverEvents; readonly cause: unknown };
}

/** A record rather than an array, so that the compiler reports a missing event. */
const ALL_EVENTS: Readonly<Record<keyof DisgoverEvents, true>> = {
  nodeAdded: true,
  nodeRemoved: true,
  state: true,
  conflict: true,
  equivocation: true,
  displaced: true,
  registrationRefused: true,
  arbiterFault: true,
  refused: true,
  observerError: true,
};
export const eventNames = Object.keys(ALL_EVENTS) as readonly (keyof DisgoverEvents)[];

export class Events extends Emitter<DisgoverEvents> {
  /** `onListenerError` is called for every listener that throws or rejects. */
  constructor(onListenerError: (event: keyof DisgoverEvents, cause: unknown) => void = () => {}) {
    super((event, cause) => {
      onListenerError(event, cause);
      // Avoid endless recursion when a listener of `observerError` throws.
      if (event !== 'observerError') this.emit('observerError', { event, cause });
    });
  }
}
