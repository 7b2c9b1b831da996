// Runs a limited number of finds for nodes that have fewer transports. Aborts them when the requester leaves.

import { DisgoverError, Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, AbortScope } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { Wanted } from '../../base/wire/messages.js';
import type { Session } from '../../net/session/session.js';

interface Finds {
  count: number;
  readonly stop: AbortScope;
}

/** The abort reason when the requester's session ends. No caller sees it. */
const left = new DisgoverError('LINK_LOST', 'the asker has left');
const tooMany = new Refusal('RATE_LIMITED', 'FIND-NODEs on behalf of others');

export class FindsForOthers<Found> {
  readonly #find: (id: ContactId, wanted: Wanted, signal: Abortable) => Promise<Found | undefined>;
  // The running finds of each requester. At most limits.findsForOthers in total, and
  // limits.findsForOthersPerSession for one requester.
  readonly #inFlight = new LazyMap<Session, Finds>();
  #count = 0;

  /** `find` must not ask another node to search on its behalf, or two nodes could pass a search back and forth. */
  constructor(find: (id: ContactId, wanted: Wanted, signal: Abortable) => Promise<Found | undefined>) {
    this.#find = find;
  }

  get size(): number {
    return this.#count;
  }

  /**
   * Finds the id for `asker`. Gives a Refusal if too many finds are running, or if the find fails. Rejects only
   * on internal errors.
   */
  run(id: ContactId, asker: Session, wanted: Wanted): Promise<Found | undefined | Refusal> | Refusal {
    const finds = this.#inFlight.get(asker) ?? { count: 0, stop: new AbortScope() };
    if (this.#count >= limits.findsForOthers || finds.count >= limits.findsForOthersPerSession)
      return tooMany;
    this.#inFlight.set(asker, finds);
    finds.count++;
    this.#count++;
    return this.#run(id, asker, wanted, finds);
  }

  /** Aborts the finds of a session that has ended. */
  forget(asker: Session): void {
    this.#inFlight.get(asker)?.stop.abort(left);
  }

  async #run(
    id: ContactId,
    asker: Session,
    wanted: Wanted,
    finds: Finds,
  ): Promise<Found | undefined | Refusal> {
    try {
      return await this.#find(id, wanted, finds.stop);
    } catch (error) {
      if (!(error instanceof DisgoverError)) throw error;
      // If this node knows no other node, there is nowhere else to search, so the result is "not found". Any
      // other failure is sent as a refusal, so that the requester does not conclude that the id is absent.
      return error.code === 'ERR_NO_NODES' ? undefined : tooMany;
    } finally {
      this.#count--;
      finds.count--;
      if (finds.count === 0) this.#inFlight.delete(asker);
    }
  }
}
