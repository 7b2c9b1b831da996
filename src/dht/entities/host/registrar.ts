// `register` and `unregister` manage this node's own registrations.
//
// Problem: other nodes look for a contact at its holders, so the holders must learn of each change. But
// requests get lost, holders come and go, calls for one id overlap, and other hosts may register the same id.
//
// Steps:
// 1. The call builds the contact's next version, and stores it locally (`calls/register-call.ts`).
// 2. The id is queued (`announcer.ts`, `announce-queue.ts`). Its holders are chosen (`books/placement.ts`),
//    and the book of each sends its contact or withdrawal (`books/book.ts`).
// 3. The holders respond with any conflicting contacts (`publish/answers.ts`). The call may retry with a
//    newer version. If another running host still wins, `winners.ts` emits `displaced`.
// 4. The call resolves when its placement has ended and another node has stored the contact. It rejects if most holders
//    have refused it, or if none confirms it in time (`writes.ts`).
// 5. A book sends again what its holder has missed. Timers and events republish the
//    contact before its replicas expire (`republish-schedule.ts`, `republish-triggers.ts`).
//
// Invariant: the local registration is the source of truth, and the holders converge on its latest state.
//
// Why it holds: the queue contains ids rather than contacts, and the state is read when an id's turn comes.
// An id has one send in progress at a time, and switching between registered and withdrawn aborts that send.
// Of overlapping calls, the last one wins (`calls/overlaps.ts`). A holder that misses a change anyway learns
// of it when it next asks the host to confirm its replica. One without a replica waits for the next republish.
//
// When it does not hold: a host that has crashed or is cut off cannot update its replicas, so they can remain
// until they expire. `writes.ts` tells a call whether any holder has stored its change. `register`
// does not keep other hosts from registering the id; `features/claim/rules.ts` describes single ownership.

import { isPage } from '#platform';
import type { RegisterOptions, WriteOptions } from '../../../base/call-options.ts';
import { checkContactFields } from '../../../base/contact-fields.ts';
import type { Contact, GivenContact } from '../../../base/contracts/contact.ts';
import { DisgoverError } from '../../../base/errors.ts';
import { type ContactId, contactIdOfBytes } from '../../../base/id/contact-id.ts';
import { mark } from '../../../base/mark.ts';
import { microtask } from '../../../base/microtask.ts';
import type { Patience } from '../../../base/runtime/patience.ts';
import { isRelayedOnly } from '../../../base/wire/addresses.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import { isDigestOf } from '../../../base/wire/digests.ts';
import type { Digest, HostAnswer, Question } from '../../../base/wire/messages.ts';
import { isBridging } from '../../../base/wire/reach.ts';
import type { Session } from '../../../net/session/session.ts';
import { times } from '../../times.ts';
import { type HostCopy, NO_STAMP } from '../contacts/copy.ts';
import { NO_CALLER } from './announce-queue.ts';
import { Announcer } from './announcer.ts';
import type { HolderMap } from './books/holder-map.ts';
import type { AckLevel } from './books/placement.ts';
import { type CallDeps, CallQueue } from './calls/call.ts';
import { Overlaps } from './calls/overlaps.ts';
import { type ClaimSettings, RegisterCall } from './calls/register-call.ts';
import { SignedRegisterCall } from './calls/signed-register-call.ts';
import { undo } from './calls/undo.ts';
import { endRegistration, UnregisterCall } from './calls/unregister-call.ts';
import type { WriteMode } from './calls/write-call.ts';
import { ContactBuilder } from './contact-builder.ts';
import type { RegistrarDeps } from './deps.ts';
import { Lapses } from './lapses.ts';
import { Preflight } from './preflight.ts';
import { Publisher } from './publish/publisher.ts';
import { RelayedEntities } from './relayed-entities.ts';
import { Relays } from './relays.ts';
import { RepublishTriggers } from './republish-triggers.ts';
import { SharedNames, type SharedNamesDeps } from './shared-names.ts';
import { SignedNames } from './signed-names.ts';
import { ExactVersions } from './versions.ts';
import { Winners } from './winners.ts';
import { Writes } from './writes.ts';

/** A closing node stops waiting for its renewals after this long without a response, to leave time for its handoff. */
const RENEWAL_STALL_MS = 750;

export class Registrar {
  readonly versions: ExactVersions;
  readonly winners: Winners;
  readonly lapses: Lapses;
  /** The mode of the application's calls. */
  readonly mode: WriteMode;
  readonly triggers: RepublishTriggers;
  /** The instances of a service on all hosts. A node knows them only once it has joined a cluster. */
  instancesOf: CallDeps['instancesOf'] = () => [];
  readonly #node: RegistrarDeps;
  readonly #deps: CallDeps;
  readonly #publisher: Publisher;
  readonly #startedAt: number;

