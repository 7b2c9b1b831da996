// Looks for ids on behalf of nodes that reach less: a bounded number at a time, and none for a node that has left.

import { DisgoverError, Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, AbortScope } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import type { Session } from '../../net/session/session.js';

interface Finds {
  count: number;
  readonly stop: AbortScope;
}

/** No caller sees it: the asking node has left. */
const left = new DisgoverError('LINK_LOST', 'the asker has left');

export class FindsForOthers<Found> {
  readonly #find: (id: ContactId, signal: Abortable) => Promise<Found | undefined>;
  // By the session of the asking node. Bounded by limits.findsForOthers, each by limits.findsForOthersPerSession.
  readonly #inFlight = new LazyMap<Session, Finds>();
  #count = 0;

  /** `find` must not ask others in turn, or two nodes would send each other round. */
  constructor(find: (id: ContactId, signal: Abortable) => Promise<Found | undefined>) {
    this.#find = find;
  }

  get size(): number {
    return this.#count;
  }

  /** Resolves to what was found; to a Refusal, as it returns one, where there is no place for it. Rejects for faults of our own. */
  run(id: ContactId, asker: Session): Promise<Found | undefined | Refusal> | Refusal {
    const finds = this.#inFlight.get(asker) ?? { count: 0, stop: new AbortScope() };
    if (this.#count >= limits.findsForOthers || finds.count >= limits.findsForOthersPerSession)
      return tooMany();
    this.#inFlight.set(asker, finds);
    finds.count++;
    this.#count++;
    return this.#run(id, asker, finds);
  }

  /** The session has ended. */
  forget(asker: Session): void {
    this.#inFlight.get(asker)?.stop.abort(left);
  }

  async #run(id: ContactId, asker: Session, finds: Finds): Promise<Found | undefined | Refusal> {
    try {
      return await this.#find(id, finds.stop);
    } catch (error) {
      if (!(error instanceof DisgoverError)) throw error;
      // To the asking node, a lookup that reached no node or took too long has found nothing. Only BUSY is told.
      return error.code === 'ERR_BUSY' ? tooMany() : undefined;
    } finally {
      this.#count--;
      finds.count--;
      if (finds.count === 0) this.#inFlight.delete(asker);
    }
  }
}

function tooMany(): Refusal {
  return new Refusal('RATE_LIMITED', 'FIND-NODEs on behalf of others');
}
