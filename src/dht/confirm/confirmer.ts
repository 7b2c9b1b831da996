// Computes the value of an id from copies, and asks the hosts of those that are too old. Holders run it before
// they answer. Finders run it for their own replicas, and for answers that no holder has confirmed.

import type { Runtime } from '../../base/contracts/runtime.js';
import { limits } from '../../base/limits.js';
import { RateLimit } from '../../base/runtime/rate-limit.js';
import type { Wanted } from '../../base/wire/messages.js';
import { type Confirmation, type Copy, type HostCopy, hasOwnAddress, isYoung } from '../contacts/copy.js';
import type { Values } from '../contacts/values.js';
import type { HostChecks } from './host-checks.js';

export interface ConfirmerDeps {
  readonly options: { readonly runtime: Pick<Runtime, 'now'> };
  readonly contacts: { readonly values: Values };
  readonly hostChecks: Pick<HostChecks, 'askWithin'>;
}

export interface Needs extends Wanted {
  /** Whether a refused connection to the host itself counts as a denial. Default: as silence. */
  readonly dropsRefused?: boolean;
}

/** The most better contacts that one call follows. Each host may name one. */
const MAX_NAMED = 3;
/** A burst of dials to hosts that other hosts have named. */
const NAMED_AT_ONCE = 100;

export class Confirmer {
  readonly #deps: ConfirmerDeps;
  readonly #named = new RateLimit(NAMED_AT_ONCE, limits.verificationsPerSecond);

  constructor(deps: ConfirmerDeps) {
    this.#deps = deps;
  }

  /** The value. It is a promise only if a host must be asked, and it never rejects. */
  valueOf(copies: readonly Copy[], needs: Needs): Copy | undefined | Promise<Copy | undefined> {
    const since = this.#deps.options.runtime.now() - needs.maxAgeMs;
    const value = this.#deps.contacts.values.of(copies);
    const deciding = value?.isMerge ? copies : value === undefined ? [] : [value];
    return deciding.every((copy) => isYoung(copy, since)) ? value : this.#confirm(copies, since, needs);
  }

  /** Asks all hosts at once, so that a silent winner leaves time for the next best. */
  async #confirm(copies: readonly Copy[], since: number, needs: Needs): Promise<Copy | undefined> {
    const { contacts, hostChecks, options } = this.#deps;
    const { values } = contacts;
    const deadline = options.runtime.now() + needs.waitMs;
    const met = [...copies];
    const living = new Set(copies);
    const silent: Copy[] = [];
    const unreached: Copy[] = [];
    const open = new Map<Copy, Promise<void>>();
    const maxAgeMs = needs.isWatched ? Infinity : needs.maxAgeMs;
    const ask = (copy: HostCopy) => {
      const confirmation = hostChecks.askWithin(copy, deadline - options.runtime.now(), maxAgeMs);
      const handled = confirmation.then((answer) => onConfirmation(copy, answer));
      open.set(copy, handled);
    };
    const onConfirmation = (copy: Copy, confirmation: Confirmation) => {
      open.delete(copy);
      living.delete(copy);
      if (confirmation.type === 'confirmed') living.add(confirmation.copy);
      else if (copy.status !== 'unconfirmed' && confirmation.type === 'trusted') living.add(copy);
      else if (
        copy.status !== 'unconfirmed' &&
        confirmation.type === 'silent' &&
        !(confirmation.isRefused && needs.dropsRefused && hasOwnAddress(copy.contact))
      )
        silent.push(copy);
      if (confirmation.type !== 'confirmed' && confirmation.type !== 'denied') unreached.push(copy);
      const better = 'better' in confirmation ? confirmation.better : undefined;
      if (better === undefined || met.some(({ contact }) => contact.equals(better.contact))) return;
      if (met.push(better) > copies.length + MAX_NAMED || !this.#named.take(options.runtime.now())) return;
      living.add(better);
      ask(better);
    };
    for (const copy of copies) if (!copy.isMerge && !isYoung(copy, since)) ask(copy);
    while (open.size > 0) {
      const value = values.of([...living]) as Copy;
      if (!value.isMerge && !open.has(value)) break;
      await (open.get(value) ?? Promise.all(open.values()));
    }
    const known = [...living].filter((copy) => !open.has(copy));
    // A merge counts only together with a host.
    if (known.every(({ isMerge }) => isMerge))
      return silent.length === 0 ? undefined : values.among([], [...known, ...silent], needs.alive);
    const value = values.among(known, silent, needs.alive) as Copy;
    // Other nodes may reach a better host, so the answer says that there is one.
    const best = values.isSet(value) || value.silent === 'host' ? value : values.of([value, ...unreached]);
    return best?.contact.equals(value.contact) || best?.isMerge ? value : { ...value, silent: 'winner' };
  }
}
