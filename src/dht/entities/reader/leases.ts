// Keeps cached results and watches fresh. This is the reader's side; `holder/readers/` is the holder's.
//
// Problem: a cache that only expires is wrong until then, and a shorter lifetime costs searches although nothing changes.
//
// So each result has a lease: the promise of its sources to say when it ends. A source is the session of a holder or a bridge that
// has given the result, or this node's own replicas. Sessions stay open anyway, so a result that does not change costs nothing.
//
// Invariant: a result is served from the cache, or kept by a watch, only until one of its sources sends a notice, ends, or fails a
// renewal. The cache serves nothing for longer than limits.cacheMs, which thus bounds the harm of a lost notice. Nor does it serve
// anything from before a stall of this process (`stalls.ts`).
//
// A notice only ends the lease. The cached contact stays as the arbiter's incumbent, and nobody searches until somebody needs the id.
//
// A host that loses power breaks no connection, so somebody must check it. Use pays for that: a reader renews the leases that its
// finds keep hitting, and a source checks only the hosts of renewed leases. A watch is a result that is always in use. The response
// to a renewal repeats the notices that were lost.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { invariant } from '../../../base/invariant.ts';
import { limits } from '../../../base/limits.ts';
import { mark } from '../../../base/mark.ts';
import { LatestMap } from '../../../base/runtime/latest-map.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import { takeIdsThatFit } from '../../../base/wire/frames.ts';
import type { Renewal } from '../../../base/wire/messages.ts';
import type { Session } from '../../../net/session/session.ts';
import type { OutOfReach } from '../../kademlia/bridges/out-of-reach.ts';
import type { ResolvedOptions } from '../../options.ts';
import { times } from '../../times.ts';
import type { Copy } from '../contacts/copy.ts';
import type { NodeDeps } from '../deps.ts';
import type { Readers } from '../holder/readers/readers.ts';
import type { WatchHooks } from '../hooks.ts';
import { Lease, OWN_REPLICAS, type Source } from './lease.ts';
import { SilentHosts } from './silent-hosts.ts';
import type { Stalls } from './stalls.ts';

export interface LeasesDeps extends Pick<NodeDeps, 'alarms' | 'contacts'> {
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly outOfReach: Pick<OutOfReach, 'isDivided' | 'hasNodes'>;
  readonly bridges: { readonly localNetworks: readonly string[] };
  readonly readers: Pick<Readers, 'renew' | 'passOn'> | undefined;
  readonly watchHooks: WatchHooks;
  readonly stalls: Pick<Stalls, 'lastAt'>;
}

/** A result that no find has used for this long is no longer in use. */
const USE_GAP_MS = limits.cacheMs / 2;

export class Leases {
  readonly #deps: LeasesDeps;
  // The leases that have not ended: those of running searches, those in `#latest`, and those that a watch or a bridge keeps.
  readonly #byId = new LazyMap<ContactId, readonly Lease[]>();
  // The lease of each id's last result, on which the cache rests.
  readonly #latest = new LatestMap<ContactId, Lease>(limits.cacheEntries + limits.misses);
  readonly #silentHosts = new SilentHosts();
  #isRenewing = false;
  /** Which transports the searches of the running watches had to cover. A watch needs a source on each. */
  #sides: Promise<string> | undefined;

