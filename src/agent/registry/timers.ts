// The timers of leases and checks. They only send events; `transition` decides what these mean.

import { type Alarm, Alarms } from '../../base/runtime/alarms.js';
import { type Health, unhealthy } from '../../cluster/directory/row-state.js';
import type { ContactId, Runtime } from '../../index.js';
import type { Check } from './check.js';
import type { Probe } from './probe.js';
import type { TimerEvent, Transition } from './record.js';

const TIMEOUT_SECONDS = 2;

export interface TimersParts {
  readonly runtime: Runtime;
  readonly probe: Probe;
  readonly onEvent: (id: ContactId, event: TimerEvent) => void;
}

export class Timers {
  readonly #parts: TimersParts;
  readonly #alarms: Alarms;
  // Both bounded by the records.
  readonly #leases = new Map<ContactId, Alarm>();
  readonly #checks = new Map<ContactId, Alarm>();

  constructor(parts: TimersParts) {
    this.#parts = parts;
    this.#alarms = new Alarms(parts.runtime);
  }

  apply(id: ContactId, { record, leaseMs, checkMs }: Transition): void {
    const { onEvent } = this.#parts;
    const { expiresAt, dueAt, check } = record ?? {};
    if (expiresAt === undefined) this.#cancel(this.#leases, id);
    else this.#set(this.#leases, id, leaseMs, () => onEvent(id, { type: 'lease end', expiresAt }));
    if (check === undefined) this.#cancel(this.#checks, id);
    else if (dueAt !== undefined)
      this.#set(this.#checks, id, checkMs, () => onEvent(id, { type: 'overdue', dueAt }));
    else
      this.#set(this.#checks, id, checkMs, async () =>
        onEvent(id, { type: 'probed', check, result: await this.probe(check) }),
      );
  }

  async probe(check: Check, maxMs = Number.POSITIVE_INFINITY): Promise<Health | undefined> {
    const { probe, runtime } = this.#parts;
    const reason = await probe(check, runtime, Math.min(maxMs, 1_000 * (check.timeout ?? TIMEOUT_SECONDS)));
    return reason === undefined ? undefined : unhealthy('critical', reason);
  }

  stop(): void {
    this.#alarms.clear();
  }

  #set(alarms: Map<ContactId, Alarm>, id: ContactId, ms: number | undefined, run: () => void): void {
    if (ms === undefined) return;
    alarms.get(id)?.cancel();
    alarms.set(id, this.#alarms.after(ms, run));
  }

  #cancel(alarms: Map<ContactId, Alarm>, id: ContactId): void {
    alarms.get(id)?.cancel();
    alarms.delete(id);
  }
}
