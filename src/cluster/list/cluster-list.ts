// The list of a cluster for its readers: the current members and contacts, and each change.

import type { Contact } from '../../base/contracts/contact.ts';
import type { NodeExtensionHost, Staleness } from '../../base/contracts/extension.ts';
import type { ContactId } from '../../base/id/contact-id.ts';
import { checkOptions } from '../../base/option-kinds.ts';
import { wallClock } from '../../base/runtime/wall-clock.ts';
import { EncodedContact } from '../../base/wire/contact-codec.ts';
import type { ControlView } from '../control/control-view.ts';
import { Decisions } from '../control/decisions.ts';
import { type Office, Orders } from '../control/orders.ts';
import type { Row } from '../directory/batch.ts';
import { CONTROL } from '../directory/control-origin.ts';
import { Directory } from '../directory/directory.ts';
import type { Listing, Change as RowChange } from '../directory/merged-contacts.ts';
import type { DirectoryStore } from '../directory/store.ts';
import { clusterLimits } from '../limits.ts';
import { type Member, memberOf } from '../member.ts';
import type { Member as KnownMember, MemberList } from '../members/member-list.ts';
import { jsonOf } from '../wire/contact-json.ts';
import { type ClusterChange, type ClusterNews, replaced } from './changes.ts';
import { Feed, Reader, type ReadOptions } from './feed.ts';
import { graceOf } from './graces.ts';
import { HealthList } from './health-list.ts';
import { Losses, type LossesDeps } from './losses.ts';
import { RowRules } from './row-rules.ts';
import { Runs } from './runs.ts';
import type { ServiceList } from './service-list.ts';
import { Silences, type SilencesDeps } from './silences.ts';
import { type FindSet, WholeSets } from './whole-sets.ts';

export interface PageOptions {
  /** The page begins with the first id after this one. By default it begins with the first of all. */
  readonly after?: string;
  /** The page has at most this many contacts. Default 100. */
  readonly limit?: number;
  /** Another name for `limit`, which takes precedence. */
  readonly most?: number;
  readonly where?: (contact: Contact) => boolean;
}

export interface Page {
  readonly contacts: readonly Contact[];
  /** `after` for the next page; absent on the last one. */
  readonly next?: ContactId | undefined;
}

export interface WatchOptions extends ReadOptions {
  /** Also report entries that warn, fail or are in maintenance. Default false. */
  readonly health?: boolean;
}

/** The kept changes, for callers that serve many readers. */
export type ChangeFeed = Pick<Feed<ClusterChange>, 'last' | 'isEnded' | 'after' | 'onNext'>;

/** `host` and `known` are functions because they are created later. The first change needs them. */
export interface ClusterListDeps {
  readonly host: () => NodeExtensionHost;
  readonly known: () => Pick<MemberList, 'get' | 'living' | typeof Symbol.iterator>;
  readonly findSet: FindSet;
  /** Absent for an observer, which probes nobody, and so loses nobody. */
  readonly members?: SilencesDeps['members'];
  /** True for an agent. A program only passes on which members are lost. */
  readonly keepsLostInstances?: boolean;
  /** A member has become lost, or is no longer so. */
  readonly onVerdict?: (member: ContactId) => void;
  readonly store?: DirectoryStore | undefined;
  /** The control plane has made a decision. `ended`: nodes that are no longer members. */
  readonly onDecided?: (ended: readonly ContactId[]) => void;
  /** Gets the changes of contacts and of their health, once they are in the feed. */
  readonly services?: Pick<ServiceList, 'change' | 'touch' | 'get'>;
  /** A row of the id has changed, whether or not readers see it. */
  readonly onListings?: (id: ContactId, listings: readonly Listing[]) => void;
  readonly onTombstone?: (id: ContactId) => void;
}

/** The fields of the control plane whose changes `watch` reports. */
const REPORTED = ['state', 'cause', 'cluster', 'epoch', 'leader', 'member'] as const;

export class ClusterList {
  readonly directory: Directory;
  readonly rules: RowRules;
  readonly runs: Runs;
  readonly sets: WholeSets;
  readonly silences: Silences | undefined;
  readonly health = new HealthList();
  readonly decisions = new Decisions(
    () => this.#deps.host().runtime.now(),
    (): number => this.directory.upTo(CONTROL),
  );
  readonly orders = new Orders({
    nodeOf: (member) => this.decisions.nodeOf(member),
    addressOf: (node) => this.#deps.known().get(node)?.contact.contact.transport,
  });
  readonly #deps: ClusterListDeps;
  readonly #losses: Losses | undefined;
  readonly #feed = new Feed<ClusterChange>(clusterLimits.feedChanges);
  #control: ControlView = { state: 'none' };
  #office: Office | undefined;