  constructor(node: SharedNamesDeps) {
    this.#node = node;
    const { options, self, contacts, alarms, routing, reports } = node;
    const { runtime } = options;
    const { registrations } = contacts;
    const relays = this.#createRelays();
    const builder = new ContactBuilder(node, relays);
    const relayed = new RelayedEntities(node, builder, relays);
    const overlaps = new Overlaps();
    // No operator reads the warnings of a web page.
    const sharedNames = isPage ? undefined : new SharedNames(node);
    const lapses = new Lapses({
      ...node,
      builder,
      giveWay: (own, successor) => {
        endRegistration(this.#deps, own, 'always', NO_CALLER);
        reports.emitAndCount('displaced', { own: own.contact, standing: successor.contact });
      },
    });
    const winners: Winners = new Winners({
      ...node,
      isRegistering: (id) => overlaps.has(id),
      onDisplaced: (displacement) => {
        sharedNames?.onOtherHost(winners.winnerOver(displacement.own.id) as HostCopy);
        const report = () => reports.emitAndCount('displaced', displacement);
        const endsClaim = node.claimHooks?.ownerships?.onDisplaced(displacement);
        // A lost claim unregisters in a microtask. That must come first, or it would remove what a listener registers.
        if (endsClaim) microtask(report);
        else report();
      },
      onUnresponsiveWinner: (winner) => this.#notifyHostOf(winner),
      onIncompleteFind: ({ contact }) => {
        // We cannot notify a host on another transport, and only a bridge may be slow. A republish searches again.
        if (isRelayedOnly(contact) || self.canDial(contact)) return;
        mark('an incomplete find has missed a winner behind a bridge');
        announcer.republishThrottled(contact.id);
      },
    });
    const writes = new Writes(node, {
      pendingWithdrawal: (id) => announcer.pendingWithdrawal(id),
      isSending: (id) => announcer.isSending(id),
      undo: (write) => undo(this.#deps, write),
    });
    const publisher = new Publisher(node, {
      relays,
      relayed,
      winners,
      overlaps,
      writes,
      lapses,
      sharedNames,
    });
    const onSent = (id: ContactId, ackLevel: AckLevel) => {
      if (ackLevel !== 'none') lapses.onResponse();
      contacts.sets.renew(id);
      writes.countReceipts(id);
    };
    const announcer: Announcer = new Announcer({
      runtime,
      alarms,
      publisher,
      registrations,
      onSent,
      onHoldersUnreachable: (lasts) => node.reports.holdersUnreachable(lasts),
    });
    const calls = new CallQueue(runtime);
    const signedNames = new SignedNames(node, builder, winners);
    const preflight = new Preflight(node, winners);
    const parts = {
      preflight,
      relays,
      builder,
      relayed,
      announcer,
      overlaps,
      winners,
      lapses,
      calls,
      signedNames,
    };
    const instancesOf = (service: string) => this.instancesOf(service);
    const now = () => runtime.now();
    this.#deps = { self, contacts, reports, alarms, now, writes, instancesOf, ...parts };
    this.mode = options.strict ? 'strict' : 'lenient';
    this.winners = winners;
    this.lapses = lapses;
    this.#publisher = publisher;
    this.#startedAt = runtime.now();
    this.versions = new ExactVersions(this.#deps, node);
    this.triggers = new RepublishTriggers({
      runtime,
      alarms,
      elapsed: node.elapsed,
      // `serve` creates the handoff later.
      get ownShares() {
        return node.handoff?.shareSender;
      },
      routing,
      announcer,
      relayed,
      registrations: contacts.registrations,
    });
  }

  /** Resolves to the current contact of the id. @throws as `Disgover.register`. */
  register(
    contact: unknown,
    options: RegisterOptions,
    mode: WriteMode,
    claimSettings?: ClaimSettings,
  ): Promise<Contact> {
    // A claim handles the refusal of a signed name itself.
    const mayMeetOtherKey = this.#node.admission !== undefined && claimSettings === undefined;
    const Call = mayMeetOtherKey ? SignedRegisterCall : RegisterCall;
    return this.#deps.calls.start(new Call(this.#deps, contact, options, mode, claimSettings));
  }

  /** Validates and encodes the argument of `claim`. @throws as `ContactBuilder.read` and `checkContactFields`. */
  read(contact: unknown): EncodedContact {
    const input = this.#deps.builder.read(contact);
    checkContactFields(contact as GivenContact);
    return input;
  }

  /** Resolves to false if a newer version than `contact` is known. @throws as `Disgover.unregister`. */
  unregister(contact: unknown, options: WriteOptions, mode: WriteMode): Promise<boolean> {
    return this.#deps.calls.start(new UnregisterCall(this.#deps, contact, options, mode));
  }

  /**
   * Ends all registrations, and makes later calls reject with `ERR_CLOSED`.
   * @param farewell What the holders get: withdrawals, a last announce for a host that will be back, or nothing.
   * @param patience Limits the wait for the holders.
   * @returns `undefined` if there is nothing to send, and otherwise a promise that never rejects.
   */
  endAll(farewell: 'withdraw' | 'renew' | 'none', patience: Patience): Promise<void> | undefined {
    const { calls, writes } = this.#deps;
    calls.close(new DisgoverError('CLOSED', 'the node is closed'));
    const reported = writes.close(farewell === 'withdraw');
    const end = () => this.#releaseAll(farewell === 'withdraw', reported, patience);
    const renewed = farewell === 'renew' ? this.#renewAll(patience) : undefined;
    return renewed === undefined ? end() : renewed.then(end);
  }

  /** Holders return a contact for 30 s after its announce without asking its host, which covers a restart. */
  #renewAll(patience: Patience): Promise<void> | undefined {
    const { contacts } = this.#node;
    if (!this.#publisher.hasNodes() || contacts.registrations.size === 0) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    let left = contacts.registrations.size;
    const onDone = () => {
      patience.onProgress();
      if (--left === 0) resolve();
    };
    for (const id of contacts.registrations.ids())
      this.#deps.announcer.announce(id, { onDone, onAbort: onDone });
    return patience.waitFor(promise, RENEWAL_STALL_MS);
  }

  #releaseAll(
    notifiesHolders: boolean,
    reported: ReadonlySet<ContactId>,
    patience: Patience,
  ): Promise<void> | undefined {
    const { contacts, options, routing } = this.#node;
    const { announcer, builder, writes } = this.#deps;
    const outlastsHost = (contact: EncodedContact) => !notifiesHolders || contacts.sets.isPart(contact);
    const holderCount = Math.min(options.replicas, routing.size);
    const delivered = this.#publisher.books.drain(outlastsHost, holderCount, patience)?.then((lacking) => {
      for (const { id } of lacking) if (!reported.has(id)) writes.reportAtClose(id, 'most holders lack it');
    });
    const released = contacts.releaseAll();
    if (notifiesHolders) this.#publisher.isWithdrawingAll = true;
    else released.clear();
    const allSent = announcer.withdrawAll(
      released,
      (registration) => builder.withdrawalOf(registration),
      () => patience.onProgress(),
    );
    return allSent === undefined ? delivered : patience.waitFor(allSent).then(() => delivered);
  }

