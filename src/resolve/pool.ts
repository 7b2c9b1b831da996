// The endpoints of one name, and the choice among them.

import { createHash } from 'node:crypto';
import { type Endpoint, targetOf } from './endpoint.js';

export interface Slot {
  endpoint: Endpoint;
  /** The entity and its address. A new instance at an old address does not inherit failures. */
  readonly id: string;
  /** For rendezvous hashing. Equal in all processes. */
  readonly hash: number;
  /** For smooth weighted round robin, as in nginx. */
  credit: number;
  /** The last backoff; 0 after a success. */
  backoffMs: number;
  failedUntil: number;
}

const FIRST_BACKOFF_MS = 1_000;
const MAX_BACKOFF_MS = 30_000;

export class Pool {
  endpoints: readonly Endpoint[] = [];
  #slots: readonly Slot[] = [];

  /** Endpoints that stay keep their turn and their failures. New ones take their turns from `random` on. */
  update(endpoints: readonly Endpoint[], random: number): void {
    const before = new Map(this.#slots.map((slot) => [slot.id, slot]));
    this.endpoints = endpoints;
    this.#slots = endpoints.map((endpoint) => {
      const id = `${endpoint.contact.id} ${targetOf(endpoint)}`;
      const known = before.get(id);
      if (known !== undefined) return Object.assign(known, { endpoint });
      const hash = hashOf(endpoint.contact.id);
      // The credit only breaks ties, so that short programs do not all call the same instance.
      return { endpoint, id, hash, credit: mix(hash ^ random), backoffMs: 0, failedUntil: 0 };
    });
  }

  /** Takes endpoints out that are known to have ended, while the rest of a lookup may be slow or fail. */
  drop(hasEnded: (endpoint: Endpoint) => boolean): void {
    this.update(
      this.endpoints.filter((endpoint) => !hasEnded(endpoint)),
      0,
    );
  }

  /** Takes an endpoint that has failed only if no other one is left. */
  choose(now: number, tried: readonly Slot[], key: string | undefined): Slot | undefined {
    const left = tried.length === 0 ? this.#slots : this.#slots.filter((slot) => !tried.includes(slot));
    const good = left.filter(({ failedUntil }) => failedUntil <= now);
    const slots = good.length > 0 ? good : left;
    if (key === undefined) return nextInTurn(slots);
    const keyHash = hashOf(key);
    return highest(slots, ({ endpoint, hash }) => -endpoint.weight / Math.log(mix(hash ^ keyHash)));
  }
}

/** Calls that were in flight together count as one failure. */
export function markFailed(slot: Slot, now: number): void {
  if (now < slot.failedUntil) return;
  slot.backoffMs = Math.min(2 * slot.backoffMs || FIRST_BACKOFF_MS, MAX_BACKOFF_MS);
  slot.failedUntil = now + slot.backoffMs;
}

export function markWorking(slot: Slot): void {
  slot.backoffMs = 0;
  slot.failedUntil = 0;
}

function nextInTurn(slots: readonly Slot[]): Slot | undefined {
  let total = 0;
  for (const slot of slots) {
    slot.credit += slot.endpoint.weight;
    total += slot.endpoint.weight;
  }
  const chosen = highest(slots, ({ credit }) => credit);
  if (chosen !== undefined) chosen.credit -= total;
  return chosen;
}

function highest(slots: readonly Slot[], scoreOf: (slot: Slot) => number): Slot | undefined {
  let best: Slot | undefined;
  let bestScore = Number.NEGATIVE_INFINITY;
  for (const slot of slots) {
    const score = scoreOf(slot);
    if (score > bestScore) [best, bestScore] = [slot, score];
  }
  return best;
}

const hashOf = (text: string) => createHash('sha256').update(text).digest().readInt32BE();

/** The finalizer of MurmurHash3, scaled to a number between 0 and 1, both excluded. */
function mix(bits: number): number {
  const first = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return (((second ^ (second >>> 16)) >>> 0) + 0.5) / 2 ** 32;
}
