// The holder's side of notices; `reader/leases.ts` has the design. A holder remembers the readers that have asked about an id: that is a
// grant. When the id's state changes, or one of its hosts comes into doubt, it tells each of these readers once, and forgets them.
//
// Invariant: a response causes at most one notice, and an id that nobody uses causes no check.
//
// A notice can overtake a response that waits for a host. So the grant is made before the copies are read, and the response says
// whether it has ended meanwhile.

import type { ContactId } from '../../../../base/id/contact-id.ts';
import { keyOfId } from '../../../../base/id/key.ts';
import { invariant } from '../../../../base/invariant.ts';
import { limits } from '../../../../base/limits.ts';
import { LEASE_ENDED } from '../../../../base/wire/layout.ts';
import type { Freshness, Renewal } from '../../../../base/wire/messages.ts';
import type { Extensions } from '../../../../net/extensions.ts';
import type { Session } from '../../../../net/session/session.ts';
import { times } from '../../../times.ts';
import { isHostCopy } from '../../contacts/copy.ts';
import type { NodeDeps } from '../../deps.ts';
import { type Lease, OWN_REPLICAS, type Source } from '../../reader/lease.ts';
import type { Leases } from '../../reader/leases.ts';
import { type Entry, type Grant, Grants } from './grants.ts';
import { type Backlog, type Reader, RemoteReader } from './reader.ts';
import { isSameState, type State, stateOf } from './state.ts';
import { UsedHosts, type UsedHostsDeps } from './used-hosts.ts';

export interface ReadersDeps extends UsedHostsDeps, Pick<NodeDeps, 'alarms' | 'routing'> {
  readonly extensions: Pick<Extensions, 'reservedForAbsentHost'>;
  readonly leases: Pick<Leases, 'endAt' | 'keep' | 'release' | 'use'>;
}

/** What a search says about its result. */
export interface Use {
  readonly isInUse: boolean;
  readonly isWatched: boolean;
}

/** Nodes often join together, and share one look at all ids. */
const JOIN_DELAY_MS = 250;

export class Readers {
  readonly #deps: ReadersDeps;
  readonly #grants = new Grants((id, grant) => this.#onGrantEnded(id, grant));
  readonly #usedHosts: UsedHosts;
  readonly #remoteReaders = new WeakMap<Session, RemoteReader>();
  readonly #backlog: Backlog = { size: 0 };
  readonly #ownReader: Reader;
  /** When the hosts of the ids in use are next looked at. Absent while no id is in use. */
  #nextRoundAt: number | undefined;
  #isJoinPending = false;

