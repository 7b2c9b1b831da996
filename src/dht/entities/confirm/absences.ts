// Decides when a node gives up a host, so that finds no longer return its contacts.
//
// Problem: one failed check does not tell a dead host from a short outage, and checks are made only when somebody asks.
// Two short outages that are far apart must not add up to a long one.
//
// So after a failed check the node keeps asking the host, once for all its ids. The copies stay in the store: the host may
// return, and a successor's version must follow theirs.
//
// Invariant: a host is given up only if its own address has refused the last check, or if it has failed every check for
// times.silentNodeMs. Any response or announce of the host ends that.

import { limits } from '../../../base/limits.js';
import type { Alarms } from '../../../base/runtime/alarms.js';
import { LatestMap } from '../../../base/runtime/latest-map.js';
import { times } from '../../times.js';
import { type HostCopy, hostKeyOf, isSeenAfter } from '../contacts/copy.js';

export interface AbsencesDeps {
  readonly alarms: Pick<Alarms, 'sleep'>;
  readonly now: () => number;
  readonly ask: (copy: HostCopy) => Promise<unknown>;
}

/** A run of failed checks of one host. */
interface Absence {
  readonly since: number;
  /** What the host is asked about. */
  readonly copy: HostCopy;
  lastFailedAt: number;
  hasExited: boolean;
}

/** The pause between two checks of a host that is given up. */
const RARE_CHECK_MS = 60_000;

export class Absences {
  readonly #deps: AbsencesDeps;
  readonly #byHost = new LatestMap<string, Absence>(limits.silentHosts);

  constructor(deps: AbsencesDeps) {
    this.#deps = deps;
  }

  isGivenUp(copy: HostCopy): boolean {
    const absence = this.#byHost.get(hostKeyOf(copy.contact, copy.host));
    return absence !== undefined && !isSeenAfter(copy, absence.since) && isFinal(absence);
  }

  /** @param hasExited Whether the host's own address has refused the connection. */
  recordFailure(hostKey: string, copy: HostCopy, hasExited: boolean): void {
    const now = this.#deps.now();
    const known = this.#byHost.get(hostKey);
    if (known !== undefined && !isSeenAfter(copy, known.since)) {
      known.lastFailedAt = now;
      known.hasExited = hasExited;
      return;
    }
    const absence = { since: now, copy, lastFailedAt: now, hasExited };
    this.#byHost.set(hostKey, absence);
    void this.#keepAsking(hostKey, absence);
  }

  end(hostKey: string): void {
    this.#byHost.delete(hostKey);
  }

  get size(): number {
    return this.#byHost.size;
  }

  /** Ends when the host responds, and at the latest when all copies that it had announced have expired. */
  async #keepAsking(hostKey: string, absence: Absence): Promise<void> {
    const { alarms, now, ask } = this.#deps;
    const isOpen = () => this.#byHost.get(hostKey) === absence;
    while (isOpen() && now() < absence.since + limits.registrationMs) {
      const pauseMs = isFinal(absence) ? RARE_CHECK_MS : times.redeliveryMs;
      const dueAt = now() + pauseMs;
      await alarms.sleep(pauseMs);
      // While this process was paused, the host may have run.
      if (now() > dueAt + times.redeliveryMs) break;
      if (isOpen() && now() - absence.lastFailedAt >= pauseMs / 2) await ask(absence.copy);
    }
    if (isOpen()) this.end(hostKey);
  }
}

function isFinal({ since, lastFailedAt, hasExited }: Absence): boolean {
  return hasExited || lastFailedAt - since >= times.silentNodeMs;
}
