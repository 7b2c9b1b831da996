// The gossip extension of a member. It piggybacks claims and rows on the node's messages, and passes received
// items to the member list, the directory and anti-entropy.

import type { Contact } from '../../base/contracts/contact.js';
import type { Extension, NodeExtensionHost, SessionEnd, Staleness } from '../../base/contracts/extension.js';
import type { ErrorCode } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { Alarms } from '../../base/runtime/alarms.js';
import { wallClock } from '../../base/runtime/wall-clock.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { AdmissionFilter } from '../control/admission-filter.js';
import type { Gate } from '../control/gate.js';
import { VERSION } from '../control/greeting.js';
import type { Batch } from '../directory/batch.js';
import { CONTROL } from '../directory/control-origin.js';
import type { Directory } from '../directory/directory.js';
import type { Listing } from '../directory/merged-contacts.js';
import type { ClusterList } from '../list/cluster-list.js';
import { graceOf } from '../list/graces.js';
import { hasStates, runOf } from '../list/runs.js';
import type { Claim } from '../members/claim.js';
import type { Member } from '../members/member-list.js';
import { Members } from '../members/members.js';
import { hasEnded, isLiving } from '../members/state.js';
import { Challenges } from '../twins/challenges.js';
import { Twins } from '../twins/twins.js';
import { type Item, isQuestion, itemBytes, MessageBuilder, readItems, TAG } from '../wire/codec.js';
import { AntiEntropy } from './anti-entropy.js';
import { ClaimOffers, TAKES_OFFERS } from './claim-offers.js';
import { GossipTimer } from './gossip-timer.js';
import { Meetings } from './meetings.js';
import { SessionNetwork } from './member-network.js';
import { companyOf, type Ties } from './recall.js';
import { RowQueue } from './row-queue.js';

/** Share of a message that is reserved for rows if there is much news about members. */
const ROWS_SHARE = 0.5;
/** How long a leaving member tries to hand its last rows to another one. */
const LAST_ROWS_MS = 500;

export interface ExchangeDeps {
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
  /** The answer to a node that asks for admission. `undefined`: there is no control plane. */
  readonly answer: (ask: EncodedContact) => Promise<EncodedContact> | undefined;
  /** Another member refuses this node as not admitted. */
  readonly onTurnedAway: (code: ErrorCode) => void;
  readonly ties: Ties;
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
  readonly network: SessionNetwork;
  /** How long the others keep the rows after `leave`. Default: the rest of the last run's grace time. */
  graceMs: number | undefined;
  readonly #deps: ExchangeDeps;
  readonly #challenges: Challenges;
  readonly #offers: ClaimOffers;
  readonly #meetings: Meetings;
  readonly #list: ClusterList;
  readonly #directory: Directory;
  readonly #gate: Gate;
  readonly #rows: RowQueue;
  readonly #admissionFilter: AdmissionFilter;
  readonly #alarms: Alarms;
  readonly #gossipTimer: GossipTimer;
  readonly #isQuiet: boolean;

