// Checks the hosts of the ids that readers use. A host that loses power breaks no connection, so only a check can notice that.
// The result goes to `contacts/hosts.ts`, and from there to the readers.
//
// Invariant: one check serves all ids and all readers of a host.

import type { ContactId } from '../../../../base/id/contact-id.ts';
import { limits } from '../../../../base/limits.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import type { RoundTrip } from '../../../../net/session/round-trip.ts';
import { times } from '../../../times.ts';
import type { HostChecks } from '../../contacts/confirm/host-checks.ts';
import { type HostCopy, isHostCopy, isUsableUnasked, processKeyOf } from '../../contacts/copy.ts';
import type { NodeDeps } from '../../deps.ts';

export interface UsedHostsDeps extends Pick<NodeDeps, 'options' | 'self' | 'contacts'> {
  readonly roundTrip: Pick<RoundTrip, 'deadlineMs'>;
  readonly hostChecks: Pick<HostChecks, 'ask' | 'askWithin'>;
}

/** One host of an id. */
export interface UsedHost {
  readonly process: string;
  /** How often to check it for finds. `Infinity` if its silence would not change their result. */
  readonly everyMs: number;
}

const processOf = ({ contact, host }: HostCopy) => processKeyOf(contact, host);

export class UsedHosts {
  readonly #deps: UsedHostsDeps;
  // When each host of an id in use was last heard or asked. An entry goes once any check would be due.
  readonly #checkedAt = new LazyMap<string, number>();

  constructor(deps: UsedHostsDeps) {
    this.#deps = deps;
  }

  /** The id's hosts, except this node. They stay the same until the id changes, or one of them falls silent or returns. */
  hostsOf(id: ContactId): readonly UsedHost[] {
    const { contacts, self } = this.#deps;
    const copies = contacts.copiesOf(id).filter(isHostCopy);
    const living = copies.filter((copy) => !contacts.hosts.doubtOf(copy)?.isLate);
    const value = contacts.values.arbitrate(living);
    const leaders = value?.isMerge ? living : living.filter((copy) => copy === value);
    const checkMs = leaders.length < living.length ? times.rivalledCheckMs : times.soleCheckMs;
    return copies
      .filter(({ host }) => host !== self.contact.id)
      .map((copy) => ({ process: processOf(copy), everyMs: leaders.includes(copy) ? checkMs : Infinity }));
  }

  /** Checks those of the id's hosts that are due before the time `dueBy`. For a watch, all are due in each round. */
  check(id: ContactId, hosts: readonly UsedHost[], isWatched: boolean, dueBy: number): void {
    const { contacts, hostChecks, roundTrip, options } = this.#deps;
    for (const host of hosts) {
      const everyMs = isWatched ? times.checkRoundMs : host.everyMs;
      const isDue = (lastAt = Number.MIN_SAFE_INTEGER) => lastAt + everyMs < dueBy;
      if (!isDue(this.#checkedAt.get(host.process))) continue;
      const copies = contacts.copiesOf(id).filter(isHostCopy);
      const copy = copies.find((one) => processOf(one) === host.process);
      if (copy === undefined) continue;
      const isHeard = !isDue(copy.seenAt);
      this.#checkedAt.set(host.process, isHeard ? (copy.seenAt as number) : options.runtime.now());
      if (!isHeard)
        void hostChecks.askWithin(copy, Math.min(2 * roundTrip.deadlineMs, limits.requestFirstMs), 0);
    }
  }

  /** A watch does not search again, so no find has its copies confirmed. This finds the withdrawals that we have missed. */
  confirmOldCopies(id: ContactId): void {
    const { contacts, hostChecks, options } = this.#deps;
    const freshSince = options.runtime.now() - limits.cacheMs + times.watchRenewalMs / 2;
    for (const copy of contacts.held.copiesOf(id).filter(isHostCopy))
      if (!isUsableUnasked(copy, freshSince) && !contacts.hosts.doubtOf(copy)?.isLate)
        void hostChecks.ask(copy);
  }

  dropExpired(): void {
    const dueAt = this.#deps.options.runtime.now() - times.soleCheckMs;
    for (const [process, checkedAt] of this.#checkedAt)
      if (checkedAt < dueAt) this.#checkedAt.delete(process);
  }
}
