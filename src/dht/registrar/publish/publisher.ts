// Sends announces and withdrawals: one id by a lookup, many ids by a sweep. They go to the holders, to the
// relays of a client-only node, and to the hosts of contacts that ours supersede.

import { type DisgoverError, type FaultCode, isContactRefused, isRefused } from '../../../base/errors.js';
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
  withdrawsAll = false;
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
    const { contacts, lookupRunner, alarms, arbitration, reports } = deps;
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
      send: (to, announced) => this.#redeliver(to, announced),
      own: (id) => contacts.registrations.own(id),
    });
    this.#sendDeps = {
      runtime,
      alarms,
      contacts,
      lookupRunner,
      findNode: (contact, query, signal) => deps.findNode(contact, query, { signal }),
      arbitration,
      now,
      redelivery: this.#redelivery,
      holderCount: () => Math.min(deps.options.replicas, deps.routing.size),
      count: (what) => reports.count(what),
      onBadAnswer: (from, refusal) => reports.refused(from.id, refusal),
      onNotHeld: (own, holder, code) => this.#reportRefusal(own, holder, code),
      admission: deps.admission,
      onReceipt: (sent, from, receipt) => deps.claims?.ownerships.onReceipt(sent, from.id, receipt),
      onRejected: (own, code) => this.#onRejected(own, code),
    };
    this.#lastSweep = new LastSweep(this.#sendDeps);
  }

  hasNodes(): boolean {
    return this.#deps.routing.size > 0;
  }

  /** Whether `count` ids should be sent together in a sweep (see `sweep.ts`) rather than one by one. */
  isWorthSweeping(count: number): boolean {
    const { options, self, routing, contacts } = this.#deps;
    // A client-only host may need new relays for each announce, so it announces ids one by one. It can sweep once
    // it has no registrations left, because only withdrawals remain.
    if (count <= limits.announcesAtOnce || (self.isClientOnly && contacts.registrations.size > 0))
      return false;
    // If some nodes lack one of our transports, each transport has its own holders. A sweep cannot handle
    // that.
    if ([...self.transportNames].some((name) => routing.hasNodeOutside(new Set([name])))) return false;
    return count * options.replicas >= MIN_IDS_PER_REGION * routing.networkSize;
  }

  /**
   * Announces our registration of the id to its holders and our relays. @throws as `announce.ts` does.
   */
  async announce(id: ContactId, signal: Abortable): Promise<AckLevel> {
    const { contacts, self, arbitration, options } = this.#deps;
    if (self.isClientOnly) await this.#renewRelayed(id, signal);
    const own = contacts.registrations.own(id);
    if (own === undefined || signal.aborted) return 'none';
    const sentAt = options.runtime.now();
    const toRelays = this.#sendToRelays(announceQuery([own]), signal);
    // A claim has already found the id's holders, so start from those. With several transports that list is
    // not enough, because each transport has its own holders.
    const start = self.transportNames.size === 1 ? this.#deps.claims?.ownerships.holdersOf(id) : undefined;
    const [ackLevel] = await Promise.all([announce(own, this.#sendDeps, { signal, start }), toRelays]);
    if (self.isClientOnly) this.#relayed.onAnnounced(own);
    const hasUndiallableNodes = await this.#findRivalsViaBridges([id]);
    // If no rival has shown up, record the time of the announce. For a while, finds on this node can then return
    // our contact without a lookup. A part of a set is excluded, because a find needs the other hosts' parts too.
    const isUnrivalled =
      !hasUndiallableNodes && ackLevel === 'enough' && !this.#winners.needsConfirmation(id);
    if (isUnrivalled && contacts.registrations.own(id) === own && !arbitration.isLeasedSet(own))
      contacts.onAnnounceAcked(id, sentAt);
    return ackLevel;
  }

  /** Sends the withdrawal to its holders and our relays. @throws as the function `withdraw`. */
  async withdraw(contact: EncodedContact, signal: Abortable): Promise<AckLevel> {
    const toRelays = this.#sendToRelays({ target: { id: contact.idBytes }, withdrawn: [contact] }, signal);
    const [ackLevel] = await Promise.all([withdraw(contact, this.#deps, { signal }), toRelays]);
    return ackLevel;
  }

  /** Announces the ids in one sweep. @throws the signal's reason. */
  async announceMany(ids: readonly ContactId[], onSwept: OnSwept, signal: Abortable): Promise<void> {
    const { contacts } = this.#deps;
    const answers = new Answers(this.#sendDeps);
    // Contacts that a holder refused. A refusal omits the conflicting contact, so each is announced again on
    // its own, which looks up the conflict. At most one entry per id of a region.
    const refused: EncodedContact[] = [];
    const task: SweepTask = {
      how: 'announced',
      isUrgent: ids.some((id) => contacts.registrations.lifetimeMs(id) <= SHORT_LIFETIME_MS),
      ids,
      contactOf: (id) => contacts.registrations.own(id),
      onAnswer: (nodes, from, sent) => answers.handle(nodes, from, sent),
      onRefused: (own) => refused.push(own),
      onMissed: (holder, missed) => {
        for (const { id } of missed) this.#redelivery.toHolder(holder, id);
      },
      onSwept: async (swept, ackLevel) => {
        await Promise.all([this.#announceEach(refused.splice(0), signal), this.#redelivery.flush()]);
        await Promise.all([this.#findRivalsViaBridges(swept), this.#regionBudget.next()]);
        onSwept(swept, ackLevel);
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
      how: 'withdrawn',
      isUrgent: true,
      ids,
      contactOf,
      onSwept: async (swept, ackLevel) => {
        const relayed = this.#relays.size === 0 ? [] : swept.flatMap((id) => contactOf(id) ?? []);
        const toRelays = Array.from(framesOf(relayed), (withdrawn) =>
          this.#sendToRelays({ target: { key: this.#deps.self.contact.key }, withdrawn }, signal),
        );
        await Promise.all([...toRelays, this.#regionBudget.next()]);
        onSwept(swept, ackLevel);
      },
    };
    const { self, admission } = this.#deps;
    // A closing node can withdraw all its contacts from a holder with one request. That does not work if
    // withdrawals must be signed, or forwarded by a relay.
    if (this.withdrawsAll && admission === undefined && !self.isClientOnly)
      return this.#lastSweep.run(task, this.#deps.routing.networkSize, signal);
    return new Sweep(task, this.#sendDeps, signal).run();
  }

  /** Sends all registrations to one relay. Never rejects. */
  async announceAllTo(relay: EncodedContact): Promise<void> {
    const { key } = this.#deps.self.contact;
    for (const announced of this.#relayed.batches())
      await this.#sendToRelay(relay, { target: { key }, announced });
  }

  /** Announces our registration to the host of another contact of its id, until that host answers. */
  notifyLater(other: EncodedContact): void {
    if (this.#deps.self.isAt(addressesOf(other))) return;
    this.#redelivery.toHost(other);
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
  async #findRivalsViaBridges(ids: readonly ContactId[]): Promise<boolean> {
    const { outOfReach, contacts, arbitration } = this.#deps;
    if (!(await outOfReach.hasNodes())) return false;
    const asked = ids.map((id) => {
      const own = contacts.registrations.own(id);
      // If we already know a rival, skip the find. `register` needs that rival to build a higher version, and a
      // find would make us forget a rival that was withdrawn.
      if (own === undefined || this.#winners.winnerOver(id)) return undefined;
      // Both calls run a find. A set needs its parts confirmed; otherwise the holders' best contact is enough.
      return arbitration.isLeasedSet(own)
        ? this.#winners.confirmWinner(id)
        : this.#winners.readFromHolders(id);
    });
    await Promise.all(asked);
    return true;
  }

  /**
   * Passes the holders' rejection on to the id's claim, unless the id was registered again since the
   * announce. `STALE_SEQ` rejects only the announced version. Other codes, such as that of a takeover, also
   * apply to later updates of the same claim, which have the same `stamp`.
   */
  #onRejected(announced: EncodedContact, code: FaultCode): void {
    const { contacts, claims } = this.#deps;
    const own = contacts.registrations.own(announced.id);
    const appliesToCurrent = code === 'STALE_SEQ' ? own === announced : own?.stamp === announced.stamp;
    if (appliesToCurrent) claims?.ownerships.onRejected(announced.id, code);
  }

  /**
   * Emits `registrationRefused` once per registration and code, unless the registration was replaced or
   * superseded. Rate limits are temporary, so they are not reported.
   */
  #reportRefusal(own: EncodedContact, holder: EncodedContact, code: FaultCode): void {
    const { contacts, claims, reports } = this.#deps;
    const reported = this.#reportedRefusals.get(own) ?? new Set();
    // Another key pair owns the id. Remember that even if no event is emitted.
    if (code === 'ID_KEY_MISMATCH') contacts.markOwnedByOtherKey(own);
    if (code === 'RATE_LIMITED' || reported.has(code)) return;
    if (contacts.registrations.own(own.id) !== own || this.#winners.winnerOver(own.id)) return;
    this.#reportedRefusals.set(own, reported.add(code));
    claims?.ownerships.onRefused(own.id, code);
    reports.registrationRefused({ id: own.id, holder: holder.id, code });
  }

  /**
   * Builds a new version of a client-only node's contact if needed, for example after its relays have
   * changed. The old version is announced first, so that the responses reveal whether another host has taken
   * the id.
   */
  async #renewRelayed(id: ContactId, signal: Abortable): Promise<void> {
    const { contacts, reports, alarms } = this.#deps;
    await this.#relays.ready();
    const own = contacts.registrations.own(id);
    if (own === undefined || signal.aborted || !this.#relayed.isOutdated(id)) return;
    const ackLevel = await announce(own, this.#sendDeps, { signal, mayBeEcho: true });
    // Too few holders may respond, as after a partition. The missing ones may know that another host has taken
    // the id, so wait for the retry to reach them.
    // The owner of a claim cannot wait, because it looks dead until it announces its new relays. Nor does it need
    // to: if the claim was taken over, holders refuse every version of it.
    if (ackLevel !== 'enough' && !this.#deps.claims?.ownerships.has(id))
      await alarms.sleep(Math.min(1.5 * times.redeliveryMs, lifetimeMsOf(own) / 8));
    await this.#findRivalsViaBridges([id]);
    if (signal.aborted || !this.#relayed.isOutdated(id)) return;
    try {
      this.#relayed.renew(id);
    } catch (error) {
      reports.fault(error); // the old version is announced instead
    }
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
    const rest = contacts.values();
    const worker = async () => {
      for (const own of rest) await announce(own, this.#sendDeps, { signal }).catch(() => {});
    };
    await Promise.all(Array.from({ length: Math.min(contacts.length, limits.announcesAtOnce) }, worker));
  }

  /**
   * Announces the contacts to one node. Resolves to false if that should be retried: the node is unresponsive,
   * or has not verified our address.
   */
  async #redeliver(to: Receiver, announced: readonly EncodedContact[]): Promise<boolean> {
    const answers = new Answers(this.#sendDeps);
    const query = { ...announceQuery(announced), exactWillDo: true };
    try {
      // A holder is given by its contact, and a rival host by its addresses.
      if (to instanceof EncodedContact) {
        const nodes = await this.#deps.findNode(to, query, {});
        answers.handle(nodes, to, announced, announced.length === 1);
        void this.#redelivery.flush();
        return receiptOf(nodes) !== 'deferred';
      }
      // The receiver is a host whose contact ours supersedes. Ignore the `conflicts` in its response: they
      // include its own contact, which would make us queue yet another announce to it.
      return await this.#deps.client.findNode(to, query, {}, (nodes, { peer }) => {
        answers.handleExact(announced[0] as EncodedContact, nodes, peer as EncodedContact);
        return receiptOf(nodes) !== 'deferred';
      });
    } catch (error) {
      // A retry is pointless if the node has refused the contact, has exited, or is one that we cannot dial.
      return isContactRefused(error) || isRefused(error) || wasNotDialled(error as DisgoverError);
    }
  }
}
