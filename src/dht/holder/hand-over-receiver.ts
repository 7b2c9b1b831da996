// Takes over what other holders hand to this node. Their word is not enough: each contact is held once its host has confirmed it.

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
  /** For each claim, whether the host announces it; empty where the host does not understand claims. */
  readonly confirmed: readonly boolean[];
  /** The host's own contact. */
  readonly host: EncodedContact;
  /** The number of this node's last tombstone when the host was asked. */
  readonly afterMark?: number;
}

export interface HandOverReceiverParts {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** Whether this node should hold the contact, and does not. */
  readonly isWanted: (contact: EncodedContact) => boolean;
  /** Hears of each wanted contact, also of a merge that has no host to ask. */
  readonly onOffered?: (contact: EncodedContact) => void;
  /** Asks the host at these addresses. @throws as a request. */
  readonly confirm: (addresses: readonly TransportInfo[], claims: readonly Claim[]) => Promise<Confirmation>;
  readonly hold: (contact: EncodedContact, ttlMs: number, host: EncodedContact, afterMark?: number) => void;
}

interface Waiting {
  readonly contact: EncodedContact;
  readonly until: number;
}

/** What is said to be at one address. */
interface Host {
  readonly addresses: readonly TransportInfo[];
  readonly waiting: Map<ContactId, Waiting>;
  attempts: number;
}

/** A host that is busy or cut off is asked again, after twice as long each time: for two minutes and a half in all. */
const ATTEMPTS = 6;
const FIRST_PAUSE_MS = 5_000;
/** One of the places for hosts that are asked is taken for at least so long: other nodes cannot make this one knock at more doors. */
const MIN_MS = (1_000 * limits.claimsAtOnce) / limits.verificationsPerSecond;

export class HandOverReceiver {
  readonly #parts: HandOverReceiverParts;
  // Bounded by limits.handedBytes.
  readonly #hosts = new LazyMap<string, Host>();
  // Hosts that are to be asked, in order. Bounded likewise.
  readonly #due = new Set<Host>();
  #bytes = 0;
  #asked = 0;
  #isClosed = false;

  constructor(parts: HandOverReceiverParts) {
    this.#parts = parts;
  }

  /** How many contacts wait. */
  get size(): number {
    let size = 0;
    for (const { waiting } of this.#hosts.values()) size += waiting.size;
    return size;
  }

  /** What has no room is left to its hosts, and so is what nobody can be asked for at its address. */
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
      if (this.#isClosed || this.#asked >= limits.claimsAtOnce) return;
      this.#due.delete(host);
      void this.#ask(host);
    }
  }

  async #ask(host: Host): Promise<void> {
    this.#asked++;
    const [isDone] = await Promise.all([this.#confirm(host), this.#pause(MIN_MS)]);
    this.#asked--;
    if (this.#isClosed) return;
    // More may have been handed over in the meantime.
    if (isDone && host.waiting.size > 0) this.#due.add(host);
    else if (isDone || ++host.attempts === ATTEMPTS) this.#drop(host);
    else this.#parts.alarms.after(FIRST_PAUSE_MS * 2 ** (host.attempts - 1), () => this.#askAgain(host));
    this.#run();
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#parts.alarms.after(ms, resolve));
  }

  #askAgain(host: Host): void {
    this.#due.add(host);
    this.#run();
  }

  /** Resolves to whether there is nothing left to ask the host. */
  async #confirm(host: Host): Promise<boolean> {
    const { confirm, hold, now } = this.#parts;
    const bytesOf = ({ contact }: Waiting) => 1 + contact.idBytes.length + CLAIM_HASH_BYTES;
    try {
      while (host.waiting.size > 0 && !this.#isClosed) {
        const [asked = []] = batchesOf(limits.partsBytes, host.waiting.values(), bytesOf);
        const {
          confirmed,
          host: peer,
          afterMark,
        } = await confirm(
          host.addresses,
          asked.map(({ contact }) => claimOf(contact)),
        );
        for (const [i, { contact, until }] of asked.entries()) {
          this.#forget(host, contact.id);
          if (confirmed[i]) hold(contact, until - now(), peer, afterMark);
        }
      }
      return true;
    } catch (fault) {
      if (!(fault instanceof DisgoverError && wasNotDialled(fault))) return false;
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
