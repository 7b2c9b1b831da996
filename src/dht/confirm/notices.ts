// Tells a host that its contact has lost to another one, in case the winning host cannot reach it. The losing
// host does not take our word: it sends its contact to the holders again, and learns the winner from them. So a
// false notice costs only those requests.

import { limits } from '../../base/limits.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { type HostCopy, hostKeyOf } from '../contacts/copy.js';
import type { Replicas } from '../contacts/replicas.js';
import { times } from '../times.js';
import type { HostChecks } from './host-checks.js';

export interface NoticesDeps {
  readonly alarms: Alarms;
  readonly options: { readonly runtime: { now(): number } };
  readonly contacts: { readonly replicas: Pick<Replicas, 'removeDenied'> };
  readonly hostChecks: Pick<HostChecks, 'ask'>;
}

const RETRY_PAUSE_MS = 15_000;
const MAX_ATTEMPTS = times.retryWindowMs / RETRY_PAUSE_MS;

export class Notices {
  readonly #deps: NoticesDeps;
  // The id and host of each notice that is being sent. Has at most limits.noticesAtOnce entries.
  readonly #noticesInFlight = new Set<string>();

  constructor(deps: NoticesDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#noticesInFlight.size;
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

  /**
   * Tells the host of `loser` that its contact is superseded. Retries until the host responds or refuses the
   * connection, at most MAX_ATTEMPTS times.
   */
  async notifyLoser(loser: HostCopy, delayMs = 0): Promise<void> {
    const key = `${loser.contact.id} ${hostKeyOf(loser.contact, loser.host)}`;
    if (this.#noticesInFlight.has(key) || this.#noticesInFlight.size >= limits.noticesAtOnce) return;
    this.#noticesInFlight.add(key);
    if (delayMs > 0) await this.#deps.alarms.sleep(delayMs);
    // This flag is the notice: it tells the host that another contact may have superseded its own.
    const isOutranked = true;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const confirmation = await this.#deps.hostChecks.ask(loser, isOutranked);
      if (confirmation.type !== 'silent' || confirmation.isRefused) break;
      await this.#deps.alarms.sleep(RETRY_PAUSE_MS);
    }
    this.#noticesInFlight.delete(key);
  }
}