  constructor(deps: ReadersDeps) {
    this.#deps = deps;
    this.#usedHosts = new UsedHosts(deps);
    this.#ownReader = { reach: undefined, notify: (id) => deps.leases.endAt(OWN_REPLICAS, [id]) };
    deps.contacts.held.onChange = (id) => this.endIfChanged(id);
    deps.contacts.registrations.onChange(({ id }) => this.endIfChanged(id));
    deps.contacts.hosts.onChange = (host) => {
      for (const entry of this.#grants.entriesOfHost(host)) this.#grants.end(entry);
    };
    deps.contacts.hosts.onRegisteredAgain = (id) => this.#end(id);
  }

  get bytes(): Pick<Grants, 'bytesOfFinds' | 'bytesOfWatches'> {
    return this.#grants;
  }

  /**
   * Promises the reader one notice. Call it before the copies are read, and take `renewMs` as the response is made.
   * Returns `undefined` if this node might not see a change.
   */
  grant(id: ContactId, source: Source, use: Use): Pick<Grant, 'renewMs'> | undefined {
    const reader = this.#readerOf(source);
    const state = this.#stateOf(id);
    if (state.copies.length === 0 && !this.#wouldHold(id, reader)) return undefined;
    return this.#add(id, state, reader, use);
  }

  /**
   * Like `grant`, for the result of a search on the reader's behalf. Returns `renewMs`. If the lease might miss a change, a watch
   * gets no grant, so that it keeps searching. A find still gains from the notices that do come.
   */
  grantOnBehalf(lease: Lease, session: Session, use: Use): number | undefined {
    if (!lease.isCovered && use.isWatched) return lease.hasEnded ? LEASE_ENDED : undefined;
    const grant = this.#add(lease.id, this.#stateOf(lease.id), this.#readerOf(session), use, lease);
    return lease.hasEnded ? LEASE_ENDED : grant?.renewMs;
  }

  /**
   * For an id in use that has a backup, accepts only a recent confirmation. Another holder may have found the primary silent, and
   * the reader would otherwise wait for each holder's check in turn. A host that restarts would fail such a check, so its ids are exempt.
   */
  freshnessFor(id: ContactId, freshness: Freshness): Freshness {
    const { contacts } = this.#deps;
    if (freshness.maxAgeMs > limits.cacheMs) return freshness;
    const copies = contacts.copiesOf(id);
    if (copies.length < 2 || copies.some((copy) => contacts.values.mayBeSet(copy))) return freshness;
    if (copies.some((copy) => isHostCopy(copy) && contacts.hosts.isExpectedBack(copy))) return freshness;
    return { ...freshness, maxAgeMs: Math.min(freshness.maxAgeMs, times.checkRoundMs) };
  }

  /** Records that the reader uses the ids. Returns those for which it has no grant. */
  renew(source: Source, { ids, isWatched }: Renewal): readonly ContactId[] {
    const reader = this.#readerOf(source);
    return [...new Set(ids)].filter((id) => {
      this.endIfChanged(id);
      const entry = this.#grants.entryOf(id);
      const grant = entry && this.#grants.grantOf(entry, reader);
      if (entry === undefined || grant === undefined) return true;
      if (isWatched) {
        entry.watchedUntil = grant.until = this.#now + times.leaseMs;
        this.#usedHosts.confirmOldCopies(id);
      }
      this.#use(entry, grant);
      return false;
    });
  }

  endIfChanged(id: ContactId, state?: State): void {
    const entry = this.#grants.entryOf(id);
    if (entry !== undefined && !isSameState(entry.state, state ?? this.#stateOf(id))) this.#grants.end(entry);
  }

  /** A result has ended that this node has found for others. */
  passOn(ended: Lease): void {
    const entry = this.#grants.entryOf(ended.id);
    if (entry !== undefined) this.#grants.end(entry, ({ lease }) => lease === ended);
  }

  /** Somebody may have missed this node's id. And hosts may now announce to it, instead of us. */
  onNodeAdded(id: ContactId): void {
    this.#end(id);
    if (!this.#isJoinPending && this.#grants.bytesOfFinds + this.#grants.bytesOfWatches > 0)
      void this.#endIfNoHolder();
  }

  onSessionClosed(session: Session): void {
    this.#remoteReaders.get(session)?.close();
  }

  dropExpired(): void {
    const now = this.#now;
    for (const entry of this.#grants.entries()) this.#grants.end(entry, ({ until }) => until < now);
    this.#usedHosts.dropExpired();
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  #end(id: ContactId): void {
    const entry = this.#grants.entryOf(id);
    if (entry !== undefined) this.#grants.end(entry);
  }

  #readerOf(source: Source): Reader {
    if (source === OWN_REPLICAS) return this.#ownReader;
    const known = this.#remoteReaders.get(source);
    if (known !== undefined) return known;
    const reader = new RemoteReader(source, this.#backlog, this.#deps);
    if (source.endedBy !== undefined) reader.close();
    this.#remoteReaders.set(source, reader);
    return reader;
  }

  #stateOf(id: ContactId): State {
    const { contacts, extensions } = this.#deps;
    return stateOf(contacts.copiesOf(id), extensions.reservedForAbsentHost(id) !== undefined);
  }

  /** Whether a host would announce the id to this node. Nodes have no replicas, so only a node itself knows its contact. */
  #wouldHold(id: ContactId, { reach }: Reader): boolean {
    const { routing } = this.#deps;
    const key = keyOfId(id);
    return routing.storedContactOf({ key }) === undefined && !routing.isTooFarToHold(key, reach);
  }

  #isHost({ copies }: State): boolean {
    return copies.some(({ host }) => host === this.#deps.self.contact.id);
  }

  #add(id: ContactId, state: State, reader: Reader, use: Use, lease?: Lease): Grant | undefined {
    const now = this.#now;
    this.endIfChanged(id, state);
    this.#grants.makeRoom(now);
    const grant = lease?.hasEnded ? undefined : this.#grants.add(id, state, reader, use.isWatched);
    if (grant === undefined) return undefined;
    grant.until = now + times.leaseMs;
    // Nobody checks this node for its readers, so they must do that if it is a host.
    const checkMs = state.copies.length > 1 ? times.rivalledCheckMs : times.soleCheckMs;
    grant.renewMs = this.#isHost(state) ? checkMs : times.leaseMs;
    if (lease !== undefined) this.#restOn(grant, lease);
    if (use.isInUse) this.#use(this.#grants.entryOf(id) as Entry, grant);
    return grant;
  }

  /** A reader may both watch and find an id. Its grant then keeps the lease of the watch, which lasts longer. */
  #restOn(grant: Grant, lease: Lease): void {
    const { leases } = this.#deps;
    if (grant.lease?.isWatched && !lease.isWatched) return;
    leases.keep(lease);
    if (grant.lease !== undefined) leases.release(grant.lease);
    grant.lease = lease;
  }

  #onGrantEnded(id: ContactId, grant: Grant): void {
    invariant('a grant causes one notice at most', () => grant.renewMs !== LEASE_ENDED);
    grant.renewMs = LEASE_ENDED;
    if (grant.lease !== undefined) this.#deps.leases.release(grant.lease);
    if (grant.until >= this.#now) grant.reader.notify(id);
  }

  /** A use counts for as long as the reader may serve the result. */
  #use(entry: Entry, { until, lease }: Grant): void {
    const usedUntil = until - (times.leaseMs - limits.cacheMs);
    entry.usedUntil = Math.max(entry.usedUntil, usedUntil);
    if (lease !== undefined) this.#deps.leases.use(lease, usedUntil);
    if (this.#nextRoundAt === undefined) void this.#checkWhileUsed();
    this.#checkHosts(entry);
  }

  /** A host that would be due before the next round is checked now. The margin allows for a round that is late. */
  #checkHosts(entry: Entry): void {
    const dueBy = (this.#nextRoundAt as number) - 0.1 * times.checkRoundMs;
    entry.hosts ??= this.#usedHosts.hostsOf(entry.id);
    this.#usedHosts.check(entry.id, entry.hosts, entry.watchedUntil > this.#now, dueBy);
  }

  /** Each round also looks for the changes that have no event: a copy has expired, or the cluster has decided about its host. */
  async #checkWhileUsed(): Promise<void> {
    this.#nextRoundAt = this.#now + times.checkRoundMs;
    for (let isUsed = true; isUsed;) {
      await this.#deps.alarms.sleep(times.checkRoundMs);
      const now = this.#now;
      this.#nextRoundAt = now + times.checkRoundMs;
      const used = [...this.#grants.entries()].filter(({ usedUntil }) => usedUntil > now);
      for (const entry of used) {
        this.endIfChanged(entry.id);
        if (entry.grants !== undefined) this.#checkHosts(entry);
      }
      isUsed = used.length > 0;
    }
    this.#nextRoundAt = undefined;
  }

  async #endIfNoHolder(): Promise<void> {
    const { alarms, routing, options } = this.#deps;
    if (routing.size < options.replicas) return;
    this.#isJoinPending = true;
    await alarms.sleep(JOIN_DELAY_MS);
    this.#isJoinPending = false;
    for (const entry of [...this.#grants.entries()]) {
      const key = keyOfId(entry.id);
      if (this.#isHost(entry.state) || !routing.isTooFarToHold(key)) continue;
      this.#grants.end(entry, ({ reader, lease }) => !lease && routing.isTooFarToHold(key, reader.reach));
    }
  }
}
