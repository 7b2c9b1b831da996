// Computes the value of an id from its copies, after confirming stale copies with their hosts. A holder does
// this before it responds. A find does it for local copies, and for responses that the holder did not
// confirm.

import type { Runtime } from '../../base/contracts/runtime.js';
import { limits } from '../../base/limits.js';
import { RateLimit } from '../../base/runtime/rate-limit.js';
import type { Wanted } from '../../base/wire/messages.js';
import {
  type Confirmation,
  type Copy,
  type HostCopy,
  hasOwnAddress,
  isUsableUnasked,
} from '../contacts/copy.js';
import type { Values } from '../contacts/values.js';
import type { HostChecks } from './host-checks.js';

export interface ConfirmerDeps {
  readonly options: { readonly runtime: Pick<Runtime, 'now'> };
  readonly contacts: { readonly values: Values };
  readonly hostChecks: Pick<HostChecks, 'askWithin'>;
}

export interface ConfirmOptions extends Wanted {
  /** Whether to drop a copy if its host refuses the connection. By default, that host counts as unresponsive. */
  readonly dropsRefused?: boolean;
}

/** A host can refer us to a better contact than its own. One call follows at most this many referrals. */
const MAX_REFERRALS = 3;
/** The burst size of the rate limit on following referrals. */
const REFERRAL_BURST = 100;

export class Confirmer {
  readonly #deps: ConfirmerDeps;
  readonly #referralLimit = new RateLimit(REFERRAL_BURST, limits.verificationsPerSecond);

  constructor(deps: ConfirmerDeps) {
    this.#deps = deps;
  }

  /**
   * The arbiter's result for the copies, after confirming stale ones with their hosts. Returns a promise only
   * if a host must be asked. Never rejects.
   */
  valueOf(copies: readonly Copy[], needs: ConfirmOptions): Copy | undefined | Promise<Copy | undefined> {
    const since = this.#deps.options.runtime.now() - needs.maxAgeMs;
    const value = this.#deps.contacts.values.arbitrate(copies);
    if (value === undefined) return undefined;
    const deciding = value.isMerge ? copies : [value];
    return deciding.every((copy) => isUsableUnasked(copy, since))
      ? value
      : this.#confirm(copies, since, needs);
  }

  /**
   * Confirms the copies that were last seen before `since`, and computes the value from those that remain.
   * Asks all hosts in parallel, so that an unresponsive host of the best copy leaves time for the next best.
   */
  async #confirm(copies: readonly Copy[], since: number, needs: ConfirmOptions): Promise<Copy | undefined> {
    const { contacts, hostChecks, options } = this.#deps;
    const { values } = contacts;
    const deadline = options.runtime.now() + needs.waitMs;
    const seen = [...copies];
    // The copies that are confirmed or trusted, or are still waiting for their hosts' responses.
    const living = new Set(copies);
    // Copies that were confirmed in the past, but whose hosts do not respond now.
    const silent: Copy[] = [];
    // All copies that their hosts have neither confirmed nor denied.
    const unreached: Copy[] = [];
    const pending = new Map<Copy, Promise<void>>();
    // A watcher is notified when a host responds again, so it can accept any recent failure from the cache.
    const maxAgeMs = needs.isWatched ? Infinity : needs.maxAgeMs;
    const ask = (copy: HostCopy) => {
      const confirmation = hostChecks.askWithin(copy, deadline - options.runtime.now(), maxAgeMs);
      const handled = confirmation.then((answer) => onConfirmation(copy, answer));
      pending.set(copy, handled);
    };
    const onConfirmation = (copy: Copy, confirmation: Confirmation) => {
      pending.delete(copy);
      living.delete(copy);
      if (confirmation.type === 'confirmed') living.add(confirmation.copy);
      else if (copy.status !== 'unconfirmed') {
        if (confirmation.type === 'trusted') living.add(copy);
        else if (confirmation.type === 'silent') {
          // Without an address of its own, the host may still be running: it was a relay that refused the dial.
          const hasExited = confirmation.isRefused && needs.dropsRefused && hasOwnAddress(copy.contact);
          if (!hasExited) silent.push(copy);
        }
      }
      if (confirmation.type !== 'confirmed' && confirmation.type !== 'denied') unreached.push(copy);
      // If the host refers us to a better contact than its own, confirm that contact too.
      const better = 'better' in confirmation ? confirmation.better : undefined;
      if (better === undefined || seen.some(({ contact }) => contact.equals(better.contact))) return;
      seen.push(better);
      if (seen.length > copies.length + MAX_REFERRALS || !this.#referralLimit.take(options.runtime.now()))
        return;
      living.add(better);
      ask(better);
    };
    for (const copy of copies) if (!copy.isMerge && !isUsableUnasked(copy, since)) ask(copy);
    // Wait only until the best remaining copy needs no more confirmation. A merge needs all hosts' responses.
    while (pending.size > 0) {
      const value = values.arbitrate([...living]) as Copy;
      if (!value.isMerge && !pending.has(value)) break;
      await (pending.get(value) ?? Promise.all(pending.values()));
    }
    const known = [...living].filter((copy) => !pending.has(copy));
    // A stored merge has no host to confirm it. Return it only if some host's copy remains, even an
    // unresponsive host's.
    if (known.every(({ isMerge }) => isMerge))
      return silent.length === 0
        ? undefined
        : values.arbitrateWithSilent([], [...known, ...silent], needs.alive);
    const value = values.arbitrateWithSilent(known, silent, needs.alive) as Copy;
    // If a copy in `unreached` would have won, mark the value with `silent: 'winner'`. Other nodes may be able
    // to reach that copy's host.
    const best =
      values.isSet(value) || value.silent === 'host' ? value : values.arbitrate([value, ...unreached]);
    return best?.contact.equals(value.contact) || best?.isMerge ? value : { ...value, silent: 'winner' };
  }
}