  /** The relays through which others reach this node, if it is client-only. */
  get relays(): readonly EncodedContact[] {
    return this.#deps.relays.connected;
  }

  /** The contact as `register` would announce it. */
  withAddress(input: EncodedContact): EncodedContact {
    const version = this.#deps.builder.nextOf(undefined, input);
    input.forgetParsed();
    return version;
  }

  /** A client-only node needs relays before it has an address. */
  awaitAddress(): Promise<unknown> | undefined {
    return this.#node.self.isClientOnly ? this.#deps.relays.ensureRelays() : undefined;
  }

  /** Replaces a relay that is about to close. */
  replaceClosingRelay(closingRelay: EncodedContact): Promise<unknown> | undefined {
    return this.#deps.relays.replaceClosing(closingRelay);
  }

  /** See `Publisher.announceTo`. */
  announceTo(holder: EncodedContact, contacts: Iterable<EncodedContact>): Promise<ContactId[] | undefined> {
    return this.#publisher.announceTo(holder, contacts);
  }

  get holderMap(): HolderMap {
    return this.#publisher.map;
  }

  /** A node has entered the routing table. */
  onNodeAdded(contact: EncodedContact): void {
    this.#publisher.books.onBack(contact);
    this.#deps.announcer.onNodeAdded();
    this.triggers.onNodeAdded(contact);
    this.#deps.relays.onNode(contact);
  }

