// All that this node registers: it is announced, renewed and withdrawn from here. The rest of the node says what has happened.

import type { RegisterOptions } from '../../base/call-options.js';
import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError, Refusal } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { SleepWatch } from '../../base/runtime/sleep-watch.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes } from '../../base/wire/messages.js';
import type { NodesQuery, RequestOptions, RpcClient } from '../../net/rpc/client.js';
import type { Session } from '../../net/session/session.js';
import type { Admission } from '../contacts/admission.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import type { Contacts } from '../contacts/contacts.js';
import type { LookupRunner } from '../lookup/lookup-runner.js';
import type { ResolvedOptions } from '../options.js';
import type { OwnNode } from '../own-node.js';
import type { Bridges } from '../relay/bridges.js';
import { Relays } from '../relay/relays.js';
import type { Reports } from '../reports.js';
import type { Routing } from '../routing/routing.js';
import { Absence } from './absence.js';
import type { Caller } from './announce-queue.js';
import { Announcer } from './announcer.js';
import { CallQueue } from './calls/call-queue.js';
import { Overlaps } from './calls/overlaps.js';
import type { Registering } from './calls/register-call.js';
import type { Ending } from './calls/unregister-call.js';
import { ContactBuilder } from './contact-builder.js';
import { Publisher } from './publish/publisher.js';
import { Refusals } from './publish/refusals.js';
import { SelfCheck } from './publish/self-check.js';
import { RelayedEntities } from './relayed-entities.js';
import { Turnover } from './turnover.js';
import { ExactVersions } from './versions.js';
import { Withdrawals } from './withdrawals.js';

/** The neighbours of this part in the node. Its constructor may use only those that `Engine` makes earlier. */
export interface RegistrarParts {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly reports: Reports;
  readonly alarms: Alarms;
  readonly arbitration: Arbitration;
  readonly admission: Admission | undefined;
  readonly contacts: Contacts;
  readonly routing: Routing;
  readonly bridges: Bridges;
  readonly client: RpcClient;
  readonly lookupRunner: LookupRunner;
  /** Asks a node that another one has named. @throws as a request. */
  findNode(contact: EncodedContact, query: NodesQuery, options: RequestOptions): Promise<Nodes>;
}

/** What a node that closes may take to withdraw its registrations. */
const WITHDRAW_MS = 1_500;

export class Registrar {
  readonly versions: ExactVersions;
  readonly #parts: RegistrarParts;
  readonly #calls: CallQueue;
  readonly #overlaps: Overlaps;
  readonly #entities: ContactBuilder;
  readonly #publisher: Publisher;
  readonly #announcer: Announcer;
  readonly #withdrawals: Withdrawals;
  /** Nodes that pass PINGs on to this one, where nobody can dial it. */
  readonly #relays: Relays;
  readonly #relayed: RelayedEntities;
  readonly #absence: Absence;
  readonly #turnover: Turnover;
  readonly #sleepWatch: SleepWatch;