  constructor(deps: ClusterListDeps) {
    this.#deps = deps;
    const merging: Pick<LossesDeps, 'arbitrate' | 'isAdmitted'> = {
      arbitrate: (a, b) => EncodedContact.from(deps.host().arbitrate(a.contact, b.contact)),
      isAdmitted: (origin, contact, known) => this.rules.isAdmitted(origin, contact, known),
    };
    this.directory = new Directory({
      ...merging,
      now: () => deps.host().runtime.now(),
      isHidden: (origin) => this.runs.isHidden(origin),
      isDeleted: (origin, contact, state) => this.rules.isDeleted(origin, contact, state),
      onApplied: (origin) => this.runs.onRows(origin),
      onRows: (rows) => {
        for (const { id } of rows) this.#onListings(id);
        this.#reviewLosses();
      },
      onChange: (changes) => {
        this.#onRows(this.#losses?.forReaders(changes) ?? changes);
        for (const { id } of changes) host().changed(id);
      },
      onDecided: (rows) => this.#onDecided(rows),
      ...(deps.store && { store: deps.store }),
    });
    const { directory } = this;
    const { host, known, onTombstone = () => {} } = deps;
    const isAdmitted = (id: ContactId) =>
      this.decisions.system === undefined || this.decisions.admitted(id) !== undefined;
    this.silences =
      deps.members &&
      new Silences({
        runtime: () => host().runtime,
        members: deps.members,
        directory,
        isAdmitted,
        onVerdicts: (members) => this.#onVerdicts(members),
      });
    if (this.silences !== undefined && deps.keepsLostInstances)
      this.#losses = new Losses({
        ...merging,
        lost: this.silences.lost,
        known,
        directory,
        isSet: (contact) => host().isPart(contact.contact) || this.sets.covers(contact),
        idsOf: (service) => this.#idsOf(service),
        onChange: (changes) => this.#onRows(changes),
      });
    this.runs = new Runs({
      host,
      known,
      directory,
      isAdmitted,
      onGrace: (member) => this.#emit({ type: 'member', member: this.#shown(member) }),
    });
    this.sets = new WholeSets({
      host,
      directory,
      memberCount: () => known().living,
      find: deps.findSet,
      onFound: (change) => this.#emitContact(change),
    });
    this.rules = new RowRules({
      host,
      contactOf: (member) => known().get(member)?.contact,
      refresh: (id) => directory.refresh(id),
      onTombstone,
    });
  }

  /** Starts the change numbers above those of earlier processes, and returns the starting number. */
  start(): number {
    this.#feed.continueAfter(Math.floor(wallClock(this.#deps.host().runtime)) * 1_000);
    return this.#feed.last;
  }

  /** Ends all readers. */
  end(): void {
    this.#feed.end();
    this.runs.stop();
    this.sets.stop();
    this.silences?.stop();
    this.rules.stop();
  }

  members(): readonly Member[] {
    return Array.from(this.#deps.known(), (member) => this.#shown(member));
  }

  /**
   * With a control plane, a member that has left is shown as `dead` until its departure is in the log. A
   * grace period postpones that entry, so such a member is `left` at once.
   */
  #shown(member: KnownMember): Member {
    if (graceOf(member) !== undefined) return memberOf(member, this.runs.graceEndOf(member));
    const isLogged = this.decisions.admitted(member.contact.id) === undefined;
    return memberOf(member.state !== 'left' || isLogged ? member : { ...member, state: 'dead' });
  }

  contacts(): readonly Contact[] {
    return Array.from(this.#all(), ({ contact }) => contact);
  }

  get size(): number {
    return this.directory.visible.size + this.sets.unlisted.size + (this.#losses?.shown.size ?? 0);
  }

  /** The ids that readers see although no row of the directory counts for them. */
  #unlistedIds(): ContactId[] {
    return [...this.sets.unlisted, ...(this.#losses?.shown.keys() ?? [])];
  }

  #get(id: ContactId): EncodedContact | undefined {
    return this.sets.get(id) ?? this.#listed(id);
  }

  #listed(id: ContactId): EncodedContact | undefined {
    return this.directory.find(id) ?? this.#losses?.shown.get(id)?.contact;
  }

  *#all(): Generator<EncodedContact> {
    for (const listed of this.directory.visible.all()) yield this.sets.get(listed.id) ?? listed;
    yield* this.#contactsOf(this.#unlistedIds());
  }

  /** The contacts with ids after `after`, sorted by id. */
  *#inOrder(after: string): Generator<EncodedContact> {
    const unlisted = this.#unlistedIds()
      .filter((id) => id > after)
      .sort();
    let next = 0;
    for (const listed of this.directory.visible.inOrder(after)) {
      while (next < unlisted.length && (unlisted[next] as ContactId) < listed.id)
        yield this.#get(unlisted[next++] as ContactId) as EncodedContact;
      yield this.sets.get(listed.id) ?? listed;
    }
    yield* this.#contactsOf(unlisted.slice(next));
  }

  /** A reader may pause between two contacts, and one may end meanwhile. */
  *#contactsOf(ids: readonly ContactId[]): Generator<EncodedContact> {
    for (const id of ids) {
      const contact = this.#get(id);
      if (contact !== undefined) yield contact;
    }
  }

  *#idsOf(service: string): Generator<ContactId> {
    for (const { id } of this.#deps.services?.get(service).instances ?? []) yield id;
    yield* this.health.idsOf(service);
  }

  *eachAsJson(where?: (contact: Contact) => boolean): Generator<string> {
    for (const encoded of this.#all()) {
      const isWanted = where === undefined || where(encoded.contact);
      if (where !== undefined) encoded.forgetParsed();
      yield isWanted ? jsonOf(encoded) : '';
    }
  }

  get(id: ContactId): Contact | undefined {
    return this.#get(id)?.contact;
  }

  listedParts(id: ContactId): Contact | undefined {
    return this.#listed(id)?.contact;
  }

  /** The living members whose rows make up the listed contact. Rows that have lost to it are left out. */
  hosts(id: ContactId): readonly ContactId[] {
    const listed = this.directory.find(id);
    if (listed === undefined) return [this.#losses?.shown.get(id)?.origin ?? []].flat();
    const counting = this.directory.listings(id).filter(({ status }) => status === 'counts');
    const isMerge = this.directory.isMerge(listed);
    const hasPart = ({ contact }: Listing) =>
      isMerge || contact.equals(listed) || this.#deps.host().isShared(contact.contact, listed.contact);
    return counting.filter(hasPart).map(({ origin }) => origin);
  }

  /** The arbiter's choice among all rows of an id, also those that do not count. */
  latest(id: ContactId): Contact | undefined {
    let latest = this.directory.find(id)?.contact;
    for (const { status, contact } of this.directory.listings(id))
      if (status !== 'counts' && status !== 'refused')
        latest = latest ? this.#deps.host().arbitrate(latest, contact.contact) : contact.contact;
    return latest;
  }

  /**
   * The contact of an id that is withheld from claims: the id is taken, although its host may not confirm
   * that, because the entry is unhealthy or its agent is in a grace period. Implements the extension hook
   * `withheld`.
   */
  withheld(id: ContactId): Contact | undefined {
    const isKept = ({ origin, status }: Listing) =>
      status !== 'deleted' && status !== 'refused' && this.runs.isKept(origin);
    return this.health.get(id)?.contact ?? this.directory.listings(id).find(isKept)?.contact.contact;
  }

  /** Checks a DHT replica against the list. `isCurrent`: the list should be complete. */
  vet(copy: EncodedContact, isCurrent: boolean): Staleness | undefined {
    const { directory, runs } = this;
    if (directory.find(copy.id)?.equals(copy) || this.#deps.known().get(copy.id)) return undefined;
    const listings = directory.listings(copy.id).filter(({ contact }) => contact.equals(copy));
    if (listings.some(({ status }) => status === 'counts')) return undefined;
    // A hidden row does not prove the replica stale: a plain node may now host the same contact at that
    // address.
    if (listings.some(({ status }) => status !== 'hidden' && status !== 'refused')) return 'ended';
    return listings.length > 0 || (isCurrent && directory.isComplete && runs.isOfMember(copy))
      ? 'doubtful'
      : undefined;
  }

  page({ after = '', most = 100, limit = most, where = () => true }: PageOptions): Page {
    const contacts: Contact[] = [];
    let read = 0;
    let last: ContactId | undefined;
    for (const encoded of this.#inOrder(after)) {
      if (contacts.length === limit || read++ === clusterLimits.contactsReadForPage)
        return { contacts, next: last };
      last = encoded.id;
      const { contact } = encoded;
      if (where(contact)) contacts.push(contact);
      encoded.forgetParsed();
    }
    return { contacts };
  }

  get changes(): ChangeFeed {
    return this.#feed;
  }

  watch(options: WatchOptions): AsyncIterableIterator<ClusterChange, undefined> {
    checkOptions('watch', options, { after: 'number', signal: 'signal', health: 'boolean' });
    const { health = false } = options;
    const all = (): ClusterChange => {
      const orders = this.orders.all;
      return {
        type: 'all',
        number: this.#feed.last,
        members: this.members(),
        contacts: this.contacts(),
        ...(this.sets.partial.size > 0 && { partial: [...this.sets.partial] }),
        ...(health && { unhealthy: this.health.all() }),
        ...(orders.length > 0 && { orders }),
        ...(this.#office && { office: this.#office }),
      };
    };
    return new Reader(this.#feed, all, { ...options, isWanted: ({ type }) => health || type !== 'health' });
  }

  /** The contact of this member has changed. */
  onOwn(member: KnownMember, before: KnownMember): void {
    if (member.state !== 'left' && !before.contact.equals(member.contact))
      this.#emit({ type: 'member', member: memberOf(member) });
  }

  /** Another member has changed. `member` is absent if it was forgotten. */
  onMember(member: KnownMember | undefined, before: KnownMember | undefined): void {
    const { contact } = (member ?? before) as KnownMember;
    if (member !== undefined) this.runs.beginGrace(member, before);
    if (member === undefined) this.#emit({ type: 'forgotten', member: this.#shown(before as KnownMember) });
    else if (before?.state !== member.state || !before.contact.equals(member.contact))
      this.#emit({ type: 'member', member: this.#shown(member) });
    this.silences?.onMember(member, before);
    this.#losses?.onMember();
    if (member === undefined) this.runs.onForgotten(contact.id);
    else this.runs.onMember(member, before);
    this.#reviewLosses();
  }

  #reviewLosses(): void {
    this.silences?.review();
    this.#losses?.review();
  }

  #onVerdicts(members: readonly ContactId[]): void {
    for (const member of members) {
      this.#losses?.onVerdict(member);
      this.#deps.onVerdict?.(member);
    }
    this.#losses?.review();
  }

  #onListings(id: ContactId): void {
    const listings = this.directory.listings(id);
    const before = this.health.get(id)?.contact;
    const changed = this.health.refresh(id, listings);
    if (changed !== undefined) {
      const change = this.#emit({ type: 'health', ...changed });
      if (before !== undefined) replaced.set(change, EncodedContact.from(before));
      for (const service of new Set([before?.service, changed.contact.service]))
        if (typeof service === 'string') this.#deps.services?.touch(service, change.number);
    }
    this.sets.onListings(id);
    this.#losses?.touch(before?.service);
    this.#losses?.onListings(id, listings);
    this.#deps.onListings?.(id, listings);
  }

  #onDecided(rows: readonly Row[]): void {
    const cluster = this.decisions.system?.cluster;
    const ended = this.decisions.take(rows);
    for (const id of ended) {
      const member = this.#deps.known().get(id);
      if (member?.state === 'left') this.#emit({ type: 'member', member: memberOf(member) });
    }
    this.runs.onDecided();
    this.#reviewLosses();
    const orders = this.orders.take(rows, cluster === this.decisions.system?.cluster);
    for (const order of orders.changed) this.#emit({ type: 'order', order });
    for (const name of orders.ended) this.#emit({ type: 'disbanded', name });
    this.#onOffice();
    this.#deps.onDecided?.(ended);
  }

  /** Present if this node is the herald of an order, as far as it knows. */
  get office(): Office | undefined {
    return this.#office;
  }

  #onOffice(): void {
    // A member that the control plane has removed is not told when another herald replaces it.
    const isOutside = this.#control.state === 'guest' || this.#control.state === 'refused';
    const office = isOutside ? undefined : this.orders.officeOf(this.#deps.host().contact.id as ContactId);
    const before = this.#office;
    if (office?.order === before?.order && office?.term === before?.term) return;
    this.#office = office;
    if (before !== undefined) this.#emit({ type: 'dismissed', office: before });
    if (office !== undefined) this.#emit({ type: 'appointed', office });
  }

  /** Reports the control plane if it has changed. */
  onControl(control: ControlView): void {
    const isSame = REPORTED.every((name) => control[name] === this.#control[name]);
    this.#control = control;
    if (!isSame) this.#emit({ type: 'control', control });
    this.#onOffice();
  }

  #onRows(changes: readonly RowChange[]): void {
    // Each change of the directory gets a number, even if a set stays the same: readers of `listedParts` rely on that.
    for (const change of changes) this.#emitContact(this.sets.onChange(change));
    this.#deps.services?.change(changes, this.#feed.last);
    // A parsed contact takes ten times the memory of its bytes, and few are read.
    for (const { contact } of changes) contact?.forgetParsed();
  }

  #emitContact({ id, before, contact }: RowChange): void {
    if (contact !== undefined) {
      const news = { type: 'registered', contact: contact.contact } as const;
      const change = this.#emit(this.sets.partial.has(id) ? { ...news, isPartial: true } : news);
      if (before !== undefined) replaced.set(change, before);
    } else if (before !== undefined) this.#emit({ type: 'ended', contact: before.contact });
  }

  #emit(news: ClusterNews): ClusterChange {
    // A spread that adds a field would give each change a hidden class of its own.
    const change = Object.assign({}, news, { number: this.#feed.last + 1 });
    this.#feed.push(change);
    return change;
  }
}
