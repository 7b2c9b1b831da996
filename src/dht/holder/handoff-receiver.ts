// Receives replicas from other holders, and stores each one only after its host has confirmed it. A replica
// that is still waiting is not served, but it keeps this node from saying "not found" or granting a claim.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { RateLimit } from '../../base/runtime/rate-limit.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { HandedOver } from '../../base/wire/messages.js';
import {
  type Confirmation,
  copyToStore,
  type HostCopy,
  hasOwnAddress,
  hostKeyOf,
  unconfirmedCopy,
} from '../contacts/copy.js';
import { times } from '../times.js';

export interface HandoffReceiverDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  readonly heldBytes?: number | undefined;
  /** Whether this node should hold the contact but does not yet. */
  readonly isWanted: (contact: EncodedContact, isFromClosingNode: boolean) => boolean;
  readonly isJoining?: () => boolean;
  /** Called for each wanted contact that may be a merge: one that the arbiter made from several contacts. */
  readonly onPossibleMerge?: (contact: EncodedContact) => void;
  /** Called for each replica that is queued for confirmation. */
  readonly onQueued?: (id: ContactId, isFromClosingNode: boolean) => void;
  readonly askHost: (copy: HostCopy) => Promise<Confirmation>;
  /** Asks the host to confirm the copy, but stops waiting after `waitMs`. */
  readonly askHostWithin: (copy: HostCopy, waitMs: number) => Promise<Confirmation>;
  readonly store: (copy: HostCopy) => void;
}

/** A host, and the replicas that it has yet to confirm. */
interface Host {
  readonly key: string;
  readonly unconfirmedCopies: Map<ContactId, HostCopy>;
  failedAttempts: number;
  /** How long the host may be unresponsive before its replicas are ignored: at least their longest lease. */
  maxSilenceMs: number;
  /** When the first unanswered request to the host was sent. */
  silentSince?: number | undefined;
  /** Whether a find has let this host skip the queue. */
  maySkipQueue?: boolean;
}

/** A busy or unreachable host is retried with exponential backoff, for two and a half minutes in all. */
const ATTEMPTS = 6;
const FIRST_BACKOFF_MS = 5_000;
/**
 * Asking a host occupies one of the concurrency slots for at least this long. That limits how many dials per
 * second a peer can cause by handing off replicas.
 */
const MIN_SLOT_MS = (1_000 * limits.claimsAtOnce) / limits.verificationsPerSecond;

/** The most copies to ask one host about at once. A larger batch would delay finds that need the same host. */
const COPIES_PER_BATCH = 96;
/**
 * A joining node that has few replicas queued waits this long before it asks their hosts, so that one PING can
 * confirm replicas from several senders. A replica that a find needs is confirmed at once.
 */
const GATHER_MS = 2_000;
const GATHER_BELOW_BYTES = limits.handedBytes / 8;
/** A find can have a host asked ahead of the queue. That is rate-limited, with bursts of this many hosts. */
const QUEUE_SKIP_BURST = 100;

export class HandoffReceiver {
  /** The capacity for unconfirmed replicas. It scales with the option `heldBytes`. */
  readonly maxBytes: number;
  readonly #deps: HandoffReceiverDeps;
  // The hosts that have replicas to confirm. Those replicas take at most `maxBytes` in all.
  readonly #hosts = new LazyMap<string, Host>();
  // Those of the hosts that are waiting for their turn to be asked.
  readonly #hostsToAsk = new Set<Host>();
  // For each id, the hosts that have yet to confirm a replica of it: one entry per unconfirmed replica.
  readonly #hostsByContactId = new LazyMap<ContactId, readonly Host[]>();
  readonly #queueSkipLimit = new RateLimit(QUEUE_SKIP_BURST, limits.verificationsPerSecond);
  #queuedBytes = 0;
  #hostsBeingAsked = 0;
  #gatherAlarm: Alarm | undefined;
  #isClosed = false;

