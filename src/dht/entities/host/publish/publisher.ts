// Publishes our contacts and their withdrawals: what must happen before and after they are placed at their holders
// (`books/placement.ts`). One id and a million take the same steps.

import type { FaultCode } from '../../../../base/errors.ts';
import type { ContactId } from '../../../../base/id/contact-id.ts';
import { limits } from '../../../../base/limits.ts';
import { mark } from '../../../../base/mark.ts';
import type { Abortable } from '../../../../base/runtime/abort.ts';
import { TickBudget } from '../../../../base/runtime/tick-budget.ts';
import { awaitedSlices } from '../../../../base/runtime/time-slicer.ts';
import { addressesOf } from '../../../../base/wire/addresses.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import { times } from '../../../times.ts';
import { lifetimeMsOf } from '../../contacts/copy.ts';
import type { Contacts } from '../books/book.ts';
import { Books } from '../books/books.ts';
import { HolderMap } from '../books/holder-map.ts';
import { type AckLevel, aimAtFirst, type Job, type Levels, Placement } from '../books/placement.ts';
import { type Change, isReached, type Receipt } from '../books/receipt.ts';
import type { Overlaps } from '../calls/overlaps.ts';
import type { RegistrarDeps } from '../deps.ts';
import type { Lapses } from '../lapses.ts';
import type { RelayedEntities } from '../relayed-entities.ts';
import type { Relays } from '../relays.ts';
import type { SharedNames } from '../shared-names.ts';
import type { Winners } from '../winners.ts';
import type { Writes } from '../writes.ts';
import { inBatches } from './batches.ts';
import { Requests, type RequestsDeps, type RequestsOptions } from './requests.ts';

/** Reports an id that is finished. */
export type OnSent = (id: ContactId, ackLevel: AckLevel) => void;

/**
 * A closing node finds its holders from a sample of its ids: this many per node in the network. The number is
 * generous, because a missed holder keeps our replicas, and finds may still get them.
 */
const SAMPLED_IDS_PER_NODE = 64;

interface RegistrarParts {
  readonly relays: Relays;
  readonly relayed: RelayedEntities;
  readonly winners: Winners;
  readonly overlaps: Overlaps;
  readonly writes: Writes;
  readonly lapses: Lapses;
  readonly sharedNames: SharedNames | undefined;
}

interface PlaceOptions extends RequestsOptions {
  readonly signal: Abortable;
  readonly isBulk?: boolean;
  readonly requests?: Requests;
}

export class Publisher {
  /** Set when the node closes, and all its registrations end. */
  isWithdrawingAll = false;
  readonly books: Books;
  readonly map: HolderMap;
  readonly #deps: RegistrarDeps;
  readonly #relays: Relays;
  readonly #relayed: RelayedEntities;
  readonly #reportedRefusals = new WeakMap<EncodedContact, Set<FaultCode>>();
  readonly #winners: Winners;
  readonly #overlaps: Overlaps;
  readonly #lapses: Lapses;
  readonly #requestsDeps: RequestsDeps;
  /** Reports one batch of sent ids per turn of the event loop, since each may resume a thousand waiting calls. */
  readonly #batchBudget: TickBudget;

  constructor(
    deps: RegistrarDeps,
    { relays, relayed, winners, overlaps, writes, lapses, sharedNames }: RegistrarParts,
  ) {
    const { alarms, contacts, arbitration, admission, reports, options } = deps;
    const now = () => options.runtime.now();
    this.#deps = deps;
    this.#relays = relays;
    this.#relayed = relayed;
    this.#batchBudget = new TickBudget(options.runtime, 1);
    this.#winners = winners;
    this.#overlaps = overlaps;
    this.#lapses = lapses;
    this.map = new HolderMap(deps);
    this.books = new Books({
      now,
      alarms,
      waitMs: () => deps.lookupRunner.patienceMs,
      registrationOf: (id) => this.#contactToSend(id),
      toHolder: (holder) => (change, frame, signal) => this.#resend(holder, change, frame, signal),
      toRelay: (relay) => (change, frame) => {
        const aim = frame.length === 1 ? aimAtFirst(frame) : { target: { key: deps.self.contact.key } };
        return deps.client.findNode(relay, { ...aim, [change]: frame });
      },
      toLoser: (addresses) => (_change, frame) => new Requests(this.#requestsDeps).toLoser(addresses, frame),
    });
    this.#requestsDeps = {
      node: deps,
      contacts,
      arbitration,
      admission,
      writes,
      now,
      books: this.books,
      inSlice: awaitedSlices(options.runtime),
      holderCount: () => Math.min(options.replicas, deps.routing.size),
      onBadAnswer: (holder, refusal) => reports.refused(holder.id, refusal),
      onNotHeld: (ourContact, holder, code) => this.#reportRefusal(ourContact, holder, code),
      onVerdict: (ourContact, holder, verdict) => writes.onAnnounceAnswered(ourContact, holder, verdict),
      onUndecided: (ourContact, failure) => writes.onUndecided(ourContact, failure),
      onBeaten: (otherContact) => overlaps.onBeaten(otherContact),
      onOtherHost: (copy) => sharedNames?.onOtherHost(copy),
      onRejected: (ourContact, code) => this.#onRejected(ourContact, code),
    };
  }

