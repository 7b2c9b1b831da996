// The extension that makes a node a cluster member. It implements the node's hooks, and starts and stops the membership.
// `Outbox` sends gossip, `Inbox` applies it, and `Responder` handles the questions of other members.

import type { Contact } from '../../base/contracts/contact.ts';
import type { Extension, NodeExtensionHost, SessionEnd, Staleness } from '../../base/contracts/extension.ts';
import type { ErrorCode } from '../../base/errors.ts';
import type { ContactId } from '../../base/id/contact-id.ts';
import { AbortScope } from '../../base/runtime/abort.ts';
import { Alarms } from '../../base/runtime/alarms.ts';
import { sleep } from '../../base/runtime/sleep.ts';
import { wallClock } from '../../base/runtime/wall-clock.ts';
import { EncodedContact } from '../../base/wire/contact-codec.ts';
import type { Gate } from '../control/gate.ts';
import { VERSION } from '../control/greeting.ts';
import type { Batch } from '../directory/batch.ts';
import type { Directory } from '../directory/directory.ts';
import type { Listing } from '../directory/merged-contacts.ts';
import type { ClusterList } from '../list/cluster-list.ts';
import { graceOf } from '../list/graces.ts';
import { hasStates, type Runs, runOf } from '../list/runs.ts';
import type { Member } from '../members/member-list.ts';
import { Members } from '../members/members.ts';
import { hasEnded, isLiving } from '../members/state.ts';
import { Twins } from '../twins/twins.ts';
import { readItems, TAG } from '../wire/codec.ts';
import { AntiEntropy } from './anti-entropy.ts';
import { Inbox } from './inbox.ts';
import { Meetings } from './meetings.ts';
import { SessionNetwork } from './member-network.ts';
import { Outbox } from './outbox.ts';
import { Responder, type ResponderOptions } from './responder.ts';
import { GIVES_TURNS, Turns } from './turns.ts';
import { UpdateOffers } from './update-offers.ts';

/** How long a leaving member tries to hand its last rows to another one. */
const LAST_ROWS_MS = 500;
const SPREAD_MS = 1_000;

export interface ExchangeDeps extends ResponderOptions {
  /** The contact of this node, with its roles and tags. */
  readonly contact: EncodedContact;
  /** True: data is exchanged only in comparisons. */
  readonly isQuiet: boolean;
  readonly probeMs: number;
  readonly compareMs: number;
  readonly list: ClusterList;
  /** Whether this member is an agent. */
  readonly hasStates: boolean;
  readonly gate: Gate;
  /** Another member refuses this node as not admitted. */
  readonly onTurnedAway: (code: ErrorCode) => void;
  readonly extend: (extension: Extension) => NodeExtensionHost;
  readonly onMember: (member: Member | undefined, before: Member | undefined) => void;
  /** As `AntiEntropyDeps.onRemembered`. */
  readonly onRemembered: (number: number) => void;
  /** As `TwinsDeps.onGiveWay`. */
  readonly onGiveWay: () => void;
  /** As `TwinsDeps.onTakeOver`. */
  readonly onTakeOver: () => void;
  /** This node has left the cluster. */
  readonly onEnd: () => Promise<void> | void;
}

export class Exchange implements Extension {
  readonly tag = TAG;
  readonly shunsVisits = true;
  readonly host: NodeExtensionHost;
  readonly members: Members;
  readonly antiEntropy: AntiEntropy;
  readonly twins: Twins;
  readonly turns: Turns;
  readonly network: SessionNetwork;
  /**
   * How long the others keep the rows after `leave`. Default: the rest of the grace period that this member
   * had when it restarted.
   */
  graceMs: number | undefined;
  readonly alarms: Alarms;
  readonly isQuiet: boolean;
  readonly gate: Gate;
  readonly directory: Directory;
  readonly runs: Runs;
  readonly offers: UpdateOffers;
  readonly outbox: Outbox;
  readonly inbox: Inbox;
  readonly #deps: ExchangeDeps;
  readonly #list: ClusterList;
  readonly #meetings: Meetings;
  readonly #responder: Responder;

