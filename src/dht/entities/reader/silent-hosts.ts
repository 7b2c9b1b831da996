// Lets one search speak for all cached results of a host that does not respond.
//
// Such a host may be back, or be given up, at any moment, so its contact is cached for only a second. But a search for it asks
// all holders, and a dead host may have hundreds of names in use. What becomes of the host is the same for all of them, and their
// leases report anything else. So each second one find searches, and the others use the cache.
//
// Invariant: a result outlasts its second only while its lease covers it, and a search has found its host in the same state
// within times.silentHostMs. A holder remembers a failed check for that long anyway.

import { limits } from '../../../base/limits.ts';
import { LatestMap } from '../../../base/runtime/latest-map.ts';
import { times } from '../../times.ts';
import { type Copy, hostKeyOf } from '../contacts/copy.ts';

/** A time in which a host is either silent or given up. */
export interface Silence {
  readonly key: string;
  /** When the last search for one of the host's ids began, and when the last one ended with this state. */
  askedAt: number;
  foundAt: number;
}

export class SilentHosts {
  readonly #byKey = new LatestMap<string, Silence>(limits.silentHosts);

  /**
   * Returns the silence of the result's host, if it has one.
   * @param former The silence of the id's last result. If the new result differs, it speaks for no other id any more.
   */
  record(result: Copy | undefined, former: Silence | undefined, now: number): Silence | undefined {
    const isSilent = result?.silent === 'host' && !result.isMerge;
    const key = isSilent
      ? `${result.isGivenUp === true} ${hostKeyOf(result.contact, result.host)}`
      : undefined;
    if (former !== undefined && former.key !== key) this.#end(former);
    if (key === undefined) return undefined;
    const silence = this.#byKey.get(key) ?? { key, askedAt: now, foundAt: now };
    silence.foundAt = now;
    this.#byKey.set(key, silence);
    return silence;
  }

  /** Whether a find may use the cached result. If not, it counts as this second's search for the host. */
  stillHolds(silence: Silence, now: number): boolean {
    if (now - silence.askedAt < times.minSilentHostMs) return now - silence.foundAt <= times.silentHostMs;
    silence.askedAt = now;
    return false;
  }

  dropExpired(now: number): void {
    for (const silence of this.#byKey.values())
      if (now - silence.foundAt > times.silentHostMs) this.#end(silence);
  }

  #end(silence: Silence): void {
    silence.foundAt = Number.NEGATIVE_INFINITY;
    if (this.#byKey.get(silence.key) === silence) this.#byKey.delete(silence.key);
  }
}
