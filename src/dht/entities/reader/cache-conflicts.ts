// Lets the arbiter decide between a cached contact and a different result of a later search.
//
// The holders can lose sight of a host that this node still reaches. Their result is then only second best, and must not
// push the better contact out of the cache. But the cached contact may also have been withdrawn, and an arbiter cannot
// know that. So its host is asked.
//
// Invariant: a cached contact beats a search's result only if its host has confirmed it after that search.

import { invariant } from '../../../base/invariant.ts';
import { mark } from '../../../base/mark.ts';
import type { Alarms } from '../../../base/runtime/alarms.ts';
import type { SessionPool } from '../../../net/session/session-pool.ts';
import type { ResolvedOptions } from '../../options.ts';
import { askAbout, type QuestionDeps, SILENT } from '../contacts/confirm/questions.ts';
import type { Contacts } from '../contacts/contacts.ts';
import { asResponsive, type Copy, type HostCopy, isConfirmedSince, isSameHost } from '../contacts/copy.ts';

export interface CacheConflictsDeps extends QuestionDeps {
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly alarms: Alarms;
  readonly contacts: Contacts;
  readonly pool: Pick<SessionPool, 'roundTripOf'>;
}

/** Enough for a connection, TLS, the handshake and the request. */
const ROUND_TRIPS_TO_CONFIRM = 5;

export class CacheConflicts {
  readonly #deps: CacheConflictsDeps;

  constructor(deps: CacheConflictsDeps) {
    this.#deps = deps;
  }

  /**
   * Whether `found` would change the id's host, or bring one back, on the strength of a confirmation that is older than what this node knows.
   * Some holders still trust a host that others have found unresponsive, and a reader must not go back to it.
   */
  isOlderThanKnown(found: Copy): boolean {
    const { contacts } = this.#deps;
    const known = contacts.cache.incumbent(found.contact.id);
    if (known?.seenAt === undefined || known.isMerge || contacts.values.isSet(found)) return false;
    return (known.isGivenUp === true || !isSameHost(known, found)) && !isConfirmedSince(found, known.seenAt);
  }

  /** The cached contact of the same id, if it would change the search's result once its host has confirmed it. */
  rivalOf(found: Copy): HostCopy | undefined {
    const { cache, values, screening } = this.#deps.contacts;
    const cached = cache.incumbent(found.contact.id);
    // No host can confirm a merge, and merging it again would bring back elements that have been removed.
    if (cached === undefined || cached.isMerge || cached.contact.equals(found.contact)) return undefined;
    if (values.isSet(found) || screening.staleness(cached) === 'ended') return undefined;
    return this.#choose(cached, found).contact.equals(found.contact) ? undefined : cached;
  }

  /**
   * Resolves to the winner. The holders may have waited for the same host already, so this waits only a few round trips,
   * and at most `maxWaitMs`. A later confirmation still reaches the cache.
   */
  async resolve(cached: HostCopy, found: Copy, maxWaitMs: number): Promise<Copy> {
    const { alarms, pool, contacts } = this.#deps;
    const { lateMs } = pool.roundTripOf(cached.host ?? cached.contact.id);
    const decision = this.#confirmAndChoose(cached, found);
    const waitMs = Math.min(ROUND_TRIPS_TO_CONFIRM * lateMs, maxWaitMs);
    const winner = await Promise.race([decision, alarms.sleep(waitMs)]);
    if (winner) return winner;
    void decision.then((lateWinner) => {
      const isUnchanged = contacts.cache.incumbent(found.contact.id)?.contact.equals(found.contact);
      if (isUnchanged && lateWinner !== found) contacts.recordFound(lateWinner);
    });
    return found;
  }

  async #confirmAndChoose(cached: HostCopy, found: Copy): Promise<Copy> {
    const askedAt = this.#deps.options.runtime.now();
    const confirmation = await askAbout(cached, false, this.#deps, askedAt).catch(() => SILENT);
    if (confirmation.type !== 'confirmed') return found;
    mark('a host that was given up confirms the cached contact', () => cached.isGivenUp === true);
    const confirmed = asResponsive(confirmation.copy);
    invariant(
      'a cached contact wins only after a new confirmation',
      () => (confirmed.seenAt ?? 0) >= askedAt,
    );
    return isSameHost(confirmed, found) ? confirmed : this.#choose(confirmed, found);
  }

  #choose(confirmed: HostCopy, found: Copy): Copy {
    const { values } = this.#deps.contacts;
    const winner =
      found.silent === 'host'
        ? values.arbitrateWithSilent([confirmed], [found], false)
        : values.arbitrate([confirmed, found]);
    return winner as Copy;
  }
}