  /**
   * Responds to a request to confirm our registration of the id. If another host's contact may have beaten ours,
   * also checks that in the background.
   */
  answerAbout(id: ContactId, { isOutranked }: Question): HostAnswer {
    const { contacts, self, claimHooks } = this.#node;
    // Like a process that is starting, this host cannot tell yet.
    if (this.lapses.settle(id))
      return { confirmation: { stamp: NO_STAMP, host: self.contact.id, isStarting: true } };
    const contact = claimHooks?.ownerships?.unlistedContactOf(id) ?? contacts.registrations.get(id);
    const winner = this.winners.winnerOver(id);
    if (isOutranked) {
      // The asker knows a contact that beats ours. If we know of none, we republish ours, because the holders will
      // then respond with that contact.
      if (contact !== undefined && winner === undefined) this.triggers.onChallenged(id);
      contacts.registrations.onOutranked(id);
      this.winners.onSupersededNotice(id);
    } else {
      this.winners.recheckStaleWinner(id);
    }
    const isStarting = contact === undefined && this.#mayRegisterSoon(id);
    const confirmation = {
      stamp: contact?.stamp ?? NO_STAMP,
      host: self.contact.id,
      isStarting,
      better: winner,
    };
    return contact === undefined ? { confirmation } : { contact, confirmation };
  }

  /** Whether this node hosts the contact with the digest's id and hash, and the contact has not lost a conflict. */
  confirmsDigest(digest: Digest): boolean {
    const { registrations } = this.#deps.contacts;
    const ownContact = registrations.get(contactIdOfBytes(digest.id));
    if (ownContact === undefined || this.lapses.has(ownContact.id)) return false;
    const winner = registrations.rival(ownContact.id);
    // If the arbiter merged our contact with others, ours is still valid.
    const hasLost = winner !== undefined && !winner.isMerge;
    return !hasLost && isDigestOf(digest, ownContact);
  }

  /**
   * Whether the application may be about to register the id. Around a restart, that is true of any id that it
   * has not explicitly unregistered: just after the start, and while the node closes without withdrawing.
   */
  #mayRegisterSoon(id: ContactId): boolean {
    const { contacts, options } = this.#node;
    const hasJustStarted = options.runtime.now() - this.#startedAt < times.restartGraceMs;
    const isClosing = this.#deps.calls.closeError !== undefined;
    return (
      (hasJustStarted || isClosing) &&
      !this.#publisher.isWithdrawingAll &&
      !contacts.registrations.hasEnded(id)
    );
  }

  onSessionClosed(session: Session): void {
    this.#deps.relays.onSessionClosed(session);
  }

  /** The sizes of the collections, for snapshots. */
  sizes() {
    const { relays, relayed, announcer } = this.#deps;
    return {
      relays: relays.size,
      relaysFailed: relays.failedCount,
      relayedEntities: relayed.size,
      redeliveries: this.#publisher.books.size,
      ...announcer.sizes(),
    };
  }

  close(): void {
    this.#deps.announcer.close();
    this.#deps.relays.close();
  }

  /** Tells the unresponsive host of a conflicting contact about our registration, in case that host comes back. */
  #notifyHostOf(otherCopy: HostCopy): void {
    // A host that accepts no connections cannot be sent our contact directly.
    if (isRelayedOnly(otherCopy.contact)) this.#node.notices.notifyLoser(otherCopy);
    else this.#publisher.announceToHostOf(otherCopy.contact);
  }

  /**
   * Pings with a FIND-NODE, because its response says whether the relay is closing.
   *
   * While we know few nodes, the request also asks for the nodes near us. Nobody dials a client-only node, so we
   * would otherwise not notice that the group has grown or merged with another, and that our ids have new holders.
   */
  #pingRelay(relay: EncodedContact): Promise<Session> {
    const { options, self, routing, client } = this.#node;
    const knowsFewNodes = routing.size < options.k;
    const query = knowsFewNodes
      ? { target: { key: self.contact.key } }
      : { target: { id: relay.idBytes }, exactWillDo: true };
    return client.findNode(relay, query, {}, (response, session) => {
      if (response.unsure === 'closing') throw new DisgoverError('CLOSED', 'the relay is closing');
      for (const node of routing.newNeighbours(response.contacts)) routing.verify(node);
      return session;
    });
  }

  #createRelays(): Relays {
    const { options, self, contacts, alarms, routing, bridges, selfLookup } = this.#node;
    const { key } = self.contact;
    return new Relays({
      now: () => options.runtime.now(),
      alarms,
      isNeeded: () => self.isClientOnly && contacts.registrations.size > 0,
      meetNeighbours: () => selfLookup.runNow(),
      candidates: () => bridges.bridgesFirst(routing.closest(key, options.k), key),
      isBridge: (node) => isBridging(self.transportNames, node),
      ping: (relay) => this.#pingRelay(relay),
      announceAll: async (relay) => {
        await this.#publisher.announceAllTo(relay);
        this.triggers.onRelayReconnected();
      },
      onChanged: () => this.triggers.onRelaysChanged(),
    });
  }
}