  #contactToSend(id: ContactId): EncodedContact | undefined {
    return this.#lapses.has(id) ? undefined : this.#deps.contacts.registrations.get(id);
  }

  hasNodes(): boolean {
    return this.#deps.routing.size > 0;
  }

  /** Whether `count` ids should be sent together rather than one by one. */
  isWorthBatching(count: number): boolean {
    const { self, contacts, admission } = this.#deps;
    // A client-only node needs a new version for each announce of a signed contact, so it announces those one by one.
    // Once it has no registrations, only withdrawals are left to send, and those can go in bulk.
    if (self.isClientOnly && admission !== undefined && contacts.registrations.size > 0) return false;
    return count > limits.announcesAtOnce;
  }

  /** Whether the id may share its requests with even a few others. A new claim does not need the details of a single response. */
  isShareable(id: ContactId): boolean {
    const { self, contacts, admission, claimHooks } = this.#deps;
    if (!claimHooks?.ownerships?.isUnannounced(id)) return false;
    // A holder refuses a signed version that it has already seen, so that could not be sent a second time.
    return !self.isClientOnly && contacts.livingRival(id) === undefined && !admission?.appliesTo(id);
  }

  /** Sends our contacts for the ids to their holders and our relays, and looks for conflicting ones. @throws the signal's reason. */
  async announce(ids: readonly ContactId[], onSent: OnSent, signal: Abortable): Promise<void> {
    const { self } = this.#deps;
    const isBulk = ids.length > 1 && !ids.every((id) => this.isShareable(id));
    if (self.isClientOnly) await this.#relays.ensureRelays();
    await this.#inBatches(ids, signal, (batch) => this.#announceBatch(batch, onSent, { signal, isBulk }));
  }

  #inBatches(
    ids: readonly ContactId[],
    signal: Abortable,
    send: (batch: readonly ContactId[]) => Promise<Levels>,
  ): Promise<void> {
    const { options, routing } = this.#deps;
    return inBatches(
      ids,
      { runtime: options.runtime, networkSize: routing.networkSize, signal },
      async (batch) => {
        const levels = await send(batch);
        return levels.size === 0 || [...levels.values()].some((level) => level !== 'none');
      },
    );
  }

  async #announceBatch(ids: readonly ContactId[], onSent: OnSent, options: PlaceOptions): Promise<Levels> {
    const { self, contacts } = this.#deps;
    const preparing = ids.flatMap((id) => this.#prepare(id, options.signal) ?? []);
    if (preparing.length > 0) await Promise.all(preparing);
    const sent = ids.flatMap((id) => this.#contactToSend(id) ?? []);
    const sentAt = this.#deps.options.runtime.now();
    const levels = await this.#place('announced', sent, options);
    if (self.isClientOnly) for (const ourContact of levels.keys()) this.#relayed.onAnnounced(ourContact);
    await this.#placeAgain(ids, options);
    const hasUndiallableNodes = await this.#findConflictsViaBridges(ids);
    if (options.isBulk) await this.#batchBudget.next();
    for (const [ourContact, level] of levels) {
      const ackLevel = this.#requestsDeps.writes.lacksHolder(ourContact.id) ? 'none' : level;
      // If our contact is the only one, finds on this node can return it for a while without a lookup.
      const isSure = !options.isBulk && !hasUndiallableNodes && ackLevel === 'enough';
      if (isSure && this.#isOnlyKnownContact(ourContact)) contacts.onAnnounceAcked(ourContact.id, sentAt);
      onSent(ourContact.id, ackLevel);
    }
    return levels;
  }

  /** A lapsed contact needs a find first, and that of a client-only node may need other addresses or a new version. */
  #prepare(id: ContactId, signal: Abortable): Promise<void> | undefined {
    const settling = this.#lapses.settle(id);
    if (!this.#deps.self.isClientOnly) return settling;
    return settling === undefined
      ? this.#renewRelayed(id, signal)
      : settling.then(() => this.#renewRelayed(id, signal));
  }

  #renewRelayed(id: ContactId, signal: Abortable): Promise<void> | undefined {
    const ourContact = this.#contactToSend(id);
    if (ourContact === undefined || signal.aborted || !this.#relayed.isOutdated(id)) return undefined;
    if (!this.#deps.admission?.appliesTo(id)) return void this.#relayed.updateAddresses(ourContact);
    return this.#learnOfSuccessor(ourContact, signal).then(() => {
      if (this.#relayed.isOutdated(id) && !signal.aborted) this.#raiseVersion(id);
    });
  }

  /**
   * A contact needs a second placement if it has lost to its own copy with the addresses of former relays, or if it was sent in
   * bulk to nodes that stand in for crashed holders. Those store it only if the request targets an id.
   */
  async #placeAgain(ids: readonly ContactId[], { signal, isBulk }: PlaceOptions): Promise<void> {
    const beaten = this.#deps.self.isClientOnly
      ? ids.filter((id) => this.#relayed.isBeatenByOldAddresses(id))
      : [];
    for (const id of signal.aborted ? [] : beaten) this.#raiseVersion(id);
    const unheld = isBulk ? ids.filter((id) => this.#requestsDeps.writes.lacksHolder(id)) : [];
    const again = [...new Set([...beaten, ...unheld])].flatMap((id) => this.#contactToSend(id) ?? []);
    if (again.length > 0) await this.#place('announced', again, { signal });
  }

  /** Sends the withdrawals to the holders and our relays. @throws the signal's reason. */
  async withdraw(
    ids: readonly ContactId[],
    withdrawalOf: (id: ContactId) => EncodedContact | undefined,
    onSent: OnSent,
    signal: Abortable,
  ): Promise<void> {
    const { routing } = this.#deps;
    const isBulk = ids.length > 1;
    const withdrawsAll = isBulk && (await this.#mayWithdrawAllAtOnce());
    const requests = new Requests(this.#requestsDeps, { signal, withdrawsAll });
    let isAnyAcked = false;
    const withdrawBatch = async (batch: readonly ContactId[]) => {
      // Each withdrawal may have to be signed.
      const built = await Promise.all(batch.map((id) => this.#requestsDeps.inSlice(() => withdrawalOf(id))));
      const sent = built.filter((withdrawal) => withdrawal !== undefined);
      const levels = await this.#place('withdrawn', sent, { signal, isBulk, withdrawsAll, requests });
      if (isBulk) await this.#batchBudget.next();
      for (const [{ id }, ackLevel] of levels) {
        isAnyAcked ||= ackLevel !== 'none';
        onSent(id, ackLevel);
      }
      return levels;
    };
    const sampleSize = withdrawsAll ? SAMPLED_IDS_PER_NODE * Math.ceil(routing.networkSize) : ids.length;
    await this.#inBatches(ids.slice(0, sampleSize), signal, withdrawBatch);
    const rest = ids.slice(sampleSize);
    if (rest.length === 0) return;
    if (!isAnyAcked || requests.hasAnyHolderKeptReplicas) return this.#inBatches(rest, signal, withdrawBatch);
    for (const id of rest) onSent(id, 'enough');
  }

  /**
   * Signed withdrawals are sent one by one. Holders cannot tell our contacts from those of a twin with our key. And relays pass
   * only single withdrawals on to the holders that a client-only node cannot dial.
   */
  async #mayWithdrawAllAtOnce(): Promise<boolean> {
    const { admission, self, outOfReach } = this.#deps;
    if (!this.isWithdrawingAll || admission !== undefined || self.mayHaveHiddenTwin) return false;
    return !(self.isClientOnly && (await outOfReach.hasNodes()));
  }

  async #place(change: Change, contacts: Contacts, options: PlaceOptions): Promise<Levels> {
    const { signal, isBulk = false, requests = new Requests(this.#requestsDeps, options) } = options;
    const relays = options.withdrawsAll || options.isResend ? [] : this.#relays.contacts;
    const request: Job['request'] = (...given) => requests.toHolder(...given);
    const job = { change, contacts, isBulk, signal, relays, request };
    const levels = await new Placement(job, { node: this.#deps, map: this.map, books: this.books }).run();
    await requests.explainRefusals();
    await this.books.tellLosers();
    return levels;
  }

  /** Sends a frame of a holder's backlog. */
  async #resend(holder: EncodedContact, change: Change, frame: Contacts, signal: Abortable | undefined) {
    // A dial that began during an outage fails even after it, and a closing node cannot wait for the next.
    const anew = this.books.isDraining && !this.#deps.pool.get(holder)?.isOpen;
    const requests = new Requests(this.#requestsDeps, { signal, anew, isResend: true });
    try {
      return await requests.toHolder(holder, change, frame);
    } finally {
      void requests.explainRefusals();
      void this.books.tellLosers();
    }
  }

  /** For a node that has just become a holder of all the contacts. Resolves to the ids that it still lacks, unless it was not reached. */
  async announceTo(
    holder: EncodedContact,
    contacts: Iterable<EncodedContact>,
  ): Promise<ContactId[] | undefined> {
    const book = this.books.ofHolder(holder);
    const receipt = await book.send('announced', contacts);
    // A newcomer defers the first frames while it verifies our address.
    if (receipt === 'deferred') await book.hurry();
    return isReached(receipt) ? Array.from(book.lacking('announced'), ({ id }) => id) : undefined;
  }

  /** Sends as many registrations to one relay as it will store. Never rejects. */
  announceAllTo(relay: EncodedContact): Promise<Receipt> {
    const ids = [...this.#relayed.ids].slice(0, limits.relayedIdsPerSession);
    return this.books.ofRelay(relay).send(
      'announced',
      ids.flatMap((id) => this.#contactToSend(id) ?? []),
    );
  }

  /** Sends our contact with the same id to the host of `otherContact`, and retries if that host does not answer. */
  announceToHostOf(otherContact: EncodedContact): void {
    if (this.#deps.self.isAt(addressesOf(otherContact))) return;
    this.books.addForHostOf(otherContact);
    void this.books.tellLosers();
  }

  /** Whether our contact is still registered, and the holders would tell us if another one beat it or were merged with it. */
  #isOnlyKnownContact(ourContact: EncodedContact): boolean {
    const { contacts, arbitration } = this.#deps;
    if (this.#winners.needsConfirmation(ourContact.id)) return false;
    if (contacts.registrations.get(ourContact.id) !== ourContact) return false;
    // A holder that has refused our contact does not know us as a host.
    mark('a host whose contact is refused does not count as unrivalled', () =>
      this.#reportedRefusals.has(ourContact),
    );
    if (this.#reportedRefusals.has(ourContact)) return false;
    // If the contact is a set, other hosts may have added elements that we have not seen.
    return !arbitration.isShared(ourContact) && !contacts.hostsSet(ourContact.id);
  }

  /**
   * Holders that share no transport with us cannot report conflicts to us. If such nodes exist, runs a find for
   * each id, which reaches them through a node with both transports (a bridge). Resolves to whether they exist.
   */
  async #findConflictsViaBridges(ids: readonly ContactId[]): Promise<boolean> {
    if (!(await this.#deps.outOfReach.hasNodes())) return false;
    await Promise.all(ids.map((id) => this.#findConflict(id)));
    mark(
      'a batch of registrations has a rival, in a group with bridges',
      () => ids.length > 1 && ids.some((id) => this.#winners.winnerOver(id)),
    );
    return true;
  }

  /**
   * Runs a find for other hosts' contacts of an id that we have registered. Returns `undefined` if none is needed.
   */
  #findConflict(id: ContactId): Promise<unknown> | undefined {
    const { contacts, arbitration } = this.#deps;
    const ourContact = contacts.registrations.get(id);
    if (ourContact === undefined) return undefined;
    // Skip the find if we already know a contact that beats ours. Our next version must beat that contact even if
    // it has been withdrawn, but a find that noticed the withdrawal would make us forget it.
    if (this.#winners.winnerOver(id)) return undefined;
    // A set's elements last only while their hosts confirm them, so for a set the find must ask the hosts too. For
    // other contacts, asking the holders is enough.
    if (arbitration.isLeasedSet(ourContact)) return this.#winners.confirmWinner(id);
    return this.#winners.readFromHolders(id);
  }

  /** Holders have rejected this version. Tells our `register` calls or our claim, if that still applies. */
  #onRejected(rejectedVersion: EncodedContact, code: FaultCode): void {
    this.#overlaps.onRefused(rejectedVersion, code);
    // A claim gets this code from `#reportRefusal`, which does not end an established claim.
    if (code === 'ID_KEY_MISMATCH') return;
    const { contacts, claimHooks } = this.#deps;
    const currentVersion = contacts.registrations.get(rejectedVersion.id);
    const isSameVersion = currentVersion === rejectedVersion;
    // The stamp orders the registrations of an id. All versions that belong to one claim have the same stamp.
    const isSameClaim = currentVersion?.stamp === rejectedVersion.stamp;
    // `STALE_SEQ` says that one version is outdated. Other codes apply to the whole claim.
    const stillApplies = code === 'STALE_SEQ' ? isSameVersion : isSameClaim;
    if (stillApplies) claimHooks?.ownerships?.onRejected(rejectedVersion.id, code);
  }

  /** Emits `registrationRefused`, at most once per registration and code. */
  #reportRefusal(ourContact: EncodedContact, holder: EncodedContact, code: FaultCode): void {
    const { admission, contacts, claimHooks, reports, self } = this.#deps;
    const reportedCodes = this.#reportedRefusals.get(ourContact) ?? new Set();
    // Another key pair owns the id. Remember that even if no event is emitted.
    if (code === 'ID_KEY_MISMATCH') contacts.markOwnedByOtherKey(ourContact);
    // A claim must fail even if no event is emitted, as when this node holds the other key's contact itself.
    if (contacts.registrations.get(ourContact.id) === ourContact)
      claimHooks?.ownerships?.onRefused(ourContact.id, code);
    if (reportedCodes.has(code) || !this.#isRefusalRelevant(ourContact, code)) return;
    this.#reportedRefusals.set(ourContact, reportedCodes.add(code));
    const { id } = ourContact;
    // A holder sends only the code. Given the other host's contact, our own admission function may know the reason.
    const known = admission && (contacts.held.copiesOf(id)[0] ?? contacts.cache.incumbent(id))?.contact;
    const ours = known && admission?.refusalOfOwn(ourContact, known, self.contact.id);
    reports.registrationRefused({
      id,
      holder: holder.id,
      code,
      ...(ours?.code === code && { detail: ours.detail }),
    });
  }

  /**
   * A refusal is not worth reporting if it is temporary, or if our contact has been replaced, withdrawn or beaten.
   */
  #isRefusalRelevant(ourContact: EncodedContact, code: FaultCode): boolean {
    const isTemporary = code === 'RATE_LIMITED';
    if (isTemporary) return false;
    const isStillRegistered = this.#deps.contacts.registrations.get(ourContact.id) === ourContact;
    return isStillRegistered && this.#winners.winnerOver(ourContact.id) === undefined;
  }

  #raiseVersion(id: ContactId): void {
    try {
      this.#relayed.raiseVersion(id);
    } catch (error) {
      this.#deps.reports.fault(error); // the old version is announced instead
    }
  }

  /** Announces the old version of a signed contact, so that the responses reveal whether another host has taken the id. */
  async #learnOfSuccessor(ourContact: EncodedContact, signal: Abortable): Promise<void> {
    const levels = await this.#place('announced', [ourContact], { signal, isResend: true });
    const [ackLevel = 'none'] = levels.values();
    if (this.#shouldAwaitMissingHolders(ourContact.id, ackLevel)) {
      const retryAndResponseMs = 1.5 * times.redeliveryMs;
      const maxWaitMs = lifetimeMsOf(ourContact) / 8; // the new version must arrive before the replicas expire
      await this.#deps.alarms.sleep(Math.min(retryAndResponseMs, maxWaitMs));
    }
    await this.#findConflictsViaBridges([ourContact.id]);
  }

  /**
   * Whether to retry the holders that did not acknowledge, before building a new version. After a partition, they
   * may know that another host has taken the id.
   */
  #shouldAwaitMissingHolders(id: ContactId, ackLevel: AckLevel): boolean {
    if (ackLevel === 'enough') return false;
    // Never wait if we have claimed the id, because we look dead until the holders learn our new relays. That is
    // safe, since our claim ends before another host can win the id.
    return !this.#deps.claimHooks?.ownerships?.has(id);
  }
}
