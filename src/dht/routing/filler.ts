// Fills the buckets that have room, at a modest pace, the poorest first: a node that has joined is known to its neighbours and finds
// everything; what this brings is fewer hops, and a crowd that joins must not flood the network for it. Later it goes slower still.

import { bucketIndex } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { jittered } from '../../base/runtime/random.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { BucketFill, type FillRequest } from './bucket-fill.js';
import type { RoutingParts } from './parts.js';
import type { RoutingTable } from './routing-table.js';

export interface FillerParts extends Pick<RoutingParts, 'own' | 'k' | 'runtime' | 'alarms'> {
  readonly table: RoutingTable;
  /** The buckets that are to be filled now, furthest first. */
  readonly due: () => readonly number[];
  /** Whether the bucket was filled before. */
  readonly wasFilled: (bucket: number) => boolean;
  /** The bucket has all that can be found for it. */
  readonly onFilled: (bucket: number) => void;
  /** Whether a contact that somebody has named may be asked: no entry yet, and nothing against it. */
  readonly isEligible: (contact: EncodedContact) => boolean;
  /** Whether a contact has failed a short while ago, and may be asked again soon. */
  readonly isQuarantined: (contact: EncodedContact) => boolean;
  /** Asks a node for those closest to a key. Rejects when it does not answer. */
  readonly findNode: (contact: EncodedContact, target: Key) => Promise<readonly EncodedContact[]>;
}

/** Between two requests: for buckets that are filled for the first time, and for others. */
const STEP_MS = 1_000 / limits.fillsPerSecond;
const LATER_STEP_MS = 30_000;
/**
 * A step that comes so late has waited for this process, where the application or other nodes have more to do: it asks nothing, and the next
 * one comes after twice the time. Full buckets save hops, and can wait.
 */
const LATE_MS = 20;
const MAX_STEP_MS = 60_000;
/** A step that is not late shortens the time to the next one by so much. Slowly, so that a process with hundreds of nodes has time for their lookups. */
const RECOVERY = 0.95;

export class Filler {
  readonly #parts: FillerParts;
  // Bounded by the buckets that are due, some 20 in the largest of networks.
  readonly #fills = new LazyMap<number, BucketFill>();
  // Buckets for which there may be more in a while: nobody says of them that they are filled. Bounded likewise.
  readonly #heldBack = new Set<number>();
  #inFlight = 0;
  #stepMs = STEP_MS;
  #alarm: Alarm | undefined;

  constructor(parts: FillerParts) {
    this.#parts = parts;
  }

  /** Begins, unless it is under way. */
  start(): void {
    this.#alarm ??= this.#stepLater();
  }

  /** The node has left. */
  forget(contact: EncodedContact): void {
    for (const fill of this.#fills.values()) fill.forget(contact);
  }

  close(): void {
    this.#alarm?.cancel();
    this.#alarm = undefined;
    this.#forgetAll();
  }

  #stepLater(): Alarm {
    const { alarms, runtime, due, wasFilled } = this.#parts;
    const minMs = due().every(wasFilled) ? LATER_STEP_MS : STEP_MS;
    const ms = jittered(runtime, Math.max(this.#stepMs, minMs), 0.5);
    const dueAt = runtime.now() + ms;
    return alarms.after(ms, () => {
      this.#alarm = undefined;
      const isLate = runtime.now() - dueAt > LATE_MS;
      this.#stepMs = isLate
        ? Math.min(2 * this.#stepMs, MAX_STEP_MS)
        : Math.max(STEP_MS, RECOVERY * this.#stepMs);
      const isAsked = isLate || this.#inFlight >= limits.fillsAtOnce || this.#askNext();
      if (isAsked || this.#inFlight > 0) this.#alarm = this.#stepLater();
      else this.#forgetAll();
    });
  }

  #forgetAll(): void {
    this.#fills.clear();
    this.#heldBack.clear();
  }

  /** False when there is nobody to ask. */
  #askNext(): boolean {
    const { table, k, due } = this.#parts;
    const emptiestFirst = [...due()].sort((a, b) => table.sizeOf(a) - table.sizeOf(b));
    for (const bucket of emptiestFirst) {
      const fill = table.sizeOf(bucket) < k ? this.#fillOf(bucket) : undefined;
      const request = fill?.next();
      const peer = request && (request.peer ?? table.closest(request.target, 1)[0]?.contact);
      if (fill !== undefined && request !== undefined && peer !== undefined) {
        void this.#ask(fill, request, peer);
        return true;
      }
      // All of them have failed of late: another time.
      if (request !== undefined) fill?.failed(request);
      else if (fill?.isDone !== false && !this.#heldBack.has(bucket)) this.#end(bucket);
    }
    return false;
  }

  #end(bucket: number): void {
    this.#fills.delete(bucket);
    this.#parts.onFilled(bucket);
  }

  async #ask(fill: BucketFill, request: FillRequest, peer: EncodedContact): Promise<void> {
    this.#inFlight++;
    try {
      const named = await this.#parts.findNode(peer, request.target);
      fill.answered(request, peer.key, named);
      for (const other of this.#fills.values()) for (const contact of named) other.hear(contact);
      for (const contact of named) if (this.#parts.isQuarantined(contact)) this.#holdBack(contact.key);
    } catch {
      fill.failed(request);
    } finally {
      this.#inFlight--;
    }
  }

  #holdBack(key: Key): void {
    const bucket = bucketIndex(this.#parts.own, key);
    if (bucket !== undefined) this.#heldBack.add(bucket);
  }

  #fillOf(bucket: number): BucketFill {
    const known = this.#fills.get(bucket);
    if (known !== undefined) return known;
    const { own, k, table, runtime, isEligible } = this.#parts;
    const entries = table.entriesOf(bucket).map(({ contact }) => contact);
    const randomBytes = (count: number) => runtime.randomBytes(count);
    const fill = new BucketFill({ own, bucket, k, entries, isEligible, randomBytes });
    this.#fills.set(bucket, fill);
    return fill;
  }
}
