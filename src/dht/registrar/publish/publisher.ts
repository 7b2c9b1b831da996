// Sends announces and withdrawals: one id by a lookup, many ids by a sweep. They go to the holders, to the
// relays of a dial-only node, and to the former host of an entity that has moved here.

import { DisgoverError, isContactRefused } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import type { Abortable } from '../../../base/runtime/abort.js';
import { TickBudget } from '../../../base/runtime/tick-budget.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import { type DialTarget, wasNotDialled } from '../../../net/session/dial-policy.js';
import type { Relays } from '../../relay/relays.js';
import type { RegistrarParts } from '../parts.js';
import type { RelayedEntities } from '../relayed-entities.js';
import { Sweep, type SweepParts, type SweepTask } from '../sweep/sweep.js';
import { SweptAnswers, type SweptAnswersParts } from '../sweep/swept-answers.js';
import type { AckLevel, OnSwept } from './acks.js';
import { announce, announceQuery, withdraw } from './announce.js';
import { FormerHosts } from './former-hosts.js';
import { Refusals } from './refusals.js';

/** With this many ids per region of k nodes, a sweep needs fewer requests than single announces. */
const MIN_IDS_PER_REGION = 2;

export class Publisher {
  readonly #parts: RegistrarParts;
  readonly #relays: Relays;
  readonly #relayed: RelayedEntities;
  readonly #refusals: Refusals;
  readonly #formerHosts: FormerHosts;
  readonly #sendParts: SweepParts & SweptAnswersParts;
  /** Finishes one region per turn of the event loop, since each may resume a thousand callers. */
  readonly #regionBudget: TickBudget;

  constructor(parts: RegistrarParts, relays: Relays, relayed: RelayedEntities) {
    const { contacts, lookupRunner, alarms, arbitration, reports } = parts;
    const { runtime } = parts.options;
    this.#parts = parts;
    this.#relays = relays;
    this.#relayed = relayed;
    this.#refusals = new Refusals(parts);
    this.#regionBudget = new TickBudget(runtime, 1);
    this.#formerHosts = new FormerHosts({
      now: () => runtime.now(),
      alarms,
      send: (host, query, signal) => this.#send(host, query, signal),
      current: (id) => {
        const own = contacts.registrations.own(id);
        return own !== undefined && contacts.hosted(id)?.equals(own) ? own : undefined;
      },
    });
    this.#sendParts = {
      runtime,
      alarms,
      contacts,
      lookupRunner,
      findNode: (contact, query, signal) => parts.findNode(contact, query, { signal }),
      decide: (incumbent, candidate) => arbitration.decide(incumbent, candidate),
      count: (what) => reports.count(what),
      onBadAnswer: (from, refusal) => reports.refused(from.id, refusal),
      onNotHeld: (own, holder, code) => this.#refusals.report(own, holder, code),
      notifyHost: (host, query, signal) => this.#formerHosts.notify(host, query, signal),
    };
  }

  hasNodes(): boolean {
    return this.#parts.routing.size > 0;
  }

  isWorthSweeping(count: number): boolean {
    const { options, self, routing } = this.#parts;
    // A sweep cannot send to relays, nor to a separate k holders for each of several transports.
    if (count <= limits.announcesAtOnce || options.transports.length !== 1 || self.isDialOnly) return false;
    return count * options.k >= MIN_IDS_PER_REGION * routing.networkSize;
  }

  /** @throws as the function `announce`. */
  async announce(id: ContactId, signal: Abortable): Promise<AckLevel> {
    const { contacts, self } = this.#parts;
    if (self.isDialOnly) await this.#renewRelayed(id, signal);
    const own = contacts.registrations.own(id);
    if (own === undefined || signal.aborted) return 'none';
    const toRelays = this.#sendToRelays(announceQuery([own]), signal);
    const [ackLevel] = await Promise.all([announce(own, this.#sendParts, { signal }), toRelays]);
    if (self.isDialOnly) this.#relayed.onAnnounced(own);
    this.#refusals.onAnnounced(id, ackLevel);
    return ackLevel;
  }

  /** @throws as the function `withdraw`. */
  async withdraw(contact: EncodedContact, signal: Abortable): Promise<AckLevel> {
    const toRelays = this.#sendToRelays({ target: { id: contact.idBytes }, withdrawn: [contact] }, signal);
    const [ackLevel] = await Promise.all([withdraw(contact, this.#parts, { signal }), toRelays]);
    return ackLevel;
  }

  /** @throws the signal's reason. */
  async announceMany(ids: readonly ContactId[], onSwept: OnSwept, signal: Abortable): Promise<void> {
    const { contacts } = this.#parts;
    const answers = new SweptAnswers(this.#sendParts, signal);
    const task: SweepTask = {
      how: 'announced',
      ids,
      isOwn: (id) => contacts.hosted(id) !== undefined,
      contactOf: (id) => contacts.registrations.own(id),
      onAnswer: (nodes, from, sent) => answers.handle(nodes, from, sent),
      onRefused: (own) => answers.refused(own),
      onSwept: async (swept, ackLevel) => {
        await answers.settle();
        await this.#regionBudget.next();
        this.#refusals.onAnnounced(swept[0], ackLevel);
        onSwept(swept, ackLevel);
      },
    };
    await new Sweep(task, this.#sendParts, signal).run();
    await answers.end();
  }

  /** @throws the signal's reason. */
  withdrawMany(
    contactOf: SweepTask['contactOf'],
    ids: readonly ContactId[],
    onSwept: OnSwept,
    signal: Abortable,
  ): Promise<void> {
    const task: SweepTask = {
      how: 'withdrawn',
      ids,
      isOwn: (id) => this.#parts.contacts.hosted(id) !== undefined,
      contactOf,
      onSwept: async (swept, ackLevel) => {
        await this.#regionBudget.next();
        onSwept(swept, ackLevel);
      },
    };
    return new Sweep(task, this.#sendParts, signal).run();
  }

  /** Sends all registrations to one relay. Never rejects. */
  async announceAllTo(relay: EncodedContact): Promise<void> {
    const { key } = this.#parts.self.contact;
    for (const announced of this.#relayed.batches()) await this.#send(relay, { target: { key }, announced });
  }

  close(): void {
    this.#formerHosts.close();
  }

  /** Renews an outdated contact. It first announces the old version, to learn if the entity has moved. */
  async #renewRelayed(id: ContactId, signal: Abortable): Promise<void> {
    const { contacts, reports } = this.#parts;
    await this.#relays.ready();
    const own = contacts.registrations.own(id);
    if (own === undefined || signal.aborted || !this.#relayed.isOutdated(id)) return;
    await announce(own, this.#sendParts, { signal });
    if (!this.#relayed.isOutdated(id)) return;
    try {
      this.#relayed.renew(id);
    } catch (error) {
      reports.fault(error); // the old version is announced instead
    }
  }

  async #sendToRelays(query: NodesQuery, signal: Abortable): Promise<void> {
    await Promise.all(this.#relays.contacts.map((relay) => this.#send(relay, query, signal)));
  }

  /** Sends the query. Resolves to false if a retry may help: the target may be dialled, but is silent. */
  #send(target: DialTarget, query: NodesQuery, signal?: Abortable): Promise<boolean> {
    return this.#parts.client.findNode(target, query, { signal }).then(
      () => true,
      (error) => isContactRefused(error) || (error instanceof DisgoverError && wasNotDialled(error)),
    );
  }
}
