// A queue of contacts to check. Its size and rate are limited, so that no peer can use us as a port scanner.

import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { RateLimit } from '../../base/runtime/rate-limit.js';
import { type Resolvers, withResolvers } from '../../base/runtime/with-resolvers.js';
import { addressKey } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

export interface VerifierDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** The maximum number of parallel checks. Each may occupy a dial until it times out. */
  readonly atOnce: number;
  /** Checks one contact, and resolves to the outcome. It must not reject. */
  readonly check: (contact: EncodedContact) => Promise<unknown>;
}

interface Check extends Resolvers<unknown> {
  readonly key: string;
  readonly contact: EncodedContact;
  /** Whether the address is on the machine that dialled us. If so, the check is not rate-limited. */
  readonly isAtAsker: boolean;
}

export class Verifier {
  readonly #deps: VerifierDeps;
  // Holds at most limits.verifications checks. Further contacts are not checked.
  readonly #queue = new LazyMap<string, Check>();
  // Holds at most `atOnce` checks.
  readonly #inFlight = new Set<Check>();
  readonly #rate = new RateLimit(limits.verificationsPerSecond, limits.verificationsPerSecond);
  #alarm: Alarm | undefined;

  constructor(deps: VerifierDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#queue.size;
  }

  /** Whether no check waits or runs. */
  get isIdle(): boolean {
    return this.#queue.size + this.#inFlight.size === 0;
  }

  /** The result of the contact's queued or running check, if there is one. */
  pending(contact: EncodedContact): Promise<unknown> | undefined {
    const key = keyOf(contact);
    const check = this.#queue.get(key) ?? [...this.#inFlight].find((other) => other.key === key);
    return check?.promise;
  }

  /**
   * Queues a check. The promise resolves with its outcome, or when the verifier closes. Returns `undefined`
   * if the queue is full. `isAtAsker`: the contact's address is on the machine that has dialled us.
   */
  add(contact: EncodedContact, isAtAsker = false): Promise<unknown> | undefined {
    const key = keyOf(contact);
    const waiting = this.#queue.get(key);
    if (waiting !== undefined) return waiting.promise;
    if (this.#queue.size >= limits.verifications) return undefined;
    const check = { key, contact, isAtAsker, ...withResolvers<unknown>() };
    this.#queue.set(key, check);
    this.#startQueued();
    return check.promise;
  }

  /** Cancels the contact's queued check. */
  drop(contact: EncodedContact): void {
    const key = keyOf(contact);
    this.#queue.get(key)?.resolve(undefined);
    this.#queue.delete(key);
  }

  /** Resolves when the checks that are queued or running now have ended. */
  async settled(): Promise<void> {
    await Promise.all([...this.#queue.values(), ...this.#inFlight].map(({ promise }) => promise));
  }

  close(): void {
    for (const { resolve } of this.#queue.values()) resolve(undefined);
    this.#queue.clear();
    this.#alarm?.cancel();
  }

  async #check(check: Check): Promise<void> {
    this.#inFlight.add(check);
    const outcome = await this.#deps.check(check.contact);
    this.#inFlight.delete(check);
    check.resolve(outcome);
    this.#startQueued();
  }

  /** Starts as many queued checks as the limits allow, and sets an alarm for the rest. */
  #startQueued(): void {
    const { now, alarms } = this.#deps;
    for (const [key, check] of this.#queue) {
      if (this.#inFlight.size >= this.#deps.atOnce) break;
      if (!check.isAtAsker && !this.#rate.take(now())) continue;
      this.#queue.delete(key);
      void this.#check(check);
    }
    this.#alarm?.cancel();
    if (this.#queue.size > 0)
      this.#alarm = alarms.after(1_000 / limits.verificationsPerSecond, () => this.#startQueued());
  }
}

function keyOf(contact: EncodedContact): string {
  return `${contact.id} ${contact.addresses.map(addressKey).join()}`;
}