  constructor(parts: RegistrarParts) {
    this.#parts = parts;
    const { options, self, contacts, alarms, routing, reports } = parts;
    const { runtime } = options;
    const now = () => runtime.now();
    this.#absence = new Absence(now);
    this.#turnover = new Turnover(now);
    this.#sleepWatch = new SleepWatch(runtime);
    this.#relays = this.#makeRelays(now);
    this.#entities = new ContactBuilder(parts, this.#relays);
    this.#relayed = new RelayedEntities(parts, this.#entities, this.#relays);
    const refusals = new Refusals(parts);
    const selfCheck = new SelfCheck(parts, refusals);
    this.#publisher = new Publisher(parts, this.#relays, this.#relayed, refusals);
    const announceQueue = {
      runtime,
      alarms,
      isWorthSweeping: (count: number) => this.#publisher.sweeping.isWorth(count),
      hasNodes: () => routing.size > 0,
    };
    this.#announcer = new Announcer({
      ...announceQueue,
      tell: async (id, signal) => {
        const ackLevel = await this.#publisher.announce(id, signal);
        selfCheck.told([id], ackLevel);
        return ackLevel;
      },
      sweep: (ids, onSwept, signal) =>
        this.#publisher.sweeping.announce(
          ids,
          (swept, ackLevel) => {
            selfCheck.told(swept, ackLevel);
            onSwept(swept, ackLevel);
          },
          signal,
        ),
      isRegistered: (id) => contacts.registrations.has(id),
      lifetimeMs: (id) => contacts.registrations.lifetimeMs(id),
    });
    this.#withdrawals = new Withdrawals({
      ...announceQueue,
      tell: (contact, signal) => this.#publisher.withdraw(contact, signal),
      sweep: (...sweep) => this.#publisher.sweeping.withdraw(...sweep),
    });
    this.#overlaps = new Overlaps(contacts.registrations, (event) => reports.happened('displaced', event));
    this.versions = new ExactVersions({
      contacts,
      entities: this.#entities,
      announce: (contact, call) => this.#announce(contact, call),
      release: (contact, caller) => this.#end(contact, 'release', caller),
      withdrawals: this.#withdrawals,
    });
    this.#calls = new CallQueue(runtime, {
      contacts,
      entities: this.#entities,
      overlaps: this.#overlaps,
      ready: () => (self.isDialOnly ? this.#relays.ready() : undefined),
      announce: (contact, call) => this.#announce(contact, call),
      end: (contact, how, caller) => this.#end(contact, how, caller),
      onWithdrawn: () => {
        if (contacts.registrations.size + this.#overlaps.size === 0) this.#relays.rest();
      },
      onFault: (fault) => reports.fault(fault),
    });
  }

  /** Resolves to the contact that stands. @throws as `Disgover.register`. */
  register(contact: unknown, options: RegisterOptions): Promise<Contact> {
    return this.#calls.register(contact, options);
  }

  /** Resolves to false where the arbiter keeps what is known against the contact. @throws as `Disgover.unregister`. */
  unregister(contact: unknown, signal: AbortSignal | undefined): Promise<boolean> {
    return this.#calls.unregister(contact, signal);
  }

  /**
   * Ends all registrations. Later calls reject with `ERR_CLOSED`. `isWanted`: whether their holders are told, for at most 1.5 seconds.
   * Returns `undefined` where no holder has to be told. The promise does not reject.
   */
  withdrawAll(isWanted: boolean): Promise<void> | undefined {
    const { contacts, routing, alarms } = this.#parts;
    this.#calls.close(new DisgoverError('CLOSED', 'the node is closed'));
    const registered = contacts.registrations.clear();
    if (!isWanted) registered.clear();
    this.#announcer.close();
    if (routing.size === 0 || registered.size + this.#withdrawals.size === 0) return undefined;
    const told = this.#withdrawals.withdrawAll(registered, (own) => this.#entities.withdrawalOf(own));
    return new Promise((resolve) => {
      void told.then(resolve);
      alarms.after(WITHDRAW_MS, resolve);
    });
  }

  /** A node has entered the table. */
  onNode(contact: EncodedContact): void {
    this.#announcer.onNodes();
    this.#onTurnover('added');
    this.#withdrawals.onNodes();
    this.#relays.onNode(contact);
  }

  /** A node has left the table. */
  onNodeGone(): void {
    this.#onTurnover('removed');
  }

  /** A node has answered a request. */
  onAnswered(): void {
    if (this.#absence.onAnswered(this.#parts.routing.size)) this.onAway();
  }

  /** A node that was dialled has not answered. */
  onSilent(id: ContactId): void {
    this.#absence.onFailed(id);
  }

  /** Some time has passed. */
  onTick(): void {
    if (this.#sleepWatch.hasSlept()) this.onAway();
  }

  /** The node was away, and others have gone on without it. */
  onAway(): void {
    this.#announcer.allAgain();
  }

  /** Another node's claim to an id that is registered here was refused. */
  onClaimRefused(id: ContactId): void {
    this.#announcer.repeat(id);
  }

  /** A registration has lost to the contact of another node. */
  onDisplaced(own: EncodedContact, standing: EncodedContact): void {
    this.#overlaps.displaced(own, standing);
  }

  onSessionClosed(session: Session): void {
    this.#relays.onSessionClosed(session);
  }

  /** How much is kept of each kind. */
  sizes() {
    return {
      relays: this.#relays.size,
      relaysFailed: this.#relays.failed,
      relayedEntities: this.#relayed.size,
      republications: this.#announcer.size,
      withdrawals: this.#withdrawals.size,
    };
  }

  close(): void {
    this.#announcer.close();
    this.#withdrawals.close();
    this.#publisher.close();
    this.#relays.close();
  }

  #announce(contact: EncodedContact, call: Registering): void {
    const { contacts, self } = this.#parts;
    const { id } = contact;
    const observed = contacts.register(contact);
    if (observed instanceof Refusal) throw DisgoverError.from(observed);
    const registered = contacts.registrations.own(id);
    if (registered !== undefined) registered.lifetimeSeconds = call.lifetimeSeconds;
    if (self.isDialOnly) this.#relayed.keep(call.given);
    this.#announcer.announce(id, call, this.#withdrawals.forget(id));
  }

  #end(contact: EncodedContact, how: Ending, caller: Caller): boolean {
    const { contacts, self } = this.#parts;
    const { id } = contact;
    const registered = contacts.registrations.own(id);
    const withdrawal = registered && self.withdrawalOf(registered);
    const observed = contacts[how](contact, withdrawal);
    if (observed instanceof Refusal) throw DisgoverError.from(observed);
    if (observed.current !== undefined) return false;
    const isHeld = this.#announcer.isHeld(id);
    this.#announcer.forget(id);
    this.#relayed.forget(id);
    if (isHeld && withdrawal !== undefined) this.#withdrawals.withdraw(withdrawal, caller);
    else caller.onDone();
    return true;
  }

  #onTurnover(what: 'added' | 'removed'): void {
    if (this.#turnover.count(what, this.#parts.routing.size)) this.onAway();
  }

  #makeRelays(now: () => number): Relays {
    const { options, self, contacts, alarms, routing, bridges, client } = this.#parts;
    const { key } = self.contact;
    return new Relays({
      now,
      alarms,
      isNeeded: () => self.isDialOnly && contacts.registrations.size > 0,
      candidates: () => bridges.aheadOf(routing.closest(key, options.k), key),
      ping: (relay) => client.ping(relay, relay.idBytes, {}, (_pong, session) => session),
      tellAll: async (relay) => {
        await this.#publisher.tellRelay(relay);
        for (const id of this.#relayed.ids) if (this.#relayed.isOutdated(id)) this.#announcer.again(id);
      },
      onChanged: () => {
        for (const id of this.#relayed.ids) this.#announcer.again(id);
      },
    });
  }
}
