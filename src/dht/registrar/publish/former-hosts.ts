// Hosts of contacts that a registration of this node has replaced. They are told at once; those that do not answer are told again, so that
// a host which was cut off learns soon after its return what it has lost.

import type { TransportInfo } from '../../../base/contracts/transport.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import type { Abortable } from '../../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../../base/runtime/alarms.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { framesOf } from '../../../base/wire/frames.js';
import type { NodesQuery } from '../../../net/rpc/client.js';

export interface FormerHostsParts {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Resolves to whether the host has answered. Does not reject. */
  readonly tell: (host: TransportInfo, query: NodesQuery, signal: Abortable | undefined) => Promise<boolean>;
  /** The registration of the id, as long as it stands. */
  readonly standing: (id: ContactId) => EncodedContact | undefined;
}

interface Silent {
  readonly host: TransportInfo;
  readonly since: number;
  /** What it has to hear of. Bounded by the registrations. */
  readonly ids: Set<ContactId>;
  alarm?: Alarm;
}

/** The pause between two attempts is a third of the time that the host has been silent, within these bounds. */
const MIN_PAUSE_MS = 5_000;
const MAX_PAUSE_MS = 20_000;

export class FormerHosts {
  readonly #parts: FormerHostsParts;
  // By address. Bounded by limits.sweepHosts.
  readonly #silent = new LazyMap<string, Silent>();
  #isClosed = false;

  constructor(parts: FormerHostsParts) {
    this.#parts = parts;
  }

  get size(): number {
    return this.#silent.size;
  }

  /** Resolves after the first attempt. */
  async tell(host: TransportInfo, query: NodesQuery, signal?: Abortable): Promise<void> {
    if ((await this.#parts.tell(host, query, signal)) || this.#isClosed || signal?.aborted) return;
    const address = JSON.stringify(host);
    const known = this.#silent.get(address);
    if (known === undefined && this.#silent.size >= limits.sweepHosts) return;
    const silent: Silent = known ?? { host, since: this.#parts.now(), ids: new Set() };
    for (const { id } of query.announced ?? []) silent.ids.add(id);
    if (known !== undefined) return;
    this.#silent.set(address, silent);
    this.#tellLater(address, silent);
  }

  close(): void {
    this.#isClosed = true;
    for (const { alarm } of this.#silent.values()) alarm?.cancel();
    this.#silent.clear();
  }

  /** A host that is back after a longer time announces what it has, and learns of the rest by that. */
  #tellLater(address: string, silent: Silent): void {
    const silentMs = this.#parts.now() - silent.since;
    if (silentMs > limits.republishMs) return void this.#silent.delete(address);
    const pauseMs = Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, silentMs / 3));
    silent.alarm = this.#parts.alarms.after(pauseMs, () => void this.#tellAgain(address, silent));
  }

  async #tellAgain(address: string, silent: Silent): Promise<void> {
    const standing = Array.from(silent.ids, (id) => this.#parts.standing(id));
    for (const announced of framesOf(standing.filter((contact) => contact !== undefined))) {
      const [{ idBytes: id }] = announced as [EncodedContact];
      const hasAnswered = await this.#parts.tell(silent.host, { target: { id }, announced }, undefined);
      if (this.#isClosed) return;
      if (!hasAnswered) return this.#tellLater(address, silent);
      for (const contact of announced) silent.ids.delete(contact.id);
    }
    this.#silent.delete(address);
  }
}