  constructor(deps: ExchangeDeps) {
    const { contact, isQuiet, list, extend, onMember, onRemembered } = deps;
    const { directory } = list;
    this.#deps = deps;
    this.#list = list;
    this.#isQuiet = isQuiet;
    this.#directory = directory;
    this.#gate = deps.gate;
    this.#rows = new RowQueue({ directory, own: contact.id, members: () => this.members.list.living });
    this.host = extend(this);
    const { host } = this;
    const { runtime } = host;
    this.#alarms = new Alarms(runtime);
    this.#admissionFilter = new AdmissionFilter({
      alarms: this.#alarms,
      gate: deps.gate,
      members: () => this.members,
      requestRows: (peer, node) => this.antiEntropy.deliveries.request(peer, node),
    });
    const hear = (peer: ContactId, bytes: Uint8Array) => void this.#learn(peer, readItems(bytes));
    const network = new SessionNetwork({
      host,
      hear,
      claimOn: (id) => this.members.list.get(id),
      isKnown: (id) => this.#isKnown(id),
      isOutside: () => this.twins.isSecond,
      wake: () => this.#wake(),
      onTurnedAway: deps.onTurnedAway,
      compareWith: (member) => this.#meetings.returned(member),
    });
    this.network = network;
    this.#gossipTimer = new GossipTimer({
      alarms: this.#alarms,
      runtime,
      hasNews: () => this.#hasNews,
      members: () => this.members.list.living,
      peers: () => network.peers(),
      send: (peer) => this.#sendGossip(peer) !== undefined,
    });
    const onChange = (member: Member | undefined, before: Member | undefined) => {
      if (member !== undefined && hasEnded(member)) this.#rows.ended(member.contact.id);
      onMember(member, before);
      // The new process learns from the comparison that it has rows to replace.
      const hasOldRows =
        member && before && runOf(member) !== runOf(before) && directory.upTo(member.contact.id) > 0;
      // A member that was alone may be found by others first.
      const isFirstMet =
        before === undefined && this.antiEntropy?.hasCompared === false && this.members.list.living === 2;
      const isOther = isLiving(member) && member.contact.id !== contact.id;
      if (isOther && (hasOldRows || isFirstMet) && !isQuiet) void this.antiEntropy.with(member.contact);
    };
    const run = Math.floor(wallClock(runtime)) * 1_000;
    const claimed = EncodedContact.from({
      ...contact.contact,
      ...TAKES_OFFERS,
      run,
      states: deps.hasStates || undefined,
    });
    this.members = new Members({ contact: claimed, runtime, network, probeMs: deps.probeMs, onChange });
    this.antiEntropy = new AntiEntropy({
      alarms: this.#alarms,
      host,
      members: this.members,
      directory,
      rules: list.rules,
      runs: list.runs,
      isGuest: (peer) => deps.gate.isGuest(peer),
      hear: (peer, items) => this.#learn(peer, items),
      onRemembered,
      place: () => this.twins.place(),
    });
    this.#offers = new ClaimOffers({ host, list: this.members.list, hear });
    this.#meetings = new Meetings({
      alarms: this.#alarms,
      antiEntropy: this.antiEntropy,
      living: () => this.members.list.living,
      isStranger: (id) => this.#isStranger(id),
    });
    this.#challenges = new Challenges({ host, members: this.members, hear });
    this.twins = new Twins({
      alarms: this.#alarms,
      host,
      members: this.members,
      compareWith: async (member) => (await this.antiEntropy.with(member)) !== undefined,
      countAbove: onRemembered,
      onGiveWay: deps.onGiveWay,
      onTakeOver: deps.onTakeOver,
    });
  }

  start(): void {
    if (this.#isQuiet) return;
    this.members.start();
    this.antiEntropy.start(this.#deps.compareMs);
  }

  stop(): Promise<void> | void {
    this.members.stop();
    this.antiEntropy.stop();
    this.twins.stop();
    this.#challenges.stop();
    this.#alarms.clear();
    this.host.detach();
    return this.#deps.onEnd();
  }

  /** Spreads new rows of this or another node. */
  onRows(origin: ContactId, after: number, from?: ContactId): void {
    this.#rows.add(origin, after, from);
    this.#wake();
  }

  /** Applies and spreads rows of the control plane. */
  publish(batch: Batch): void {
    const before = this.#directory.upTo(batch.origin);
    if (this.#directory.apply(batch) === 'applied')
      this.onRows(batch.origin, batch.part === undefined ? before : 0);
  }

  onTombstone(): void {
    this.antiEntropy.tombstones.onChange();
    this.#wake();
  }

  get #hasNews(): boolean {
    return this.members.hasNews || this.#rows.size > 0 || this.antiEntropy.tombstones.hasNews;
  }

  #wake(): void {
    if (!this.#isQuiet) this.#gossipTimer.wake();
  }

  greeting(): Uint8Array {
    return this.#gate.greeting();
  }

  twinGreeting(): Uint8Array {
    return this.twins.greeting();
  }

  metTwin(twin: Contact, greeting: Uint8Array | undefined): void {
    this.twins.met(twin, greeting);
  }

  get admit(): Extension['admit'] {
    if (this.twins.isSecond) return ({ id }) => this.twins.admission(id);
    if (this.#gate.isOpen) return undefined;
    return ({ id }, greeting, hasKey) => this.#gate.admission(id, greeting, hasKey);
  }

  /** Call it after each decision. `ended` lists the nodes that have lost their membership. */
  onDecided(ended: readonly ContactId[]): void {
    this.#admissionFilter.onDecided(ended);
    this.host.judge();
    for (const peer of this.host.peers()) this.met(peer);
  }

  find(id: ContactId): Contact | undefined {
    return this.#directory.find(id)?.contact;
  }

  latest(id: ContactId): Contact | undefined {
    return this.#list.latest(id);
  }

  withheld(id: ContactId): Contact | undefined {
    return this.#list.withheld(id);
  }

  vet(copy: Contact): Staleness | undefined {
    const encoded = EncodedContact.from(copy);
    const staleness = this.#list.vet(encoded, !this.#isQuiet);
    // A member that the control plane has removed would still confirm its contacts.
    const isOfGuest = ({ origin, contact }: Listing) =>
      !this.#gate.isAdmitted(origin) && contact.equals(encoded);
    if (staleness) return this.#directory.listings(encoded.id).some(isOfGuest) ? 'ended' : staleness;
    // Only members register under a control plane. A guest's replica may predate the decisions here.
    const isListed = this.members.list.get(encoded.id) ?? this.#directory.find(encoded.id);
    return this.#gate.hasCurrentDecisions && this.covers(this.members.me.contact.id) && !isListed
      ? 'doubtful'
      : undefined;
  }

  /** A member that has left without a grace time may go on as a plain node, unless it is kept out. */
  covers(node: ContactId): boolean {
    const member = this.members.list.get(node);
    const mayBePlain = member === undefined || (member.state === 'left' && graceOf(member) === undefined);
    return (!mayBePlain || !this.#gate.isAdmitted(node)) && !this.#isQuiet && this.#directory.isComplete;
  }

  outgoing({ id }: Contact, budget: number): Uint8Array | undefined {
    const hasNews = this.#hasNews || this.members.list.get(id)?.state !== 'alive';
    if (this.#isQuiet || !hasNews) return undefined;
    return this.#news(id, budget).bytes;
  }

  incoming(
    peer: Contact,
    bytes: Uint8Array,
    isRequest: boolean,
    budget: number,
  ): Uint8Array | undefined | Promise<Uint8Array | undefined> {
    const items = readItems(bytes);
    if (this.twins.isSecond) return undefined;
    if (isRequest && items.some(({ type }) => type === 'recall'))
      return this.#answerRecall(peer, items, budget);
    if (!this.#mayRead(peer.id, items)) return isRequest ? this.#answerGuest(peer.id, items) : undefined;
    this.antiEntropy.count(peer.id, 'received', this.#learn(peer.id, items));
    // One question per message, so that a request costs its sender about as much as it costs this node.
    const question = isRequest ? items.findLast(isQuestion) : undefined;
    const answers = question === undefined ? [] : this.#answer(peer.id, question);
    if (answers.length === 0) return undefined;
    const packed = (items: readonly Item[]) => {
      const message = new MessageBuilder(budget);
      for (const item of items) message.add(item);
      for (const claim of this.members.correctionsFor(peer.id, message.room))
        message.add({ type: 'claim', claim });
      return message.bytes;
    };
    const isLater = answers.some((answer) => answer instanceof Promise);
    return isLater ? Promise.all(answers).then(packed) : packed(answers as Item[]);
  }

  opened(peer: Contact, greeting: Uint8Array | undefined): void {
    const gate = this.#gate;
    this.#wake();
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
    if (!this.#isQuiet && this.#isStranger(node.id)) this.#meetings.met(EncodedContact.from(node));
  }

  #isStranger(id: ContactId): boolean {
    return !this.#isLiving(id) && !this.#gate.isGuest(id);
  }

  closed({ id }: Contact, how: SessionEnd): void {
    if (!this.#isQuiet && how !== 'idle') this.members.lost(id);
  }

  closing(isLeaving: boolean): Promise<void> | void {
    return isLeaving || this.graceMs ? this.leave(false) : this.stop();
  }

  /** Notifies the members with an open session. They gossip it to the others. `stays`: the node runs on. */
  async leave(stays: boolean): Promise<void> {
    if (hasStates(this.members.me) && this.twins.isPlaced && !this.#isQuiet) await this.#sendLastRows();
    const { id, contact } = this.members.me.contact;
    const grace = this.graceMs ?? this.#list.runs.graces.get(id)?.ms;
    const fields = grace ? { grace } : stays && { stays };
    this.members.leave(fields ? EncodedContact.from({ ...contact, ...fields }) : undefined);
    const notified = this.host.peers().filter(({ id }) => this.#isLiving(id));
    await Promise.all(notified.map((peer) => this.#sendGossip(peer.id)));
    await this.stop();
  }

  /** Hands over an agent's last rows and tombstones, which may not fit into its last message. */
  async #sendLastRows(): Promise<void> {
    const partner = this.antiEntropy.partner();
    if (partner === undefined) return;
    const late = this.#alarms.sleep(LAST_ROWS_MS);
    await Promise.race([this.antiEntropy.compareFully(partner), late]);
  }

  #isLiving(id: ContactId): boolean {
    return isLiving(this.members.list.get(id));
  }

  /** Returns the gossip for a member. Other nodes get none, because it would count as delivered. */
  #news(peer: ContactId, budget: number): MessageBuilder {
    const message = new MessageBuilder(budget);
    const state = this.members.list.get(peer)?.state;
    if (state === undefined || state === 'left' || !this.twins.isPlaced || this.#gate.isGuest(peer))
      return message;
    // Each peer hears of a departure directly, because the one that would pass it on may be leaving too.
    if (this.members.me.state === 'left') message.add({ type: 'claim', claim: this.members.me });
    const ofMembers = this.#rows.size > 0 ? Math.floor(budget * (1 - ROWS_SHARE)) : budget;
    for (const claim of this.members.claimsFor(peer, ofMembers))
      message.add(this.#offers.itemFor(claim, peer));
    this.#rows.put(message, peer);
    if (state !== 'dead') this.antiEntropy.tombstones.put(message, peer, this.members.list.living);
    return message;
  }

  /** Sends gossip in a message of its own. Returns `undefined` if there is none. Never rejects. */
  #sendGossip(id: ContactId): Promise<void> | undefined {
    const contact = this.members.list.get(id)?.contact.contact;
    const { bytes } = this.#news(id, limits.partsBytes);
    if (contact === undefined || bytes === undefined) return undefined;
    return this.host.ask(contact, bytes).then(
      (answer) => {
        if (answer !== undefined) this.#learn(id, readItems(answer));
      },
      // The prober will detect whether the member has ended.
      () => {},
    );
  }

  /** Applies claims and rows. Returns how many of them were new. */
  #learn(peer: ContactId, items: readonly Item[]): number {
    if (this.#gate.isGuest(peer)) return 0;
    let news = 0;
    const offered: number[] = [];
    for (const item of items) {
      if (item.type === 'offer') offered.push(item.fingerprint);
      if (item.type === 'claim') news += this.#hear(peer, item.claim);
      if (item.type === 'grace') this.#list.runs.onGrace(item.grace);
      if (item.type === 'batch') news += this.#apply(peer, item.batch);
      if (item.type === 'has') this.antiEntropy.has(peer, item.position);
      if (item.type === 'tombstoneDigest') {
        const member = this.members.list.get(peer);
        if (member !== undefined) void this.antiEntropy.tombstones.fetch(member.contact, item.digest);
      }
    }
    if (offered.length > 0 && !this.#isQuiet) this.#offers.take(peer, offered);
    return news;
  }

  #hear(peer: ContactId, claim: Claim): number {
    if (this.#admissionFilter.holds(claim, peer) || this.#challenges.holds(claim, peer)) return 0;
    const { list, me } = this.members;
    if (claim.contact.id === me.contact.id) this.twins.heard(claim);
    const before = list.get(claim.contact.id);
    this.members.heard(claim, peer);
    this.#offers.note(claim);
    return list.get(claim.contact.id) === before ? 0 : 1;
  }

  #apply(peer: ContactId, batch: Batch): number {
    const { origin, rows, upTo, part } = batch;
    const { me, list } = this.members;
    // Otherwise rows of a forgotten member would circulate forever.
    if (origin !== CONTROL && list.get(origin) === undefined) return 0;
    if (this.#challenges.has(origin) || this.#isOverruled(batch)) return 0;
    const before = this.#directory.upTo(origin);
    if (this.#lacksStates(batch)) {
      if (upTo > before) this.antiEntropy.wantStates(origin);
      return 0;
    }
    const outcome = origin === me.contact.id ? 'missing' : this.#directory.apply(batch);
    if (outcome === 'missing') this.antiEntropy.has(peer, { origin, number: upTo });
    if (outcome === 'known') this.#rows.knows(peer, origin, upTo);
    if (outcome !== 'applied' && outcome !== 'collected') return 0;
    this.antiEntropy.deliveries.onRows(origin);
    // A whole table also removes rows, so it is forwarded as a whole table.
    if (outcome === 'applied') this.onRows(origin, part === undefined ? before : 0, peer);
    return rows.length;
  }

  /** Whether the rows come from a twin that the listed process has overruled by raising its run. */
  #isOverruled({ origin, upTo }: Batch): boolean {
    const member = this.members.list.get(origin);
    if (member?.contact.contact.born === undefined || member === this.members.me) return false;
    return upTo < (runOf(member) ?? 0) && this.#directory.origin(origin)?.isHidden === false;
  }

  /** Whether the node is or was a member of this cluster. */
  #isKnown(id: ContactId): boolean {
    const { list } = this.members;
    return (list.get(id) ?? list.forgotten(id) ?? this.#list.decisions.admitted(id)) !== undefined;
  }

  /** Answers a `recall`. An unknown node gets only some ids, and its items are ignored. */
  #answerRecall(peer: Contact, items: readonly Item[], budget: number): Uint8Array | undefined {
    const { members } = this;
    if (!this.twins.isPlaced) return undefined;
    const living = members.others().map(({ id }) => id);
    // Stored decisions may be those of a cluster that this node has left.
    const isKnown = this.#isKnown(peer.id) && (living.length > 0 || members.list.get(peer.id) !== undefined);
    if (!isKnown) {
      const ids = companyOf(this.host.runtime, peer.id, living, this.#deps.ties);
      return ids && itemBytes({ type: 'company', ids });
    }
    const message = new MessageBuilder(budget, { type: 'company', ids: [] });
    if (this.#gate.isGuest(peer.id)) return message.bytes;
    this.#learn(peer.id, items);
    // A node that recalls its former peers has no cluster extension yet.
    if (items.some(({ type }) => type === 'claim')) this.met(peer);
    message.add({ type: 'claim', claim: members.me });
    return message.bytes;
  }

  /** Whether a member of an earlier release has forwarded the rows of another agent without their states. */
  #lacksStates({ origin, upTo, hasStates: isWhole, isEvicted }: Batch): boolean {
    if (isWhole || isEvicted) return false;
    const member = this.members.list.get(origin);
    return member !== this.members.me && hasStates(member) && upTo >= (runOf(member) ?? 0);
  }

  #answer(peer: ContactId, item: Item): readonly (Item | Promise<Item>)[] {
    if (item.type === 'ask') {
      const answer = this.#deps.answer(item.contact);
      return answer === undefined ? [] : [answer.then((contact) => ({ type: 'answer', contact }))];
    }
    if (item.type === 'wantClaims') return this.#offers.answer(item.fingerprints);
    return item.type === 'probe' ? [this.#probe(item.id)] : this.antiEntropy.answer(peer, item);
  }

  /** Whether the peer may read the lists. A reader that starts to join has to ask for admission. */
  #mayRead(peer: ContactId, items: readonly Item[]): boolean {
    const gate = this.#gate;
    if (!gate.isGuest(peer)) return true;
    if (!gate.isReader(peer) || items.some(({ type }) => type === 'ask' || type === 'probe')) return false;
    if (!items.some((item) => item.type === 'claim' && item.claim.contact.id === peer)) return true;
    gate.onJoining(peer);
    this.host.judge();
    return false;
  }

  /** Answers a guest's question about its own admission, and nothing else. */
  async #answerGuest(peer: ContactId, items: readonly Item[]): Promise<Uint8Array | undefined> {
    const ask = items.find((item) => item.type === 'ask' && item.contact.id === peer);
    const [answer] = ask === undefined ? [] : this.#answer(peer, ask);
    return answer && itemBytes(await answer);
  }

  #probe(id: ContactId): Promise<Item> {
    return new Promise((resolve) =>
      this.members.pingFor(id, (hasAnswered) => resolve({ type: 'probed', id, hasAnswered })),
    );
  }
}
