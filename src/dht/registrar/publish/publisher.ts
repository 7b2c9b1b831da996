// Sends announces and withdrawals: one id by a lookup, many ids by a sweep. They go to the holders, to the
// relays of a client-only node, and to the hosts of contacts that ours supersede.

import {
  type DisgoverError,
  type FaultCode,
  isConnectionRefused,
  isContactRefused,
} from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import type { Abortable } from '../../../base/runtime/abort.js';
import { TickBudget } from '../../../base/runtime/tick-budget.js';
import { addressesOf } from '../../../base/wire/addresses.js';
import { EncodedContact } from '../../../base/wire/contact-codec.js';
import { framesOf } from '../../../base/wire/frames.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import { wasNotDialled } from '../../../net/session/dial-policy.js';
import { lifetimeMsOf } from '../../contacts/copy.js';
import type { Relays } from '../../relay/relays.js';
import { times } from '../../times.js';
import type { RegistrarDeps } from '../deps.js';
import type { RelayedEntities } from '../relayed-entities.js';
import { LastSweep } from '../sweep/last-sweep.js';
import { Sweep, type SweepDeps, type SweepTask } from '../sweep/sweep.js';
import type { Winners } from '../winners.js';
import { type AckLevel, type OnSwept, receiptOf } from './acks.js';
import { type AnnounceDeps, announce, announceQuery, withdraw } from './announce.js';
import { Answers } from './answers.js';
import { type Receiver, Redelivery } from './redelivery.js';

/** With this many ids per region of k nodes, a sweep needs fewer requests than single announces. */
const MIN_IDS_PER_REGION = 2;
/** A sweep does not wait for slow nodes if it includes a contact whose lifetime is this short. */
const SHORT_LIFETIME_MS = 120_000;

export class Publisher {
  /** Set when the node closes, and all its registrations end. */
  isWithdrawingAll = false;
  readonly #deps: RegistrarDeps;
  readonly #relays: Relays;
  readonly #relayed: RelayedEntities;
  readonly #reportedRefusals = new WeakMap<EncodedContact, Set<FaultCode>>();
  readonly #winners: Winners;
  readonly #redelivery: Redelivery;
  readonly #sendDeps: SweepDeps & AnnounceDeps;
  /**
   * Lets sweeps finish only one region of the key space per turn of the event loop, since finishing a region
   * may resume a thousand waiting calls.
   */
  readonly #regionBudget: TickBudget;
  readonly #lastSweep: LastSweep;