  constructor(deps: HandoffReceiverDeps) {
    this.#deps = deps;
    this.maxBytes = limits.handedBytes * Math.max(1, (deps.heldBytes ?? 0) / limits.heldBytes);
  }

  /** The number of ids with unconfirmed replicas. */
  get size(): number {
    return this.#hostsByContactId.size;
  }

  ids(): Iterable<ContactId> {
    return this.#hostsByContactId.keys();
  }

  /** The unconfirmed replicas of the id. */
  unconfirmedCopiesOf(id: ContactId): readonly HostCopy[] {
    return this.#unexpiredCopiesOf(this.#hostsByContactId.get(id) ?? [], id);
  }

  /**
   * The id's replicas that their hosts can still be expected to confirm. While there are any, this node must not
   * answer "not found".
   */
  copiesStillAwaited(id: ContactId): readonly HostCopy[] {
    const hosts = this.#hostsByContactId.get(id)?.filter((host) => !this.#isSilentTooLong(host)) ?? [];
    return this.#unexpiredCopiesOf(hosts, id);
  }

  /**
   * Has the id's waiting replicas confirmed ahead of the queue, within a rate limit. Resolves when their hosts
   * have responded, or after `waitMs`.
   */
  confirmNow(id: ContactId, waitMs: number): Promise<unknown> {
    const hosts = this.#hostsByContactId.get(id) ?? [];
    return Promise.all(hosts.map((host) => this.#askAheadOfQueue(host, id, waitMs)));
  }

  /** Asks the host to confirm its replica of the id. Returns `undefined` if there is nothing to wait for. */
  #askAheadOfQueue(host: Host, id: ContactId, waitMs: number): Promise<unknown> | undefined {
    if (!this.#tryToSkipQueue(host)) return undefined;
    const copy = host.unconfirmedCopies.get(id) as HostCopy;
    const storedOrDropped = this.#confirmCopy(host, copy);
    // Do not wait for a host that has long been unresponsive. If it is back, the next find sees the result.
    if (this.#isSilentTooLong(host)) return undefined;
    return this.#deps.askHostWithin(copy, waitMs).then(({ type }) => {
      const hasAnsweredInTime = type !== 'silent' && type !== 'trusted';
      return hasAnsweredInTime ? storedOrDropped : undefined;
    });
  }

  /** A host counts against the rate limit only the first time that it skips the queue. */
  #tryToSkipQueue(host: Host): boolean {
    if (!host.maySkipQueue) host.maySkipQueue = this.#queueSkipLimit.take(this.#deps.now());
    return host.maySkipQueue;
  }

  /** Forgets the replicas of the id that have ended. */
  drop(id: ContactId, hasEnded: (copy: HostCopy) => boolean): void {
    for (const host of this.#hostsByContactId.get(id) ?? [])
      if (hasEnded(host.unconfirmedCopies.get(id) as HostCopy)) this.#forgetReplica(host, id);
  }

  /**
   * Queues replicas for confirmation, except those without an address. Returns false, and takes none, if there is no
   * room for them all.
   */
  enqueue(handedOver: readonly HandedOver[], isFromClosingNode = false): boolean {
    const bytes = handedOver.reduce((sum, { contact }) => sum + memoryBytesOf(contact), 0);
    if (!this.#makeRoom(bytes)) return false;
    for (const [i, replica] of handedOver.entries()) {
      this.#enqueueIfWanted(replica, handedOver[i + 1], isFromClosingNode);
      replica.contact.forgetParsed();
    }
    const shouldWaitForMore = this.#deps.isJoining?.() && this.#queuedBytes < GATHER_BELOW_BYTES;
    if (shouldWaitForMore) this.#askQueuedHostsLater();
    else this.#askQueuedHosts();
    return true;
  }

  #enqueueIfWanted(
    replica: HandedOver,
    nextReplica: HandedOver | undefined,
    isFromClosingNode: boolean,
  ): void {
    const { contact, ttlSeconds, origin } = replica;
    const expiresAt = this.#deps.now() + Math.min(1_000 * ttlSeconds, limits.registrationMs);
    const isAlreadyQueued = this.unconfirmedCopiesOf(contact.id).some((copy) => copy.contact.equals(contact));
    if (isAlreadyQueued || !this.#deps.isWanted(contact, isFromClosingNode)) return;
    if (mayBeMerge(replica, nextReplica)) this.#deps.onPossibleMerge?.(contact);
    if (contact.addresses.length === 0) return;
    this.#addReplica(unconfirmedCopy(contact, expiresAt, origin));
    this.#deps.onQueued?.(contact.id, isFromClosingNode);
  }

  close(): void {
    this.#isClosed = true;
    this.#hosts.clear();
    this.#hostsByContactId.clear();
    this.#hostsToAsk.clear();
  }

  /** The unexpired replicas of the id that wait for these hosts. */
  #unexpiredCopiesOf(hosts: readonly Host[], id: ContactId): readonly HostCopy[] {
    const now = this.#deps.now();
    return hosts
      .map((host) => host.unconfirmedCopies.get(id) as HostCopy)
      .filter(({ expiresAt }) => expiresAt > now);
  }

  /** Whether the host has been unresponsive for so long that its waiting replicas are ignored. */
  #isSilentTooLong(host: Host): boolean {
    return this.#hasBeenSilentFor(host, host.maxSilenceMs);
  }

