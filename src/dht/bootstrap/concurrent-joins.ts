// Lets nodes that join through us at the same time learn of each other. Our replies list only nodes with a
// verified address, so we delay the reply to a self-lookup until the earlier joiners are verified. As a seed,
// we also delay it until we have joined ourselves.

import { equalBytes } from '../../base/id/bytes.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { type Resolvers, withResolvers } from '../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { FindNode } from '../../base/wire/messages.js';
import type { Session } from '../../net/session/session.js';

export interface ConcurrentJoinsDeps {
  readonly alarms: Alarms;
  readonly routing: { awaitAddressChecks(): Promise<void> };
  /** `Bootstrap` documents these. */
  readonly bootstrap: { joinNow(): Promise<void>; awaitsSeed(asker: EncodedContact): boolean };
}

/**
 * How long a reply to a joining node is delayed at most. It is short, so that an earlier joiner's dead
 * address neither stalls the join nor makes the joining node try its next seed.
 */
const MAX_WAIT_MS = 200;
/**
 * While this node is waiting for its own seed, it delays a reply by up to this many times MAX_WAIT_MS. The
 * total is well within the asker's timeout, limits.requestFirstMs.
 */
const MAX_WAITS = 6;

export class ConcurrentJoins {
  readonly #deps: ConcurrentJoinsDeps;
  // Joining peers whose handshake is running, each with a promise that resolves when the handshake ends.
  // Holds at most limits.unprovedSessions.
  readonly #unproved = new LazyMap<Session, Resolvers<void>>();

  constructor(deps: ConcurrentJoinsDeps) {
    this.#deps = deps;
  }

  /**
   * Delays the reply to a peer that looks up its own key. Resolves when the peers that began to join before
   * it are verified, or when the wait times out. Returns `undefined` for any other request.
   */
  awaitEarlierJoiners({ target, isJoining }: FindNode, session: Session): Promise<void> | undefined {
    const asker = session.peer as EncodedContact;
    if (!('key' in target) || !equalBytes(target.key, asker.key)) return undefined;
    const { alarms, routing, bootstrap } = this.#deps;
    const earlierHandshakes = Array.from(this.#unproved.values(), ({ promise }) => promise);
    if (!session.isProved && !this.#unproved.has(session)) this.#unproved.set(session, withResolvers());
    return new Promise((resolve) => {
      let waits = 1;
      const onTimeout = () => {
        if (isJoining || waits++ === MAX_WAITS || !bootstrap.awaitsSeed(asker)) resolve();
        else alarm = alarms.after(MAX_WAIT_MS, onTimeout);
      };
      let alarm = alarms.after(MAX_WAIT_MS, onTimeout);
      const done = () => {
        alarm.cancel();
        resolve();
      };
      // A peer's first request to its seed has no `isJoining`, and our reply also waits for our own join
      // (`hurry`). The peer's later self-lookup has the flag. It skips that wait, or two joiners would wait for
      // each other.
      void Promise.all([...earlierHandshakes, isJoining || bootstrap.joinNow()])
        .then(() => routing.awaitAddressChecks())
        .then(done);
    });
  }

  /** Called when the peer has completed the handshake or has left. Later joiners stop waiting for it. */
  onJoinerDone(session: Session): void {
    this.#unproved.get(session)?.resolve();
    this.#unproved.delete(session);
  }
}
