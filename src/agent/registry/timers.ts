// The timers of leases and checks. They only send events; `transition` decides what these mean.

import { type Alarm, Alarms } from '../../base/runtime/alarms.js';
import type { ContactId, Runtime } from '../../index.js';
import type { Check } from './check.js';
import type { CheckState } from './check-state.js';
import type { Prober } from './probes/prober.js';
import type { TimerEvent, Transition } from './record.js';

export interface TimersParts {
  readonly runtime: Runtime;
  readonly prober: Prober;
  readonly onEvent: (id: ContactId, event: TimerEvent) => void;
}

interface CheckTimer {
  readonly check: Check;
  readonly alarm: Alarm;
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
    const ring = () => this.#parts.onEvent(id, { type: 'lease end', expiresAt });
    this.#leases.set(id, this.#alarms.after(leaseMs as number, ring));
  }

  #setChecks(id: ContactId, { record, checkMs }: Transition): void {
    const before = this.#checks.get(id);
    const timers = record?.checks?.map((state, index) => {
      const { check } = state;
      const ms = checkMs?.[index];
      if (ms === undefined) return before?.find((timer) => timer?.check === check);
      return { check, alarm: this.#after(ms, id, state) };
    });
    for (const timer of before ?? []) if (!timers?.includes(timer)) timer?.alarm.cancel();
    if (timers === undefined) this.#checks.delete(id);
    else this.#checks.set(id, timers);
  }

  #after(ms: number, id: ContactId, state: CheckState): Alarm {
    const { prober, onEvent } = this.#parts;
    const { check, remote } = state;
    return this.#alarms.after(ms, async () => {
      if (check.ttl !== undefined) return onEvent(id, { type: 'overdue', state });
      onEvent(id, { type: 'probed', check, result: await prober.probe(check, remote) });
    });
  }
}
