// Registrations that wait for a signed name, because it belongs to another key pair.
//
// A node accepts the first key that it sees for a name. If we kept a refused contact registered, we would return it
// to finds and republish it, and nodes that join later could take it for the owner's. So `register` ends the
// registration, and leaves a callback here. Whenever a republish would have been due, we run a find, and register again
// if the name has no contact.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { AbortScope } from '../../base/runtime/abort.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { Semaphore } from '../../base/runtime/semaphore.js';
import { reads } from '../lookup/reads.js';
import type { RegistrarDeps } from './deps.js';

const REPUBLISHES_PER_LIFETIME = limits.registrationMs / limits.republishMs;

export class DeferredRegistrations {
  readonly #deps: Pick<RegistrarDeps, 'alarms' | 'finder'>;
  // The timer of each id's next check. Only the application limits their number.
  readonly #checks = new LazyMap<ContactId, Alarm>();
  readonly #findSlots = new Semaphore(limits.announcesAtOnce, Number.POSITIVE_INFINITY, 'deferred names');

  constructor(deps: Pick<RegistrarDeps, 'alarms' | 'finder'>) {
    this.#deps = deps;
  }

  /** Calls `register` once, when the name seems free. `ttlMs` is the lifetime of the refused registration. */
  add(id: ContactId, ttlMs: number, register: () => void): void {
    this.cancel(id);
    const check = this.#deps.alarms.after(ttlMs / REPUBLISHES_PER_LIFETIME, async () => {
      const isFree = await this.#isFree(id);
      const isCancelled = this.#checks.get(id) !== check;
      if (isCancelled) return;
      this.#checks.delete(id);
      if (isFree) register();
      else this.add(id, ttlMs, register);
    });
    this.#checks.set(id, check);
  }

  /** Called when the application registers or unregisters the id. */
  cancel(id: ContactId): void {
    this.#checks.get(id)?.cancel();
    this.#checks.delete(id);
  }

  /** Resolves to false if the find fails. */
  async #isFree(id: ContactId): Promise<boolean> {
    const release = await this.#findSlots.acquire(new AbortScope());
    return this.#deps.finder
      .findCopy(id, reads.held)
      .then((copy) => copy === undefined)
      .catch(() => false)
      .finally(release);
  }
}
