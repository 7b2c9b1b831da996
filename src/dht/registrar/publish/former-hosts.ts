// Notifies the former host of an entity that has moved to this node. A silent host is retried, so that it
// learns of the move soon after a partition heals.

import type { TransportInfo } from '../../../base/contracts/transport.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import type { Abortable } from '../../../base/runtime/abort.js';
import type { Alarm, Alarms } from '../../../base/runtime/alarms.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { framesOf } from '../../../base/wire/frames.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import { announceQuery } from './announce.js';

export interface FormerHostsParts {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Resolves to whether the host has answered. Never rejects. */
  readonly send: (host: TransportInfo, query: NodesQuery, signal?: Abortable) => Promise<boolean>;
  /** Our registration of the id, unless it has ended or was displaced. */
  readonly current: (id: ContactId) => EncodedContact | undefined;
}

interface Silent {
  readonly host: TransportInfo;
  readonly since: number;
  /** The ids that the host has yet to be notified of. Bounded by the registrations. */
  readonly ids: Set<ContactId>;
  alarm?: Alarm;
}

/** The backoff is a third of the time that the host has been silent, within these bounds. */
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

  /** Sends the query to the host. Resolves after the first attempt; retries continue in the background. */
  async notify(host: TransportInfo, query: NodesQuery, signal?: Abortable): Promise<void> {
    if ((await this.#parts.send(host, query, signal)) || this.#isClosed || signal?.aborted) return;
    const address = JSON.stringify(host);
    const known = this.#silent.get(address);
    if (known === undefined && this.#silent.size >= limits.sweepHosts) return;
    const silent: Silent = known ?? { host, since: this.#parts.now(), ids: new Set() };
    for (const { id } of query.announced ?? []) silent.ids.add(id);
    if (known !== undefined) return;
    this.#silent.set(address, silent);
    this.#retryLater(address, silent);
  }

  close(): void {
    this.#isClosed = true;
    for (const { alarm } of this.#silent.values()) alarm?.cancel();
    this.#silent.clear();
  }

  /** Schedules a retry. Gives up after a republish period, when the host's own republish reveals the move. */
  #retryLater(address: string, silent: Silent): void {
    const silentMs = this.#parts.now() - silent.since;
    if (silentMs > limits.republishMs) return void this.#silent.delete(address);
    const pauseMs = Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, silentMs / 3));
    silent.alarm = this.#parts.alarms.after(pauseMs, () => void this.#retry(address, silent));
  }

  async #retry(address: string, silent: Silent): Promise<void> {
    const current = Array.from(silent.ids, (id) => this.#parts.current(id));
    for (const announced of framesOf(current.filter((contact) => contact !== undefined))) {
      const hasAnswered = await this.#parts.send(silent.host, announceQuery(announced));
      if (this.#isClosed) return;
      if (!hasAnswered) return this.#retryLater(address, silent);
      for (const contact of announced) silent.ids.delete(contact.id);
    }
    this.#silent.delete(address);
  }
}
