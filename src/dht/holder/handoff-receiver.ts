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
  readonly onOffered?: (contact: EncodedContact) => void;
  /** Called for each replica that is queued for confirmation. */
  readonly onWaiting?: (id: ContactId, isFromClosingNode: boolean) => void;
  readonly ask: (copy: HostCopy) => Promise<Confirmation>;
  /** See `HostChecks.askWithin`. */
  readonly askWithin: (copy: HostCopy, waitMs: number) => Promise<Confirmation>;
  readonly hold: (copy: HostCopy) => void;
}

/** A host, and the replicas that it has yet to confirm. */
interface Host {
  readonly key: string;
  readonly waiting: Map<ContactId, HostCopy>;
  attempts: number;
  /**
   * After the host has been unresponsive for this long, this node ignores its waiting replicas and can answer "not
   * found". It is at least as long as the longest lease of those replicas.
   */
  writeOffMs: number;
  /** When the first unanswered request to the host was sent. */
  silentSince?: number | undefined;
  /** Whether a find has let this host skip the queue. */
  isHurried?: boolean;
}

/** A busy or unreachable host is retried with exponential backoff, for two and a half minutes in all. */
const ATTEMPTS = 6;
const FIRST_PAUSE_MS = 5_000;
/**
 * Asking a host occupies one of the concurrency slots for at least this long. That limits how many dials per
 * second a peer can cause by handing off replicas.
 */
const MIN_SLOT_MS = (1_000 * limits.claimsAtOnce) / limits.verificationsPerSecond;

/** The most copies to ask one host about at once. A larger batch would delay finds that need the same host. */
const ASKED_AT_ONCE = 96;
/**
 * A joining node that has few replicas queued waits this long before it asks their hosts, so that one PING can
 * confirm replicas from several senders. A replica that a find needs is confirmed at once.
 */
const GATHER_MS = 2_000;
const SMALL_SHARE_BYTES = limits.handedBytes / 8;
/** A find can have a host asked ahead of the queue. That is rate-limited, with bursts of this many hosts. */
const HURRIED_AT_ONCE = 100;

export class HandoffReceiver {
  /** The capacity for unconfirmed replicas. It scales with the option `heldBytes`. */
  readonly maxBytes: number;
  readonly #deps: HandoffReceiverDeps;
  // The hosts with waiting replicas, by `hostKeyOf`. Those replicas take at most `maxBytes` in all.
  readonly #hosts = new LazyMap<string, Host>();
  // The queue of hosts to ask: a subset of `#hosts`.
  readonly #hostsToAsk = new Set<Host>();
  // For each id, the hosts that have yet to confirm a replica of it. `maxBytes` limits its size too.
  readonly #hostsOf = new LazyMap<ContactId, readonly Host[]>();
  readonly #hurryLimit = new RateLimit(HURRIED_AT_ONCE, limits.verificationsPerSecond);
  #bytes = 0;
  #hostsBeingAsked = 0;
  #gathering: Alarm | undefined;
  #isClosed = false;

  constructor(deps: HandoffReceiverDeps) {
    this.#deps = deps;
    this.maxBytes = limits.handedBytes * Math.max(1, (deps.heldBytes ?? 0) / limits.heldBytes);
  }

  /** The number of ids with unconfirmed replicas. */
  get size(): number {
    return this.#hostsOf.size;
  }

  ids(): Iterable<ContactId> {
    return this.#hostsOf.keys();
  }

  /** The unconfirmed replicas of the id. */
  unconfirmedCopiesOf(id: ContactId): readonly HostCopy[] {
    return this.#copiesAt(this.#hostsOf.get(id) ?? [], id);
  }

  /**
   * The unconfirmed replicas of the id, except those of long unresponsive hosts. While there are any, this node
   * must not answer "not found".
   */
  inDoubt(id: ContactId): readonly HostCopy[] {
    return this.#copiesAt(this.#hostsOf.get(id)?.filter((host) => !this.#isWrittenOff(host)) ?? [], id);
  }

