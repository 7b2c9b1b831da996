// Tells a host that its contact has lost to another one, in case the winning host cannot reach it. The losing
// host does not take our word: it sends its contact to the holders again, and learns the winner from them. So a
// false notice costs only those requests.
//
// Invariant: a notice is repeated until the host answers it or has exited, or times.retryWindowMs has passed.
// A host that was cut off for that long republishes its ids by itself, and finds out then.

import { limits } from '../../../../base/limits.ts';
import type { Alarms } from '../../../../base/runtime/alarms.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import type { ResolvedOptions } from '../../../options.ts';
import { times } from '../../../times.ts';
import type { Contacts } from '../contacts.ts';
import { type HostCopy, hostKeyOf, mayAnswerLater } from '../copy.ts';
import type { HostChecks } from './host-checks.ts';

export interface NoticesDeps {
  readonly alarms: Alarms;
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly contacts: Pick<Contacts, 'replicas'>;
  readonly hostChecks: Pick<HostChecks, 'ask'>;
}

const RETRY_PAUSE_MS = 4_000;

export class Notices {
  readonly #deps: NoticesDeps;
  // The id and host of each loser that is being told. Has at most limits.noticesAtOnce entries.
  readonly #losers = new LazyMap<string, true>();

  constructor(deps: NoticesDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#losers.size;
  }

  /**
   * Called when a newer process uses the same key pair as the copy's host. Drops the copy unless the old
   * process responds.
   */
  async checkEarlierProcess(oldCopy: HostCopy): Promise<void> {
    const { options, hostChecks, contacts } = this.#deps;
    const askedAt = options.runtime.now();
    const confirmation = await hostChecks.ask(oldCopy);
    if (confirmation.type === 'silent') contacts.replicas.removeDenied(oldCopy, askedAt);
  }

  /** Tells the host of `loser` that its contact is superseded, unless that is under way. */
  async notifyLoser(loser: HostCopy, delayMs = 0): Promise<void> {
    const key = `${loser.contact.id} ${hostKeyOf(loser.contact, loser.host)}`;
    if (this.#losers.has(key) || this.#losers.size >= limits.noticesAtOnce) return;
    this.#losers.set(key, true);
    if (delayMs > 0) await this.#deps.alarms.sleep(delayMs);
    await this.#tell(loser);
    this.#losers.delete(key);
  }

  /** Resolves when the host has responded or exited, or the notice has expired. */
  async #tell(copy: HostCopy): Promise<void> {
    const { alarms, options, hostChecks } = this.#deps;
    const expiresAt = options.runtime.now() + times.retryWindowMs;
    // This flag is the notice: it tells the host that another contact may have superseded its own.
    const isOutranked = true;
    while (options.runtime.now() < expiresAt && mayAnswerLater(await hostChecks.ask(copy, isOutranked)))
      // All notices wake together, so that a silent host gets one PING for them.
      await alarms.sleep(RETRY_PAUSE_MS - (options.runtime.now() % RETRY_PAUSE_MS));
  }
}