  constructor(deps: RegistrarDeps, relays: Relays, relayed: RelayedEntities, winners: Winners) {
    const { contacts, alarms } = deps;
    const { runtime } = deps.options;
    this.#deps = deps;
    this.#relays = relays;
    this.#relayed = relayed;
    this.#regionBudget = new TickBudget(runtime, 1);
    this.#winners = winners;
    const now = () => runtime.now();
    this.#redelivery = new Redelivery({
      now,
      alarms,
      send: (receiver, announced) => this.#redeliver(receiver, announced),
      registrationOf: (id) => contacts.registrations.get(id),
    });
    this.#sendDeps = this.#createSendDeps(now);
    this.#lastSweep = new LastSweep(this.#sendDeps);
  }

  #createSendDeps(now: () => number): SweepDeps & AnnounceDeps {
    const deps = this.#deps;
    const { contacts, lookupRunner, alarms, arbitration, reports } = deps;
    const { runtime } = deps.options;
    return {
      runtime,
      alarms,
      contacts,
      lookupRunner,
      findNode: (contact, query, signal) => deps.findNode(contact, query, { signal }),
      arbitration,
      now,
      redelivery: this.#redelivery,
      holderCount: () => Math.min(deps.options.replicas, deps.routing.size),
      count: (metric) => reports.count(metric),
      onBadAnswer: (holder, refusal) => reports.refused(holder.id, refusal),
      onNotHeld: (ourContact, holder, code) => this.#reportRefusal(ourContact, holder, code),
      admission: deps.admission,
      onReceipt: (sentContacts, holder, receipt) =>
        deps.claims?.ownerships.onReceipt(sentContacts, holder.id, receipt),
      onRejected: (ourContact, code) => this.#onRejected(ourContact, code),
    };
  }

  hasNodes(): boolean {
    return this.#deps.routing.size > 0;
  }

  /** Whether `count` ids should be sent together in a sweep (see `sweep.ts`) rather than one by one. */
  isWorthSweeping(count: number): boolean {
    const { options, self, routing, contacts } = this.#deps;
    if (count <= limits.announcesAtOnce) return false;
    // A client-only host may need new relays for each announce, so it announces ids one by one. It can sweep once
    // it has no registrations left, because only withdrawals remain.
    if (self.isClientOnly && contacts.registrations.size > 0) return false;
    if (this.#hasHoldersPerTransport()) return false;
    return count * options.replicas >= MIN_IDS_PER_REGION * routing.networkSize;
  }

  /** If some nodes lack one of our transports, each transport has its own holders. A sweep cannot handle that. */
  #hasHoldersPerTransport(): boolean {
    const { self, routing } = this.#deps;
    return [...self.transportNames].some((name) => routing.hasNodeOutside(new Set([name])));
  }

  /**
   * Announces our registration of the id to its holders and our relays. @throws as `announce.ts` does.
   */
  async announce(id: ContactId, signal: Abortable): Promise<AckLevel> {
    const { contacts, self, options } = this.#deps;
    if (self.isClientOnly) await this.#renewRelayed(id, signal);
    const ourContact = contacts.registrations.get(id);
    if (ourContact === undefined || signal.aborted) return 'none';
    const sentAt = options.runtime.now();
    const relaySends = this.#sendToRelays(announceQuery([ourContact]), signal);
    const start = this.#holdersFoundByClaim(id);
    const [ackLevel] = await Promise.all([
      announce(ourContact, this.#sendDeps, { signal, start }),
      relaySends,
    ]);
    if (self.isClientOnly) this.#relayed.onAnnounced(ourContact);
    const hasUndiallableNodes = await this.#findConflictsViaBridges([id]);
    // If our contact is the only one, finds on this node can return it for a while without a lookup.
    if (!hasUndiallableNodes && ackLevel === 'enough' && this.#isOnlyKnownContact(ourContact))
      contacts.onAnnounceAcked(id, sentAt);
    return ackLevel;
  }

  /** The holders that our claim of the id has already found, so that an announce can start from them. */
  #holdersFoundByClaim(id: ContactId): readonly EncodedContact[] | undefined {
    const { self, claims } = this.#deps;
    // One list of holders is not enough for several transports, because each transport has its own.
    if (self.transportNames.size !== 1) return undefined;
    return claims?.ownerships.holdersOf(id);
  }

  /** Whether our contact is still registered, and no other host's contact may beat it or be merged with it. */
  #isOnlyKnownContact(ourContact: EncodedContact): boolean {
    const { contacts, arbitration } = this.#deps;
    if (this.#winners.needsConfirmation(ourContact.id)) return false;
    if (contacts.registrations.get(ourContact.id) !== ourContact) return false;
    // Other hosts may have added elements to a set.
    return !arbitration.isLeasedSet(ourContact);
  }

  /** Sends the withdrawal to its holders and our relays. @throws as the function `withdraw`. */
  async withdraw(contact: EncodedContact, signal: Abortable): Promise<AckLevel> {
    const relaySends = this.#sendToRelays({ target: { id: contact.idBytes }, withdrawn: [contact] }, signal);
    const [ackLevel] = await Promise.all([withdraw(contact, this.#deps, { signal }), relaySends]);
    return ackLevel;
  }

  /** Announces the ids in one sweep. @throws the signal's reason. */
  async announceMany(ids: readonly ContactId[], onSwept: OnSwept, signal: Abortable): Promise<void> {
    const { contacts } = this.#deps;
    const answers = new Answers(this.#sendDeps);
    // Contacts that a holder refused. A refusal omits the conflicting contact, so each is announced again on
    // its own, which looks up the conflict. At most one entry per id of a region.
    const refusedContacts: EncodedContact[] = [];
    const task: SweepTask = {
      queryField: 'announced',
      isUrgent: ids.some((id) => contacts.registrations.lifetimeMs(id) <= SHORT_LIFETIME_MS),
      ids,
      contactOf: (id) => contacts.registrations.get(id),
      onAnswer: (response, holder, sentContacts) => answers.handleBatch(response, holder, sentContacts),
      onRefused: (ourContact) => refusedContacts.push(ourContact),
      onMissed: (holder, missedContacts) => {
        for (const { id } of missedContacts) this.#redelivery.toHolder(holder, id);
      },
      onSwept: async (sweptIds, ackLevel) => {
        await Promise.all([this.#announceEach(refusedContacts.splice(0), signal), this.#redelivery.flush()]);
        await Promise.all([this.#findConflictsViaBridges(sweptIds), this.#regionBudget.next()]);
        onSwept(sweptIds, ackLevel);
      },
    };
    await new Sweep(task, this.#sendDeps, signal).run();
  }

  /** Withdraws the ids from their holders and our relays, in one sweep. @throws the signal's reason. */
  withdrawMany(
    contactOf: SweepTask['contactOf'],
    ids: readonly ContactId[],
    onSwept: OnSwept,
    signal: Abortable,
  ): Promise<void> {
    const task: SweepTask = {
      queryField: 'withdrawn',
      isUrgent: true,
      ids,
      contactOf,
      onSwept: async (sweptIds, ackLevel) => {
        const relaySends = this.#withdrawFromRelays(sweptIds, contactOf, signal);
        await Promise.all([...relaySends, this.#regionBudget.next()]);
        onSwept(sweptIds, ackLevel);
      },
    };
    if (this.#canWithdrawAllAtOnce())
      return this.#lastSweep.run(task, this.#deps.routing.networkSize, signal);
    return new Sweep(task, this.#sendDeps, signal).run();
  }

  /** Whether this node is closing, and can withdraw all its contacts from a holder with one request. */
  #canWithdrawAllAtOnce(): boolean {
    const mustSignEachWithdrawal = this.#deps.admission !== undefined;
    const needsRelays = this.#deps.self.isClientOnly;
    return this.isWithdrawingAll && !mustSignEachWithdrawal && !needsRelays;
  }

  /** Sends the withdrawals to all our relays, and returns one promise for each frame. */
  #withdrawFromRelays(
    ids: readonly ContactId[],
    withdrawalOf: SweepTask['contactOf'],
    signal: Abortable,
  ): Promise<void>[] {
    if (this.#relays.size === 0) return [];
    const { key } = this.#deps.self.contact;
    const withdrawals = ids.flatMap((id) => withdrawalOf(id) ?? []);
    return Array.from(framesOf(withdrawals), (frame) =>
      this.#sendToRelays({ target: { key }, withdrawn: frame }, signal),
    );
  }

  /** Sends all registrations to one relay. Never rejects. */
  async announceAllTo(relay: EncodedContact): Promise<void> {
    const { key } = this.#deps.self.contact;
    for (const announced of this.#relayed.batches())
      await this.#sendToRelay(relay, { target: { key }, announced });
  }

  /** Announces our registration to the host of another contact of its id, until that host answers. */
  announceToHostOf(otherContact: EncodedContact): void {
    if (this.#deps.self.isAt(addressesOf(otherContact))) return;
    this.#redelivery.toHost(otherContact);
    void this.#redelivery.flush();
  }

  get redeliveries(): number {
    return this.#redelivery.size;
  }

  close(): void {
    this.#redelivery.close();
  }

  /**
   * Looks for conflicting contacts on nodes that share no transport with us, through a bridge: a node that has
   * both transports. Resolves to false if there are no nodes beyond our transports.
   */
  async #findConflictsViaBridges(ids: readonly ContactId[]): Promise<boolean> {
    if (!(await this.#deps.outOfReach.hasNodes())) return false;
    await Promise.all(ids.map((id) => this.#findConflict(id)));
    return true;
  }

  /** Runs a find for other hosts' contacts of an id that we have registered. */
  #findConflict(id: ContactId): Promise<unknown> | undefined {
    const { contacts, arbitration } = this.#deps;
    const ourContact = contacts.registrations.get(id);
    if (ourContact === undefined) return undefined;
    // If we already know a contact that beats ours, we need it to build a higher version. A find would make us
    // forget that contact if it was withdrawn.
    if (this.#winners.winnerOver(id)) return undefined;
    // The elements of a set must be confirmed by their hosts. For other contacts, the holders' word is enough.
    if (arbitration.isLeasedSet(ourContact)) return this.#winners.confirmWinner(id);
    return this.#winners.readFromHolders(id);
  }

  /** Passes the holders' rejection on to our claim of the id, unless the id was registered again meanwhile. */
  #onRejected(rejectedVersion: EncodedContact, code: FaultCode): void {
    const { contacts, claims } = this.#deps;
    const currentVersion = contacts.registrations.get(rejectedVersion.id);
    const isSameVersion = currentVersion === rejectedVersion;
    const isSameClaim = currentVersion?.stamp === rejectedVersion.stamp;
    // `STALE_SEQ` rejects one version. Other codes, such as that of a takeover, also reject later updates.
    const stillApplies = code === 'STALE_SEQ' ? isSameVersion : isSameClaim;
    if (stillApplies) claims?.ownerships.onRejected(rejectedVersion.id, code);
  }

  /** Emits `registrationRefused`, at most once per registration and code. */
  #reportRefusal(ourContact: EncodedContact, holder: EncodedContact, code: FaultCode): void {
    const { contacts, claims, reports } = this.#deps;
    const reportedCodes = this.#reportedRefusals.get(ourContact) ?? new Set();
    // Another key pair owns the id. Remember that even if no event is emitted.
    if (code === 'ID_KEY_MISMATCH') contacts.markOwnedByOtherKey(ourContact);
    if (reportedCodes.has(code) || !this.#isRefusalRelevant(ourContact, code)) return;
    this.#reportedRefusals.set(ourContact, reportedCodes.add(code));
    claims?.ownerships.onRefused(ourContact.id, code);
    reports.registrationRefused({ id: ourContact.id, holder: holder.id, code });
  }

  #isRefusalRelevant(ourContact: EncodedContact, code: FaultCode): boolean {
    const isTemporary = code === 'RATE_LIMITED';
    if (isTemporary) return false;
    const isStillRegistered = this.#deps.contacts.registrations.get(ourContact.id) === ourContact;
    return isStillRegistered && this.#winners.winnerOver(ourContact.id) === undefined;
  }

  /** Builds a new version of a client-only node's contact if needed, for example after its relays have changed. */
  async #renewRelayed(id: ContactId, signal: Abortable): Promise<void> {
    const { contacts, reports, alarms } = this.#deps;
    await this.#relays.ensureRelays();
    const ourContact = contacts.registrations.get(id);
    if (ourContact === undefined || signal.aborted || !this.#relayed.isOutdated(id)) return;
    // Announce the old version first, so that the responses reveal whether another host has taken the id.
    const ackLevel = await announce(ourContact, this.#sendDeps, { signal, isResend: true });
    if (this.#shouldAwaitMissingHolders(id, ackLevel))
      await alarms.sleep(Math.min(1.5 * times.redeliveryMs, lifetimeMsOf(ourContact) / 8));
    await this.#findConflictsViaBridges([id]);
    if (signal.aborted || !this.#relayed.isOutdated(id)) return;
    try {
      this.#relayed.renew(id);
    } catch (error) {
      reports.fault(error); // the old version is announced instead
    }
  }

  /**
   * Whether a new version must wait until a retry has reached the holders that missed our announce, as after
   * a partition. They may know that another host has taken the id.
   */
  #shouldAwaitMissingHolders(id: ContactId, ackLevel: AckLevel): boolean {
    if (ackLevel === 'enough') return false;
    // The owner of a claim cannot wait, because it looks dead until it announces its new relays. Nor does it need
    // to: if the claim was taken over, holders refuse every version of it.
    return !this.#deps.claims?.ownerships.has(id);
  }

  async #sendToRelays(query: NodesQuery, signal: Abortable): Promise<void> {
    await Promise.all(this.#relays.contacts.map((relay) => this.#sendToRelay(relay, query, signal)));
  }

  /** Never rejects. */
  #sendToRelay(relay: EncodedContact, query: NodesQuery, signal?: Abortable): Promise<unknown> {
    return this.#deps.client.findNode(relay, query, { signal }).catch(() => {});
  }

  /** Announces a few at a time. Failures are ignored, since the next republish retries them. */
  async #announceEach(contacts: readonly EncodedContact[], signal: Abortable): Promise<void> {
    const remainingContacts = contacts.values();
    const worker = async () => {
      for (const ourContact of remainingContacts)
        await announce(ourContact, this.#sendDeps, { signal }).catch(() => {});
    };
    await Promise.all(Array.from({ length: Math.min(contacts.length, limits.announcesAtOnce) }, worker));
  }

  /**
   * Announces the contacts to one node. Resolves to false if that should be retried: the node is unresponsive,
   * or has not verified our address.
   */
  async #redeliver(receiver: Receiver, announced: readonly EncodedContact[]): Promise<boolean> {
    const answers = new Answers(this.#sendDeps);
    const query = { ...announceQuery(announced), exactWillDo: true };
    const firstContact = announced[0] as EncodedContact;
    try {
      // A holder is given by its contact, and another host by its addresses.
      if (receiver instanceof EncodedContact) {
        const response = await this.#deps.findNode(receiver, query, {});
        if (announced.length === 1) answers.handleSingle(response, receiver, firstContact);
        else answers.handleBatch(response, receiver, announced);
        void this.#redelivery.flush();
        return receiptOf(response) !== 'deferred';
      }
      // The receiver is a host whose contact ours supersedes. Ignore the `conflicts` in its response: they
      // include its own contact, which would make us queue yet another announce to it.
      return await this.#deps.client.findNode(receiver, query, {}, (response, { peer }) => {
        answers.recordReturnedContact(firstContact, response, peer as EncodedContact);
        return receiptOf(response) !== 'deferred';
      });
    } catch (error) {
      // A retry is pointless if the node has refused the contact, has exited, or is one that we cannot dial.
      return isContactRefused(error) || isConnectionRefused(error) || wasNotDialled(error as DisgoverError);
    }
  }
}