  /**
   * Has the id's waiting replicas confirmed ahead of the queue, within a rate limit. Resolves when their hosts
   * have responded, or after `waitMs`.
   */
  confirm(id: ContactId, waitMs: number): Promise<unknown> {
    const asked = (this.#hostsOf.get(id) ?? []).map((host) => {
      const copy = host.waiting.get(id) as HostCopy;
      host.isHurried ||= this.#hurryLimit.take(this.#deps.now());
      if (!host.isHurried) return undefined;
      const stored = this.#askAbout(host, copy);
      // Do not wait for a host that has long been unresponsive. If it is back, the next find sees the result.
      if (this.#isWrittenOff(host)) return undefined;
      // `silent` and `trusted` mean that the host has not answered about this copy in time, so stop waiting.
      // Otherwise wait until `#askAbout` has stored or dropped the copy.
      return this.#deps
        .askWithin(copy, waitMs)
        .then(({ type }) => type === 'silent' || type === 'trusted' || stored);
    });
    return Promise.all(asked);
  }

  /** Forgets the replicas of the id that have ended. */
  drop(id: ContactId, hasEnded: (copy: HostCopy) => boolean): void {
    for (const host of this.#hostsOf.get(id) ?? [])
      if (hasEnded(host.waiting.get(id) as HostCopy)) this.#forgetReplica(host, id);
  }

  /**
   * Queues replicas for confirmation, except those without an address. Returns false, and takes none, if there is no
   * room for them all.
   */
  enqueue(handedOver: readonly HandedOver[], isFromClosingNode = false): boolean {
    if (!this.#makeRoom(handedOver.reduce((sum, { contact }) => sum + memoryBytesOf(contact), 0)))
      return false;
    for (const [i, { contact, ttlSeconds, origin }] of handedOver.entries()) {
      const until = this.#deps.now() + Math.min(1_000 * ttlSeconds, limits.registrationMs);
      const isWaiting = this.unconfirmedCopiesOf(contact.id).some((copy) => copy.contact.equals(contact));
      if (!isWaiting && this.#deps.isWanted(contact, isFromClosingNode)) {
        // No host has registered a merged set, so its stamp (time of registration) is 0. Older disgover versions
        // send no stamps. They list the merge first, so the sign is that the next contact has the same id.
        const mayBeMerge = origin ? origin.stamp === 0 : handedOver[i + 1]?.contact.id === contact.id;
        if (mayBeMerge) this.#deps.onOffered?.(contact);
        if (contact.addresses.length > 0)
          this.#add(unconfirmedCopy(contact, until, origin), isFromClosingNode);
      }
      contact.forgetParsed();
    }
    if (this.#deps.isJoining?.() && this.#bytes < SMALL_SHARE_BYTES) this.#askQueuedHostsLater();
    else this.#askQueuedHosts();
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#hosts.clear();
    this.#hostsOf.clear();
    this.#hostsToAsk.clear();
  }

  /** The unexpired replicas of the id that wait for these hosts. */
  #copiesAt(hosts: readonly Host[], id: ContactId): readonly HostCopy[] {
    const now = this.#deps.now();
    return hosts.map(({ waiting }) => waiting.get(id) as HostCopy).filter(({ until }) => until > now);
  }

  /** Whether the host has been unresponsive for so long that its waiting replicas are ignored. */
  #isWrittenOff({ silentSince = Number.POSITIVE_INFINITY, writeOffMs }: Host): boolean {
    return this.#deps.now() - silentSince >= writeOffMs;
  }

  /**
   * Returns whether `bytes` more fit, if necessary after evicting the replicas of hosts that have long been
   * unresponsive. A long lease does not protect a replica here, because the sender could have made it up.
   */
  #makeRoom(bytes: number): boolean {
    const hasRoom = () => this.#bytes + bytes <= this.maxBytes;
    if (hasRoom()) return true;
    for (const host of this.#hosts.values()) {
      if (!this.#isWrittenOff({ ...host, writeOffMs: times.silentNodeMs })) continue;
      for (const id of host.waiting.keys()) this.#forgetReplica(host, id);
    }
    return hasRoom();
  }

  /** Queues a replica for confirmation by its host, in place of any earlier one with the same id and host. */
  #add(copy: HostCopy, isFromClosingNode: boolean): void {
    const { contact } = copy;
    const key = hostKeyOf(contact, copy.host);
    const host = this.#hosts.get(key) ?? {
      key,
      waiting: new Map(),
      attempts: 0,
      writeOffMs: times.silentNodeMs,
    };
    host.writeOffMs = Math.max(host.writeOffMs, copy.leaseMs ?? 0);
    if (!this.#hosts.has(key)) this.#hostsToAsk.add(host);
    this.#hosts.set(key, host);
    this.#forgetReplica(host, contact.id);
    host.waiting.set(contact.id, copy);
    this.#hostsOf.set(contact.id, [...(this.#hostsOf.get(contact.id) ?? []), host]);
    this.#bytes += memoryBytesOf(contact);
    this.#deps.onWaiting?.(contact.id, isFromClosingNode);
  }

