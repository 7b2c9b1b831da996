// Receives replicas from other holders, and stores each one only after its host has confirmed it.

import type { TransportInfo } from '../../base/contracts/transport.js';
import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { addressesOf, addressKey } from '../../base/wire/addresses.js';
import { claimOf } from '../../base/wire/claims.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { batchesOf } from '../../base/wire/frames.js';
import { CLAIM_HASH_BYTES, type Claim, type HandedOver } from '../../base/wire/messages.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';

export interface Confirmation {
  /** For each claim, whether the host has registered it. Empty if the host does not support claims. */
  readonly confirmed: readonly boolean[];
  /** The host's own contact. */
  readonly host: EncodedContact;
  /** The serial number of our newest tombstone when we asked the host. Its answer lifts those up to it. */
  readonly afterMark?: number;
}

export interface HandOverReceiverParts {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Whether this node should hold the contact but does not yet. */
  readonly isWanted: (contact: EncodedContact) => boolean;
  /** Called for each wanted contact, including a merged set that has no host to ask. */
  readonly onOffered?: (contact: EncodedContact) => void;
  /** Asks the host at these addresses. @throws as a request. */
  readonly confirm: (addresses: readonly TransportInfo[], claims: readonly Claim[]) => Promise<Confirmation>;
  readonly hold: (contact: EncodedContact, ttlMs: number, host: EncodedContact, afterMark?: number) => void;
}

interface Waiting {
  readonly contact: EncodedContact;
  readonly until: number;
}

/** One host, and the replicas with its addresses that wait for its confirmation. */
interface Host {
  readonly addresses: readonly TransportInfo[];
  readonly waiting: Map<ContactId, Waiting>;
  attempts: number;
}

/** A busy or unreachable host is retried with exponential backoff, for two and a half minutes in all. */
const ATTEMPTS = 6;
const FIRST_PAUSE_MS = 5_000;
/** Asking a host takes a concurrency slot for at least this long. This limits the dials that peers cause. */
const MIN_SLOT_MS = (1_000 * limits.claimsAtOnce) / limits.verificationsPerSecond;

export class HandOverReceiver {
  readonly #parts: HandOverReceiverParts;
  // Bounded by limits.handedBytes.
  readonly #hosts = new LazyMap<string, Host>();
  // The queue of hosts to ask. Bounded by `#hosts`.
  readonly #due = new Set<Host>();
  #bytes = 0;
  #running = 0;
  #isClosed = false;

  constructor(parts: HandOverReceiverParts) {
    this.#parts = parts;
  }

  /** The number of unconfirmed replicas. */
  get size(): number {
    let size = 0;
    for (const { waiting } of this.#hosts.values()) size += waiting.size;
    return size;
  }

  /** Queues replicas for confirmation. Skips those over the memory limit or without an address. */
  take(handedOver: readonly HandedOver[]): void {
    for (const { contact, ttlSeconds } of handedOver) {
      const addresses = addressesOf(contact);
      if (this.#bytes + costOf(contact) <= limits.handedBytes && this.#parts.isWanted(contact)) {
        this.#parts.onOffered?.(contact);
        if (addresses.length > 0) this.#add(addresses, contact, this.#parts.now() + 1_000 * ttlSeconds);
      }
      contact.forgetParsed();
    }
    this.#run();
  }

  close(): void {
    this.#isClosed = true;
    this.#hosts.clear();
    this.#due.clear();
  }

  #add(addresses: readonly TransportInfo[], contact: EncodedContact, until: number): void {
    const key = addresses.map(addressKey).join();
    const host = this.#hosts.get(key) ?? { addresses, waiting: new Map(), attempts: 0 };
    if (!this.#hosts.has(key)) this.#due.add(host);
    this.#hosts.set(key, host);
    this.#forget(host, contact.id);
    host.waiting.set(contact.id, { contact, until });
    this.#bytes += costOf(contact);
  }

  #run(): void {
    for (const host of this.#due) {
      if (this.#isClosed || this.#running >= limits.claimsAtOnce) return;
      this.#due.delete(host);
      void this.#ask(host);
    }
  }

  async #ask(host: Host): Promise<void> {
    this.#running++;
    const [isDone] = await Promise.all([this.#confirm(host), this.#parts.alarms.sleep(MIN_SLOT_MS)]);
    this.#running--;
    if (this.#isClosed) return;
    // More replicas may have arrived meanwhile.
    if (isDone && host.waiting.size > 0) this.#due.add(host);
    else if (isDone || ++host.attempts === ATTEMPTS) this.#drop(host);
    else this.#parts.alarms.after(FIRST_PAUSE_MS * 2 ** (host.attempts - 1), () => this.#retry(host));
    this.#run();
  }

  #retry(host: Host): void {
    this.#due.add(host);
    this.#run();
  }

  /** Stores the replicas that the host confirms. Resolves to false if the host must be asked again later. */
  async #confirm(host: Host): Promise<boolean> {
    const { confirm, hold, now } = this.#parts;
    const bytesOf = ({ contact }: Waiting) => 1 + contact.idBytes.length + CLAIM_HASH_BYTES;
    try {
      while (host.waiting.size > 0 && !this.#isClosed) {
        const [asked = []] = batchesOf(limits.partsBytes, host.waiting.values(), bytesOf);
        const claims = asked.map(({ contact }) => claimOf(contact));
        const { confirmed, host: peer, afterMark } = await confirm(host.addresses, claims);
        for (const [i, { contact, until }] of asked.entries()) {
          this.#forget(host, contact.id);
          if (confirmed[i]) hold(contact, until - now(), peer, afterMark);
        }
      }
      return true;
    } catch (error) {
      if (!(error instanceof DisgoverError && wasNotDialled(error))) return false;
      for (const id of host.waiting.keys()) this.#forget(host, id);
      return true;
    }
  }

  #forget({ waiting }: Host, id: ContactId): void {
    const before = waiting.get(id);
    if (before === undefined) return;
    waiting.delete(id);
    this.#bytes -= costOf(before.contact);
  }

  #drop(host: Host): void {
    for (const id of host.waiting.keys()) this.#forget(host, id);
    this.#hosts.delete(host.addresses.map(addressKey).join());
  }
}

function costOf({ bytes }: EncodedContact): number {
  return bytes.length + limits.heldEntryOverheadBytes;
}