  #hasBeenSilentFor({ silentSince }: Host, ms: number): boolean {
    return silentSince !== undefined && this.#deps.now() - silentSince >= ms;
  }

  /** Returns whether `bytes` more fit, if necessary after evicting the replicas of unresponsive hosts. */
  #makeRoom(bytes: number): boolean {
    const hasRoom = () => this.#queuedBytes + bytes <= this.maxBytes;
    if (hasRoom()) return true;
    for (const host of this.#hosts.values()) {
      // A long lease does not delay the eviction, because the replica's sender could have made the lease up.
      if (!this.#hasBeenSilentFor(host, times.silentNodeMs)) continue;
      for (const id of host.unconfirmedCopies.keys()) this.#forgetReplica(host, id);
    }
    return hasRoom();
  }

  /** Queues a replica for confirmation by its host, in place of any earlier one with the same id and host. */
  #addReplica(copy: HostCopy): void {
    const { contact } = copy;
    const hostKey = hostKeyOf(contact, copy.host);
    const host = this.#hosts.get(hostKey) ?? this.#addHost(hostKey);
    host.maxSilenceMs = Math.max(host.maxSilenceMs, copy.leaseMs ?? 0);
    this.#forgetReplica(host, contact.id);
    host.unconfirmedCopies.set(contact.id, copy);
    const otherHosts = this.#hostsByContactId.get(contact.id) ?? [];
    this.#hostsByContactId.set(contact.id, [...otherHosts, host]);
    this.#queuedBytes += memoryBytesOf(contact);
  }

  #addHost(key: string): Host {
    const host: Host = {
      key,
      unconfirmedCopies: new Map(),
      failedAttempts: 0,
      maxSilenceMs: times.silentNodeMs,
    };
    this.#hostsToAsk.add(host);
    this.#hosts.set(key, host);
    return host;
  }

  #askQueuedHostsLater(): void {
    this.#gatherAlarm ??= this.#deps.alarms.after(GATHER_MS, () => {
      this.#gatherAlarm = undefined;
      this.#askQueuedHosts();
    });
  }

  /** Starts asking as many queued hosts as the concurrency limit allows. */
  #askQueuedHosts(): void {
    for (const host of this.#hostsToAsk) {
      if (this.#isClosed || this.#hostsBeingAsked >= limits.claimsAtOnce) return;
      this.#hostsToAsk.delete(host);
      void this.#askHost(host);
    }
  }

  /** Asks a host about its waiting replicas. Then forgets the host, or queues it again if replicas remain. */
  async #askHost(host: Host): Promise<void> {
    this.#hostsBeingAsked++;
    const [hasAnsweredAll] = await Promise.all([
      this.#confirmAllOf(host),
      this.#deps.alarms.sleep(MIN_SLOT_MS),
    ]);
    this.#hostsBeingAsked--;
    if (this.#isClosed) return;
    if (!hasAnsweredAll) this.#retryLaterOrGiveUp(host);
    // The host has answered everything, but more of its replicas may have arrived during the wait.
    else if (host.unconfirmedCopies.size > 0) this.#hostsToAsk.add(host);
    else this.#forgetHost(host);
    this.#askQueuedHosts();
  }

  #retryLaterOrGiveUp(host: Host): void {
    host.failedAttempts++;
    if (host.failedAttempts >= ATTEMPTS && this.#isSilentTooLong(host)) {
      this.#forgetHost(host);
      return;
    }
    const backoffMs = FIRST_BACKOFF_MS * 2 ** (Math.min(host.failedAttempts, ATTEMPTS) - 1);
    this.#deps.alarms.after(backoffMs, () => {
      this.#hostsToAsk.add(host);
      this.#askQueuedHosts();
    });
  }

  /** Stores the replicas that the host confirms. Resolves to false if the host must be asked again later. */
  async #confirmAllOf(host: Host): Promise<boolean> {
    while (host.unconfirmedCopies.size > 0 && !this.#isClosed) {
      const batch: Promise<boolean>[] = [];
      for (const copy of host.unconfirmedCopies.values()) {
        batch.push(this.#confirmCopy(host, copy));
        if (batch.length === COPIES_PER_BATCH) break;
      }
      const hasAnsweredAll = (await Promise.all(batch)).every(Boolean);
      if (!hasAnsweredAll) return false;
    }
    return true;
  }

  /** Asks the host about one copy, then stores or drops the copy. Resolves to false if the host is unresponsive. */
  async #confirmCopy(host: Host, copy: HostCopy): Promise<boolean> {
    const { id } = copy.contact;
    const askedAt = this.#deps.now();
    const confirmation = await this.#deps.askHost(copy);
    if (mayAnswerLater(confirmation, copy)) {
      host.silentSince ??= askedAt;
      return false;
    }
    host.silentSince = undefined;
    if (confirmation.type === 'confirmed' && !this.#isClosed) this.#deps.store(copyToStore(confirmation));
    if (host.unconfirmedCopies.get(id) === copy) this.#forgetReplica(host, id);
    return true;
  }

  #forgetReplica(host: Host, id: ContactId): void {
    const copy = host.unconfirmedCopies.get(id);
    if (copy === undefined) return;
    host.unconfirmedCopies.delete(id);
    const otherHosts = this.#hostsByContactId.get(id)?.filter((other) => other !== host) ?? [];
    if (otherHosts.length > 0) this.#hostsByContactId.set(id, otherHosts);
    else this.#hostsByContactId.delete(id);
    this.#queuedBytes -= memoryBytesOf(copy.contact);
  }

  #forgetHost(host: Host): void {
    for (const id of host.unconfirmedCopies.keys()) this.#forgetReplica(host, id);
    this.#hosts.delete(host.key);
  }
}

/** Whether the copy's host has not responded, but could still be running. */
function mayAnswerLater(confirmation: Confirmation, copy: HostCopy): boolean {
  if (confirmation.type !== 'silent') return false;
  // If the host's own address refuses the connection, the host has exited.
  const hasExited = confirmation.isRefused && hasOwnAddress(copy.contact);
  return !hasExited;
}

/** Whether the arbiter may have made this replica by merging the contacts of several hosts. */
function mayBeMerge({ contact, origin }: HandedOver, nextReplica: HandedOver | undefined): boolean {
  // No host has registered a merged contact, so its time of registration is 0.
  if (origin !== undefined) return origin.stamp === 0;
  // Older disgover versions send no origin. They list a merged contact ahead of the id's other contacts.
  return nextReplica?.contact.id === contact.id;
}

function memoryBytesOf({ bytes }: EncodedContact): number {
  return bytes.length + limits.heldEntryOverheadBytes;
}
