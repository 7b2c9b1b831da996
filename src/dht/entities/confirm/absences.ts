// Remembers the hosts that fail their checks, and decides when to give one up, so that finds no longer return its contacts.
//
// Problem: one failed check does not tell a dead host from a short outage, and checks are made only when somebody asks.
// Two short outages that are far apart must not add up to a long one.
//
// So after a failed check the node keeps asking the host, once for all its ids. The copies stay in the store: the host may
// return, and a successor's version must follow theirs.
//
// Invariant: a host is given up only if its own address has refused a check, or if it has been out of reach for
// times.silentNodeMs. Any response or announce of the host ends that. `confirmer.ts` also gives up a copy if a new process
// responds at its address. That is not recorded here, because the new process may register the id at any moment.

import { limits } from '../../../base/limits.ts';
import type { Alarms } from '../../../base/runtime/alarms.ts';
import { LatestMap } from '../../../base/runtime/latest-map.ts';
import { times } from '../../times.ts';
import {
  type Confirmation,
  type HostCopy,
  hostKeyOf,
  isSeenAfter,
  mayAnswerLater,
} from '../contacts/copy.ts';

export interface AbsencesDeps {
  readonly alarms: Pick<Alarms, 'sleep'>;
  readonly now: () => number;
  readonly ask: (copy: HostCopy) => Promise<unknown>;
}

export type Failure = Extract<Confirmation, { type: 'silent' }>;

/** A run of failed checks of one host. */
export interface Absence {
  readonly since: number;
  /** What the host is asked about. */
  readonly copy: HostCopy;
  /** Its address has refused a check. Whatever takes the port later does not bring the process back. */
  hasExited: boolean;
  lastFailure: Failure;
  lastAskedAt: number;
  lastFailedAt: number;
}

/** The pause between two checks of a host that is given up. */
const RARE_CHECK_MS = 60_000;
/** A check may end without a result, as when this node is overloaded. */
const MIN_PAUSE_MS = times.minSilentHostMs;

export class Absences {
  readonly #deps: AbsencesDeps;
  readonly #byHost = new LatestMap<string, Absence>(limits.silentHosts);

  constructor(deps: AbsencesDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#byHost.size;
  }

  of(copy: HostCopy): Readonly<Absence> | undefined {
    return this.#byHost.get(hostKeyOf(copy.contact, copy.host));
  }

  isGivenUp(copy: HostCopy): boolean {
    const absence = this.of(copy);
    return absence !== undefined && !isSeenAfter(copy, absence.since) && isFinal(absence);
  }

  /** @param goneMs For how long the host's relays have been without it. */
  recordFailure(copy: HostCopy, failure: Failure, askedAt: number, goneMs = 0): void {
    const now = this.#deps.now();
    const hostKey = hostKeyOf(copy.contact, copy.host);
    const known = this.#byHost.get(hostKey);
    const hasExited = !mayAnswerLater(failure, copy);
    if (known !== undefined && !isSeenAfter(copy, known.since)) {
      known.hasExited ||= hasExited;
      known.lastFailure = failure;
      known.lastAskedAt = askedAt;
      known.lastFailedAt = now;
      return;
    }
    // A check that has taken longer shows a pause of this process.
    const failingSince = Math.max(askedAt, now - limits.lookupMs);
    const since = Math.max(failingSince - goneMs, Math.min(failingSince, copy.seenAt ?? Infinity));
    const absence = { since, copy, hasExited, lastFailure: failure, lastAskedAt: askedAt, lastFailedAt: now };
    this.#byHost.set(hostKey, absence);
    void this.#keepAsking(hostKey, absence);
  }

  end(hostKey: string): void {
    this.#byHost.delete(hostKey);
  }

  /** Ends when the host responds, and at the latest when all copies that it had announced have expired. */
  async #keepAsking(hostKey: string, absence: Absence): Promise<void> {
    const { alarms, now, ask } = this.#deps;
    const isOpen = () => this.#byHost.get(hostKey) === absence;
    while (isOpen() && now() < absence.since + limits.registrationMs) {
      const pauseMs = this.#pauseMsOf(absence);
      const dueAt = now() + pauseMs;
      await alarms.sleep(pauseMs);
      // While this process was paused, the host may have run. The next check decides about one that was given up before.
      if (now() > dueAt + times.redeliveryMs && !isFinal(absence)) break;
      const isDecisive = !isFinal(absence) && now() >= absence.since + times.silentNodeMs;
      const isDue = now() - absence.lastFailedAt >= pauseMs / 2 && !wouldDelayVerdict(absence, now());
      if (isOpen() && (isDecisive || isDue)) await ask(absence.copy);
    }
    if (isOpen()) this.end(hostKey);
  }

  #pauseMsOf(absence: Absence): number {
    if (isFinal(absence)) return RARE_CHECK_MS;
    const untilDecisiveMs = absence.since + times.silentNodeMs - this.#deps.now();
    return Math.max(MIN_PAUSE_MS, Math.min(times.redeliveryMs, untilDecisiveMs));
  }
}

/** Whether a check that begins now could still be dialling when the decisive one is due, and so delay it. */
export function wouldDelayVerdict(absence: Readonly<Absence>, now: number): boolean {
  const untilDecisiveMs = absence.since + times.silentNodeMs - now;
  return !isFinal(absence) && untilDecisiveMs > 0 && untilDecisiveMs < limits.handshakeMs;
}

function isFinal({ since, hasExited, lastAskedAt }: Readonly<Absence>): boolean {
  return hasExited || lastAskedAt - since >= times.silentNodeMs;
}
