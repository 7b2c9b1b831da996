// Runs a limited number of finds for nodes that have fewer transports. Aborts them when the requester leaves.

import { DisgoverError, Refusal } from '../../../base/errors.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import { type Abortable, AbortScope } from '../../../base/runtime/abort.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import type { Freshness } from '../../../base/wire/messages.ts';
import type { Session } from '../../../net/session/session.ts';
import type { ReadOptions } from '../../entities/reader/reads.ts';
import { partsOfType } from '../../seed.ts';

export type FindForOther = Freshness & Pick<ReadOptions, 'onLease'>;

/** Without `mayDelegate`, it must not ask another node to search on its behalf, or two nodes could pass a search back and forth. */
type Find<Found> = (
  id: ContactId,
  options: FindForOther,
  signal: Abortable,
  mayDelegate: boolean,
) => Promise<Found | undefined>;

interface RunningFinds {
  count: number;
  readonly abortScope: AbortScope;
}

/** The abort reason when the requester's session ends. No caller sees it. */
const REQUESTER_LEFT = new DisgoverError('LINK_LOST', 'the asker has left');
const RATE_LIMITED = new Refusal('RATE_LIMITED', 'FIND-NODEs on behalf of others');

export class FindsForOthers<Found> {
  readonly #find: Find<Found>;
  // The running finds of each requester. At most limits.findsForOthers in total, and
  // limits.findsForOthersPerSession for one requester.
  readonly #findsByRequester = new LazyMap<Session, RunningFinds>();
  #totalCount = 0;

  constructor(find: Find<Found>) {
    this.#find = find;
  }

  get size(): number {
    return this.#totalCount;
  }

  /**
   * Finds the id for `requester`. Gives `undefined` if the id is not found, and a Refusal if too many finds are
   * running or the find fails. Rejects only on internal errors.
   */
  run(
    id: ContactId,
    requester: Session,
    options: FindForOther,
  ): Promise<Found | undefined | Refusal> | Refusal {
    const finds = this.#findsByRequester.get(requester) ?? { count: 0, abortScope: new AbortScope() };
    if (this.#totalCount >= limits.findsForOthers || finds.count >= limits.findsForOthersPerSession)
      return RATE_LIMITED;
    this.#findsByRequester.set(requester, finds);
    finds.count++;
    this.#totalCount++;
    return this.#findAndFreeSlot(id, requester, options, finds);
  }

  /** Aborts the finds of a session that has ended. */
  forget(requester: Session): void {
    this.#findsByRequester.get(requester)?.abortScope.abort(REQUESTER_LEFT);
  }

  async #findAndFreeSlot(
    id: ContactId,
    requester: Session,
    options: FindForOther,
    finds: RunningFinds,
  ): Promise<Found | undefined | Refusal> {
    try {
      // A node of a local network cannot ask the gateways of other sites itself.
      const isLocal = partsOfType(requester.linkType).network !== undefined;
      return await this.#find(id, options, finds.abortScope, isLocal);
    } catch (error) {
      if (!(error instanceof DisgoverError)) throw error;
      // If this node knows no other node, there is nowhere else to search, so the result is "not found". Any
      // other failure is sent as a refusal, so that the requester does not conclude that the id is absent.
      return error.code === 'ERR_NO_NODES' ? undefined : RATE_LIMITED;
    } finally {
      this.#totalCount--;
      finds.count--;
      if (finds.count === 0) this.#findsByRequester.delete(requester);
    }
  }
}