  constructor(deps: ExchangeDeps) {
    this.#deps = deps;
    this.#list = deps.list;
    this.isQuiet = deps.isQuiet;
    this.gate = deps.gate;
    this.directory = deps.list.directory;
    this.runs = deps.list.runs;
    this.host = deps.extend(this);
    this.alarms = new Alarms(this.host.runtime);
    this.outbox = new Outbox(deps.contact.id, this);
    this.network = this.#createNetwork();
    this.members = this.#createMembers();
    this.antiEntropy = this.#createAntiEntropy();
    this.offers = new UpdateOffers({ host: this.host, list: this.members.list, hear: this.#hear });
    this.#meetings = this.#createMeetings();
    this.inbox = new Inbox(this);
    this.twins = this.#createTwins();
    this.turns = new Turns(this);
    this.#responder = new Responder(this, deps);
  }

  start(): void {
    if (this.isQuiet) return;
    this.members.start();
    this.antiEntropy.start(this.#deps.compareMs);
  }

  stop(): Promise<void> | void {
    this.members.stop();
    this.antiEntropy.stop();
    this.twins.stop();
    this.inbox.stop();
    this.alarms.clear();
    this.host.detach();
    return this.#deps.onEnd();
  }

  /** Applies and spreads rows of the control plane. */
  publish(batch: Batch): void {
    const before = this.directory.upTo(batch.origin);
    if (this.directory.apply(batch) === 'applied')
      this.outbox.addRows(batch.origin, batch.part === undefined ? before : 0);
  }

  onTombstone(): void {
    this.antiEntropy.tombstones.onChange();
    this.outbox.wake();
  }

  greeting(): Uint8Array {
    return this.gate.greeting();
  }

  twinGreeting(): Uint8Array {
    return this.twins.greeting();
  }

  metTwin(twin: Contact, greeting: Uint8Array | undefined): void {
    this.twins.met(twin, greeting);
  }

  get admit(): Extension['admit'] {
    if (this.twins.isSecond) return ({ id }) => this.twins.admission(id);
    if (this.gate.isOpen) return undefined;
    return ({ id }, greeting, hasKey) => this.gate.admission(id, greeting, hasKey);
  }

  /** Call it after each decision. `ended` lists the nodes that have lost their membership. */
  onDecided(ended: readonly ContactId[]): void {
    this.inbox.admissionFilter.onDecided(ended);
    this.host.judge();
    for (const peer of this.host.peers()) this.met(peer);
  }

  find(id: ContactId): Contact | undefined {
    return this.directory.find(id)?.contact;
  }

  parts(id: ContactId): ReadonlyMap<ContactId, Contact> {
    const counting = this.directory.listings(id).filter(({ status }) => status === 'counts');
    return new Map(counting.map(({ origin, contact }) => [origin, contact.contact]));
  }

  latest(id: ContactId): Contact | undefined {
    return this.#list.latest(id);
  }

  withheld(id: ContactId): Contact | undefined {
    return this.#list.withheld(id);
  }

  vet(copy: Contact): Staleness | undefined {
    const encoded = EncodedContact.from(copy);
    const staleness = this.#list.vet(encoded, !this.isQuiet);
    // A member that the control plane has removed would still confirm its contacts.
    const isOfGuest = ({ origin, contact }: Listing) =>
      !this.gate.isAdmitted(origin) && contact.equals(encoded);
    if (staleness) return this.directory.listings(encoded.id).some(isOfGuest) ? 'ended' : staleness;
    // Only members register under a control plane. A guest's replica may predate the decisions here.
    const isListed = this.members.list.get(encoded.id) ?? this.directory.find(encoded.id);
    return this.gate.hasCurrentDecisions && this.covers(this.members.me.contact.id) && !isListed
      ? 'doubtful'
      : undefined;
  }

  /** A member that has left without a grace period may go on as a plain node, unless it is kept out. */
  covers(node: ContactId): boolean {
    const member = this.members.list.get(node);
    const mayBePlain = member === undefined || (member.state === 'left' && graceOf(member) === undefined);
    return (!mayBePlain || !this.gate.isAdmitted(node)) && !this.isQuiet && this.directory.isComplete;
  }

  outgoing({ id }: Contact, budget: number): Uint8Array | undefined {
    return this.outbox.piggybackFor(id, budget);
  }

  incoming(
    peer: Contact,
    bytes: Uint8Array,
    isRequest: boolean,
    budget: number,
  ): ReturnType<Responder['respond']> {
    return this.#responder.respond(peer, bytes, isRequest, budget);
  }

  opened(peer: Contact, greeting: Uint8Array | undefined): void {
    const gate = this.gate;
    this.outbox.wake();
    gate.onGreeting(peer.id, greeting);
    if (greeting === undefined) this.network.onPlain(peer.id);
    if (greeting?.[0] !== VERSION || this.twins.isSecond) return;
    // The peer's pass shows decisions that this node lacks. An epoch that began while the two were apart may not
    // admit this node, and the peer would still answer its gossip.
    const lacksDecisions = gate.hasCurrentDecisions
      ? this.#isStranger(peer.id) && gate.isInLaterEpoch(peer.id)
      : gate.passOf(peer.id) !== undefined;
    if (lacksDecisions) this.#deps.onTurnedAway('ERR_GUEST');
    this.met(peer);
  }

  /** Compares the lists with a node that may be an unknown member. */
  met(node: Contact): void {
    if (!this.isQuiet && this.#isStranger(node.id)) this.#meetings.met(EncodedContact.from(node));
  }

  #isStranger(id: ContactId): boolean {
    return !this.#isLiving(id) && !this.gate.isGuest(id);
  }

  closed({ id }: Contact, how: SessionEnd): void {
    if (!this.isQuiet && how !== 'idle') this.members.lost(id);
  }

  closing(isLeaving: boolean): Promise<void> | void {
    return isLeaving || this.graceMs ? this.leave(false) : this.stop();
  }

  /** Notifies the members with an open session. They gossip it to the others. `stays`: the node runs on. */
  async leave(stays: boolean): Promise<void> {
    if (hasStates(this.members.me) && this.twins.isPlaced && !this.isQuiet) await this.#sendLastRows();
    const { id, contact } = this.members.me.contact;
    const grace = this.graceMs ?? this.runs.graces.get(id)?.ms;
    const fields = grace ? { grace } : stays && { stays };
    this.members.leave(fields ? EncodedContact.from({ ...contact, ...fields }) : undefined);
    await this.#notifyPeers();
    await this.stop();
  }

  /**
   * Sends the news now, so that it outlives this process. Gives up on the members that do not respond in time. Resolves to
   * false if there are other members, and none has confirmed it.
   */
  async spread(): Promise<boolean> {
    const late = new AbortScope();
    let isConfirmed = false;
    const notify = async (peer: Contact) => {
      await this.outbox.send(peer.id);
      // An earlier message may have taken the news along. A response to a later one confirms that, too.
      await this.host.ask(peer, undefined);
      isConfirmed = true;
    };
    const notified = Promise.allSettled(this.#livingPeers().map(notify));
    await Promise.race([notified, sleep(this.host.runtime, SPREAD_MS, late)]);
    late.abort(undefined);
    const isOther = ({ contact: { id }, state }: Member) =>
      id !== this.#deps.contact.id && state !== 'left' && this.gate.isAdmitted(id);
    return isConfirmed || ![...this.members.list].some(isOther);
  }

  #livingPeers(): readonly Contact[] {
    return this.host.peers().filter(({ id }) => this.#isLiving(id));
  }

  #notifyPeers(): Promise<unknown> {
    return Promise.all(this.#livingPeers().map((peer) => this.outbox.send(peer.id)));
  }

  /** Hands over an agent's last rows and tombstones, which may not fit into its last message. */
  async #sendLastRows(): Promise<void> {
    const partner = this.antiEntropy.partner();
    if (partner === undefined) return;
    const late = this.alarms.sleep(LAST_ROWS_MS);
    await Promise.race([this.antiEntropy.compareFully(partner), late]);
  }

  #isLiving(id: ContactId): boolean {
    return isLiving(this.members.list.get(id));
  }

  /** Whether the node is or was a member of this cluster. */
  isKnown(id: ContactId): boolean {
    const { list } = this.members;
    return (list.get(id) ?? list.forgotten(id) ?? this.#list.decisions.admitted(id)) !== undefined;
  }

  readonly #hear = (peer: ContactId, bytes: Uint8Array): void =>
    void this.inbox.learn(peer, readItems(bytes));

  #onMember(member: Member | undefined, before: Member | undefined): void {
    if (member !== undefined && hasEnded(member)) this.outbox.rows.ended(member.contact.id);
    this.#deps.onMember(member, before);
    // The new process learns from the comparison that it has rows to replace.
    const hasOldRows =
      member && before && runOf(member) !== runOf(before) && this.directory.upTo(member.contact.id) > 0;
    // A member that was alone may be found by others first.
    const isFirstMet =
      before === undefined && this.antiEntropy?.hasCompared === false && this.members.list.living === 2;
    const isOther = isLiving(member) && member.contact.id !== this.#deps.contact.id;
    if (isOther && (hasOldRows || isFirstMet) && !this.isQuiet) void this.antiEntropy.with(member.contact);
  }

  #createNetwork(): SessionNetwork {
    return new SessionNetwork({
      host: this.host,
      hear: this.#hear,
      updateOn: (id) => this.members.list.get(id),
      isKnown: (id) => this.isKnown(id),
      isOutside: () => this.twins.isSecond,
      wake: () => this.outbox.wake(),
      onTurnedAway: this.#deps.onTurnedAway,
      compareWith: (member) => this.#meetings.returned(member),
    });
  }

  #createMembers(): Members {
    const { runtime } = this.host;
    const contact = EncodedContact.from({
      ...this.#deps.contact.contact,
      ...(this.#deps.hasStates && !this.isQuiet && GIVES_TURNS),
      run: Math.floor(wallClock(runtime)) * 1_000,
      states: this.#deps.hasStates || undefined,
    });
    return new Members({
      contact,
      runtime,
      network: this.network,
      probeMs: this.#deps.probeMs,
      onChange: (member, before) => this.#onMember(member, before),
      onRefusing: () => this.#list.silences?.review(),
    });
  }

  #createAntiEntropy(): AntiEntropy {
    const { alarms, host, members, directory, runs } = this;
    const { ties } = this.#deps;
    return new AntiEntropy({
      alarms,
      host,
      members,
      directory,
      runs,
      rules: this.#list.rules,
      silences: this.#list.silences,
      isExpected: (member) =>
        ties.formerMembers.includes(member) || ties.answeredSeeds().some(({ id }) => id === member),
      isGuest: (peer) => this.gate.isGuest(peer),
      hear: (peer, items) => this.inbox.learn(peer, items),
      onRemembered: this.#deps.onRemembered,
      place: () => this.twins.place(),
    });
  }

  #createMeetings(): Meetings {
    return new Meetings({
      alarms: this.alarms,
      antiEntropy: this.antiEntropy,
      living: () => this.members.list.living,
      isStranger: (id) => this.#isStranger(id),
    });
  }

  #createTwins(): Twins {
    const { onRemembered, onGiveWay, onTakeOver } = this.#deps;
    return new Twins({
      alarms: this.alarms,
      host: this.host,
      members: this.members,
      compareWith: async (member) => (await this.antiEntropy.with(member)) !== undefined,
      countAbove: onRemembered,
      onGiveWay,
      onTakeOver,
    });
  }
}