  constructor(deps: LeasesDeps) {
    this.#deps = deps;
    deps.contacts.registrations.onChange(({ id }) => this.#outdate(id));
  }

  /** Call it before a search, so that no notice falls between a response and the result. */
  open(id: ContactId, isWatched: boolean): Lease {
    const last = this.#latest.get(id);
    const isInUse = !isWatched && last?.isInUse === true && this.#now - last.usedUntil < USE_GAP_MS;
    const lease = new Lease(id, isWatched, isInUse);
    this.#byId.set(id, this.#byId.get(id)?.concat(lease) ?? [lease]);
    return lease;
  }

  /** Call it after the search, whatever its outcome. */
  close(lease: Lease): void {
    if (!lease.isSettled || lease.hasEnded) this.#drop(lease);
  }

  /** Makes the cache rest on the lease, whose sources are chosen. */
  settle(lease: Lease, result: Copy | undefined): void {
    const now = this.#now;
    lease.settledAt = lease.renewedAt = lease.usedUntil = now;
    if (lease.isWatched) this.#sides ??= this.#currentSides();
    const former = this.#latest.get(lease.id);
    const evicted = this.#latest.set(lease.id, lease);
    lease.silence = this.#silentHosts.record(result, former?.silence, now);
    if (former?.userCount === 0) this.#drop(former);
    if (evicted?.userCount === 0) this.#drop(evicted);
  }

  /** The lease under which the cache may serve the id. The call counts as a use. */
  useCached(id: ContactId, now: number): Lease | undefined {
    const lease = this.#latest.get(id);
    if (lease === undefined || lease.hasEnded || now - lease.settledAt > limits.cacheMs) return undefined;
    if (lease.settledAt < this.#deps.stalls.lastAt(now)) {
      mark('a find passes over a result from before a stall');
      return undefined;
    }
    invariant('a cached result rests on no session that has ended', () =>
      lease.sources.every((source) => source === OWN_REPLICAS || source.endedBy === undefined),
    );
    this.use(lease, now);
    return lease;
  }

  /** Whether the lease's result has a host that still does not respond, as far as searches for its other ids show. */
  isStillSilent({ silence, isCovered }: Lease, now: number): boolean {
    return silence !== undefined && isCovered && this.#silentHosts.stillHolds(silence, now);
  }

  use(lease: Lease, until: number): void {
    if (until > lease.usedUntil) lease.usedUntil = until;
    if (!this.#isRenewing) void this.#renewWhileUsed();
  }

  /** Keeps the lease for a watch, or for the reader of a bridge, even if the cache evicts its result or has a later one. */
  keep(lease: Lease): void {
    lease.userCount++;
  }

  release(lease: Lease): void {
    if (--lease.userCount > 0) return;
    lease.usedUntil = Math.min(lease.usedUntil, this.#now);
    if (this.#latest.get(lease.id) !== lease) this.#drop(lease);
  }

  /** Ends the results that rest on the source: those of the ids, or else all. */
  endAt(source: Source, ids: Iterable<ContactId> = this.#byId.keys()): void {
    for (const id of ids)
      for (const lease of this.#byId.get(id) ?? []) if (lease.endAt(source)) this.#end(lease);
  }

  dropExpired(): void {
    const now = this.#now;
    this.#silentHosts.dropExpired(now);
    for (const lease of this.#latest.values()) {
      if (now - lease.usedUntil <= limits.cacheMs) continue;
      this.#latest.delete(lease.id);
      if (lease.userCount === 0) this.#drop(lease);
    }
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  /** A watch searches again even if it has no lease. */
  #outdate(id: ContactId): void {
    for (const lease of this.#byId.get(id) ?? []) if (lease.isSettled) this.#end(lease);
    this.#deps.watchHooks.onOutdated(id);
  }

  /** The id's other leases last. Bridges rest on each other, and would otherwise pass one notice round for ever. */
  #end(lease: Lease): void {
    this.#drop(lease);
    if (lease.userCount === 0) return;
    this.#deps.watchHooks.onOutdated(lease.id, lease);
    this.#deps.readers?.passOn(lease);
  }

  #drop(lease: Lease): void {
    lease.end();
    const others = this.#byId.get(lease.id)?.filter((other) => other !== lease);
    if (others?.length) this.#byId.set(lease.id, others);
    else this.#byId.delete(lease.id);
  }

  async #renewWhileUsed(): Promise<void> {
    this.#isRenewing = true;
    for (let isUsed = true; isUsed;) {
      await this.#deps.alarms.sleep(times.checkRoundMs);
      const now = this.#now;
      const isRecent = (lease: Lease) => lease.isSettled && lease.usedUntil > now - times.checkRoundMs;
      const used = [...this.#byId.values()].flat().filter(isRecent);
      const watched = used.filter(({ hasWatcher }) => hasWatcher);
      const due = used.filter((lease) => !lease.hasWatcher && lease.isDue(now));
      this.#renew(watched, true);
      this.#renew(due, false);
      if (watched.length > 0) void this.#outdateIfSidesChanged(watched);
      else this.#sides = undefined;
      isUsed = used.length > 0;
    }
    this.#isRenewing = false;
  }

  /** The sources of watches get a renewal even if no id is due. That shows whether they respond. */
  #renew(leases: readonly Lease[], isWatched: boolean): void {
    const now = this.#now;
    const idsBySource = new Map<Source, Set<ContactId>>();
    for (const lease of leases) {
      const isDue = lease.isDue(now);
      for (const source of lease.sources) {
        const ids = idsBySource.get(source) ?? new Set();
        idsBySource.set(source, isDue ? ids.add(lease.id) : ids);
      }
      if (!isDue) continue;
      lease.renewedAt = now;
      lease.isInUse = true;
    }
    for (const [source, ids] of idsBySource) void this.#renewAt(source, ids, isWatched);
  }

  async #renewAt(source: Source, ids: Set<ContactId>, isWatched: boolean): Promise<void> {
    try {
      do {
        const renewal = { isWatched, ids: takeIdsThatFit(ids) };
        const ended =
          source === OWN_REPLICAS ? this.#deps.readers?.renew(source, renewal) : await send(renewal, source);
        this.endAt(source, ended ?? []);
      } while (ids.size > 0);
    } catch {
      this.endAt(source);
    }
  }

  async #outdateIfSidesChanged(watched: readonly Lease[]): Promise<void> {
    const former = this.#sides;
    this.#sides = this.#currentSides();
    if ((await this.#sides) !== (await former)) for (const { id } of watched) this.#outdate(id);
  }

  async #currentSides(): Promise<string> {
    const { outOfReach, bridges } = this.#deps;
    return `${await outOfReach.hasNodes()} ${outOfReach.isDivided} ${bridges.localNetworks}`;
  }
}

/** A failure makes all watches of the source search, so they are more patient than a find. */
async function send(renewal: Renewal, { pending, peer }: Session) {
  const ping = (requestId: number) =>
    ({ type: 'ping', requestId, id: peer?.idBytes as Uint8Array, renewal }) as const;
  const extraMs = renewal.isWatched ? limits.requestFirstMs : 0;
  return (await pending.request(ping, 'pong', { extraMs })).changed;
}
