// The timers of leases and checks. They only send events; `transition` decides what these mean.

import { type Alarm, Alarms } from '../../base/runtime/alarms.js';
import type { ContactId, Runtime } from '../../index.js';
import { type Check, isSameProbe } from './check.js';
import type { CheckState } from './check-state.js';
import type { Prober, Probing } from './probes/prober.js';
import type { TimerEvent, Transition } from './record.js';

export interface TimersParts {
  readonly runtime: Runtime;
  readonly prober: Prober;
  /** `event` is called when the earlier changes of the record are done. */
  readonly onEvent: (id: ContactId, event: () => TimerEvent) => void;
}

interface CheckTimer {
  /** A put may replace it with one that has the same probe. */
  check: Check;
  readonly alarm: Alarm;
  /** The probe under way. */
  probing: Probing | undefined;
}

export class Timers {
  readonly #parts: TimersParts;
  readonly #alarms: Alarms;
  // Both bounded by the records.
  readonly #leases = new Map<ContactId, Alarm>();
  readonly #checks = new Map<ContactId, readonly (CheckTimer | undefined)[]>();

  constructor(parts: TimersParts) {
    this.#parts = parts;
    this.#alarms = new Alarms(parts.runtime);
  }

  apply(id: ContactId, next: Transition): void {
    this.#setLease(id, next);
    this.#setChecks(id, next);
  }

  stop(): void {
    this.#alarms.clear();
  }

  #setLease(id: ContactId, { record, leaseMs }: Transition): void {
    const expiresAt = record?.expiresAt;
    if (expiresAt !== undefined && leaseMs === undefined) return;
    this.#leases.get(id)?.cancel();
    if (expiresAt === undefined) return void this.#leases.delete(id);
    const ring = () => this.#parts.onEvent(id, () => ({ type: 'lease end', expiresAt }));
    this.#leases.set(id, this.#alarms.after(leaseMs as number, ring));
  }

  #setChecks(id: ContactId, { record, checkMs }: Transition): void {
    const before = this.#checks.get(id);
    const timers = record?.checks?.map((state, index) => {
      const { check } = state;
      const ms = checkMs?.[index];
      if (ms !== undefined) return this.#after(ms, id, state);
      const kept = before?.find(
        (timer) => timer && (timer.check === check || isSameProbe(timer.check, check)),
      );
      if (kept) kept.check = check;
      return kept;
    });
    for (const timer of before ?? []) if (timer && !timers?.includes(timer)) cancel(timer);
    if (timers === undefined) this.#checks.delete(id);
    else this.#checks.set(id, timers);
  }

  #after(ms: number, id: ContactId, state: CheckState): CheckTimer {
    const { prober, onEvent } = this.#parts;
    const { check, remote } = state;
    const alarm = this.#alarms.after(ms, async () => {
      if (check.ttl !== undefined) return onEvent(id, () => ({ type: 'overdue', state }));
      timer.probing = prober.begin(check, remote);
      const result = await timer.probing.result;
      if (timer.probing === undefined) return;
      onEvent(id, () => ({ type: 'probed', check: timer.check, result }));
    });
    const timer: CheckTimer = { check, alarm, probing: undefined };
    return timer;
  }
}

function cancel(timer: CheckTimer): void {
  timer.alarm.cancel();
  timer.probing?.end();
  timer.probing = undefined;
}
