// Remembers this agent's parts of sets for a while after they have ended.
//
// Problem: holders keep a part of a set without leases until its host withdraws it, and they do not believe a later
// process that merely lacks it. So a part would outlast its end if the agent restarts before the withdrawal has arrived.
//
// Invariant: for as long as a holder may have an ended part, the store has it too, as a record whose lease is over. It
// replaces the living record in one write. Each start withdraws such a record instead of restoring it.
//
// A part that has expired in maintenance keeps that mode for the next part, as long as any other registration would.

import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { wallClock } from '../../base/runtime/wall-clock.js';
import type { ContactId, Runtime, Timer } from '../../index.js';
import { LAPSED_MS, type RegistrationRecord } from './record.js';

const MAX_ENDED_PARTS = 10_000;
/** No grace period renews a lapsed lease. */
const LEASE_IS_OVER = { ttl: limits.leaseSeconds[0], expiresAt: 0, isLapsed: true };

export class EndedParts {
  readonly #runtime: Runtime;
  readonly #onForgotten: (id: ContactId) => void;
  readonly #parts = new LatestMap<ContactId, { record: RegistrationRecord; timer: Timer }>(MAX_ENDED_PARTS);

  /** `onForgotten`: the store no longer needs the part. */
  constructor(runtime: Runtime, onForgotten: (id: ContactId) => void) {
    this.#runtime = runtime;
    this.#onForgotten = onForgotten;
  }

  /** The record to store in place of the ended one. */
  get(id: ContactId): RegistrationRecord | undefined {
    return this.#parts.get(id)?.record;
  }

  add(part: RegistrationRecord, hadAnonymousClient: boolean | undefined): void {
    const now = wallClock(this.#runtime);
    const { contact, stamp, handle, digest, filled, isStandby, maintenance, endedAt = now } = part;
    const terms = { contact, stamp, handle, digest, filled, isStandby, maintenance };
    const record = { ...terms, ...LEASE_IS_OVER, endedAt: Math.min(endedAt, now), hadAnonymousClient };
    this.delete(contact.id);
    const leftMs = Math.max(0, record.endedAt + (maintenance ? LAPSED_MS : limits.registrationMs) - now);
    const timer = this.#runtime.setTimer(leftMs, () => {
      this.#parts.delete(contact.id);
      this.#onForgotten(contact.id);
    });
    const evicted = this.#parts.set(contact.id, { record, timer });
    if (evicted === undefined) return;
    evicted.timer.cancel();
    this.#onForgotten(evicted.record.contact.id);
  }

  delete(id: ContactId): void {
    this.#parts.get(id)?.timer.cancel();
    this.#parts.delete(id);
  }

  stop(): void {
    for (const { timer } of this.#parts.values()) timer.cancel();
  }
}
