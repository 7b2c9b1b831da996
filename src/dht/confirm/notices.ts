// Tells a host that another contact has superseded its own, in case the winner's host cannot tell it. The
// losing host then announces again, and learns the winner from the holders. So a false notice costs only one
// announce.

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

const PAUSE_MS = 15_000;
const ATTEMPTS = times.awayMs / PAUSE_MS;

export class Notices {
  readonly #deps: NoticesDeps;
  // The id and host of each notice that is being sent. Has at most limits.noticesAtOnce entries.
  readonly #running = new Set<string>();

  constructor(deps: NoticesDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#running.size;
  }

  /**
   * Called when a newer process uses the same key pair as the copy's host. Drops the copy unless the old
   * process responds.
   */
  async checkEarlierProcess(earlier: HostCopy): Promise<void> {
    const { options, hostChecks, contacts } = this.#deps;
    const askedAt = options.runtime.now();
    if ((await hostChecks.ask(earlier)).type === 'silent') contacts.replicas.removeDenied(earlier, askedAt);
  }

  /**
   * Tells the host of `loser` that its contact is superseded. Retries until the host responds or refuses the
   * connection, at most ATTEMPTS times.
   */
  async notifyLoser(loser: HostCopy, afterMs = 0): Promise<void> {
    const key = `${loser.contact.id} ${hostKeyOf(loser.contact, loser.host)}`;
    if (this.#running.has(key) || this.#running.size >= limits.noticesAtOnce) return;
    this.#running.add(key);
    if (afterMs > 0) await this.#deps.alarms.sleep(afterMs);
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const confirmation = await this.#deps.hostChecks.ask(loser, true);
      if (confirmation.type !== 'silent' || confirmation.isRefused) break;
      await this.#deps.alarms.sleep(PAUSE_MS);
    }
    this.#running.delete(key);
  }
}