  #askQueuedHostsLater(): void {
    this.#gathering ??= this.#deps.alarms.after(GATHER_MS, () => {
      this.#gathering = undefined;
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
    const [isDone] = await Promise.all([this.#confirmAllOf(host), this.#deps.alarms.sleep(MIN_SLOT_MS)]);
    this.#hostsBeingAsked--;
    if (this.#isClosed) return;
    // Even if the host has answered everything, more of its replicas may have arrived during the wait.
    if (isDone && host.waiting.size > 0) this.#hostsToAsk.add(host);
    else if (isDone || (++host.attempts >= ATTEMPTS && this.#isWrittenOff(host))) this.#forgetHost(host);
    else {
      const backoffMs = FIRST_PAUSE_MS * 2 ** (Math.min(host.attempts, ATTEMPTS) - 1);
      this.#deps.alarms.after(backoffMs, () => this.#retry(host));
    }
    this.#askQueuedHosts();
  }

  #retry(host: Host): void {
    this.#hostsToAsk.add(host);
    this.#askQueuedHosts();
  }

  /** Stores the replicas that the host confirms. Resolves to false if the host must be asked again later. */
  async #confirmAllOf(host: Host): Promise<boolean> {
    while (host.waiting.size > 0 && !this.#isClosed) {
      const asked: Promise<boolean>[] = [];
      for (const copy of host.waiting.values()) {
        asked.push(this.#askAbout(host, copy));
        if (asked.length === ASKED_AT_ONCE) break;
      }
      if ((await Promise.all(asked)).includes(false)) return false;
    }
    return true;
  }

  /**
   * Asks the host about one copy, and stores the copy if it is confirmed. Resolves to false if the host is
   * unresponsive. If the host's own address refuses the connection, the host has exited, and the copy is dropped.
   */
  async #askAbout(host: Host, copy: HostCopy): Promise<boolean> {
    const { id } = copy.contact;
    const askedAt = this.#deps.now();
    const confirmation = await this.#deps.ask(copy);
    if (confirmation.type === 'silent' && !(confirmation.isRefused && hasOwnAddress(copy.contact))) {
      host.silentSince ??= askedAt;
      return false;
    }
    host.silentSince = undefined;
    if (confirmation.type === 'confirmed' && !this.#isClosed) this.#deps.hold(copyToStore(confirmation));
    if (host.waiting.get(id) === copy) this.#forgetReplica(host, id);
    return true;
  }

  #forgetReplica(host: Host, id: ContactId): void {
    const before = host.waiting.get(id);
    if (before === undefined) return;
    host.waiting.delete(id);
    const others = this.#hostsOf.get(id)?.filter((other) => other !== host) ?? [];
    if (others.length > 0) this.#hostsOf.set(id, others);
    else this.#hostsOf.delete(id);
    this.#bytes -= memoryBytesOf(before.contact);
  }

  #forgetHost(host: Host): void {
    for (const id of host.waiting.keys()) this.#forgetReplica(host, id);
    this.#hosts.delete(host.key);
  }
}

function memoryBytesOf({ bytes }: EncodedContact): number {
  return bytes.length + limits.heldEntryOverheadBytes;
}
