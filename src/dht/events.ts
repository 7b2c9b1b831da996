// The events of a node, and their emitter. The node never waits for a listener.

import type { Contact } from '../base/contracts/contact.js';
import type { FaultCode } from '../base/errors.js';
import type { ContactId } from '../base/id/contact-id.js';
import { catchRejection } from '../base/runtime/catch-rejection.js';
import { LazyMap } from '../base/runtime/lazy-map.js';
import type { ArbiterFault } from './contacts/arbitrate.js';
import type { Conflict, Displacement, Equivocation } from './contacts/conflict.js';
import type { JoinState } from './join-report.js';

export interface RegistrationRefused {
  readonly id: ContactId;
  readonly holder: ContactId;
  readonly code: FaultCode;
}

export interface DisgoverEvents {
  /** A node answered at its address and entered the routing table. */
  nodeAdded: { readonly contact: Contact };
  /** A node left the routing table, for example after two failures in a row or a call of `unreachable`. */
  nodeRemoved: { readonly contact: Contact };
  /** The join state changed to `joining`, `joined`, `alone` or `isolated`. */
  state: { readonly state: JoinState };
  /** The arbiter compared two contacts with one id, and rejected or merged the arriving one. */
  conflict: Conflict;
  /** A key signed two different contacts with the same version. Two processes use it, or it was stolen. */
  equivocation: Equivocation;
  /** A registration of this node lost to another contact: the entity has moved. Call `unregister(own.id)`. */
  displaced: Displacement;
  /** The node `holder` refuses a registration of this node. Emitted once per registration and code. */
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

type Listener<Name extends keyof DisgoverEvents> = (event: DisgoverEvents[Name]) => void;

export class Events {
  readonly #onListenerError: (event: keyof DisgoverEvents, cause: unknown) => void;
  // The listeners of each event. Only the application can make this grow.
  readonly #listeners = new LazyMap<keyof DisgoverEvents, Set<Listener<never>>>();

  /** `onListenerError` is called for every listener that throws or rejects. */
  constructor(onListenerError: (event: keyof DisgoverEvents, cause: unknown) => void = () => {}) {
    this.#onListenerError = onListenerError;
  }

  /** Returns a function that removes the listener. */
  on<Name extends keyof DisgoverEvents>(name: Name, listener: Listener<Name>): () => void {
    const listeners = this.#listeners.get(name) ?? new Set();
    this.#listeners.set(name, listeners.add(listener));
    return () => listeners.delete(listener);
  }

  hasListener(name: keyof DisgoverEvents): boolean {
    return (this.#listeners.get(name)?.size ?? 0) > 0;
  }

  emit<Name extends keyof DisgoverEvents>(name: Name, event: DisgoverEvents[Name]): void {
    const onFault = (cause: unknown) => {
      this.#onListenerError(name, cause);
      // Avoid endless recursion when a listener of `observerError` throws.
      if (name !== 'observerError') this.emit('observerError', { event: name, cause });
    };
    for (const listener of [...(this.#listeners.get(name) ?? [])]) {
      try {
        catchRejection((listener as Listener<Name>)(event), onFault);
      } catch (cause) {
        onFault(cause);
      }
    }
  }
}
