// Nodes that come to this one at the same moment, and ask for their neighbours: they are each other's. None of them can be named before it has
// answered at its address, so the answer to each waits until those that came before it are known.

import { equalBytes } from '../base/id/bytes.js';
import type { Alarms } from '../base/runtime/alarms.js';
import { LazyMap } from '../base/runtime/lazy-map.js';
import type { EncodedContact } from '../base/wire/contact-codec.js';
import type { FindNode } from '../base/wire/messages.js';
import type { Session } from '../net/session/session.js';

export interface ArrivalsParts {
  readonly alarms: Alarms;
  /** Resolves once the nodes that are being asked at their address have answered, or have not. */
  readonly checks: () => Promise<void>;
}

/** Addresses where nothing answers must not keep anybody waiting, and a seed answers before the next one is tried. */
const PATIENCE_MS = 200;

export class Arrivals {
  readonly #parts: ArrivalsParts;
  // Nodes that have asked for their neighbours and not proved themselves yet, with what ends the wait for them. Bounded by limits.unprovedSessions.
  readonly #strangers = new LazyMap<Session, { readonly known: Promise<void>; readonly end: () => void }>();

  constructor(parts: ArrivalsParts) {
    this.#parts = parts;
  }

  /** Resolves when the node can be told of its neighbours. `undefined` where that is now. */
  ready({ target }: FindNode, session: Session): Promise<void> | undefined {
    const { key } = session.peer as EncodedContact;
    if (!('key' in target) || !equalBytes(target.key, key)) return undefined;
    const { alarms, checks } = this.#parts;
    const earlier = Array.from(this.#strangers.values(), ({ known }) => known);
    if (!session.isProved && !this.#strangers.has(session)) this.#add(session);
    return new Promise((resolve) => {
      const alarm = alarms.after(PATIENCE_MS, resolve);
      const done = () => {
        alarm.cancel();
        resolve();
      };
      void Promise.all(earlier).then(checks).then(done);
    });
  }

  /** The node has proved itself, or has left. */
  end(session: Session): void {
    this.#strangers.get(session)?.end();
    this.#strangers.delete(session);
  }

  #add(session: Session): void {
    let end = () => {};
    const known = new Promise<void>((resolve) => {
      end = resolve;
    });
    this.#strangers.set(session, { known, end });
  }
}
