// A take-over ends the former owner's claim, whatever the arbiter prefers, and also after the successor has ended.
//
// A holder does not take the successor's word for it. It drops the former owner's copy only if it finds that host
// silent, too. It then remembers the registration (`contacts/taken-over.ts`), and keeps asking the host. When the host
// answers, the question makes it announce the id again, and the answer to that announce ends its claim. So only the
// nodes that an owner itself chooses as its holders can end a claim.
//
// A host that keeps its registration has not claimed the id, or is of release 0.4.0. Its copy then counts again, and
// the arbiter decides. The successor remembers the registration as a holder does, so it yields only after that.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { placeOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { HostChecks } from '../confirm/host-checks.js';
import {
  type Confirmation,
  type Copy,
  type HostCopy,
  hasOwnAddress,
  isHostCopy,
  isHostedAt,
  keptOf,
} from '../contacts/copy.js';
import type { NodeDeps } from '../deps.js';
import type { HandOverReceiver } from '../holder/hand-over-receiver.js';
import { times } from '../times.js';

export interface FormerOwnersDeps extends Pick<NodeDeps, 'options' | 'alarms' | 'contacts'> {
  readonly hostChecks: Pick<HostChecks, 'ask' | 'askWithin'>;
  readonly handOver: { readonly receiver: Pick<HandOverReceiver, 'of' | 'drop'> };
}

interface FormerOwner {
  /** Each registration, and how often its host has confirmed it as a claim since. Bounded by limits.takenOver. */
  readonly taken: Map<HostCopy, number>;
  /** When the host last announced one of them, or lost one. */
  activeAt: number;
  isBeingAsked: boolean;
}

/** The pause between two rounds of questions. */
const PAUSE_MS = 4_000;
/** An owner that confirms its claim this often has reached no holder that knows of the take-over. */
const NOTICES = 5;
/** A host is asked about this many ids at a time. The questions of finds wait behind them. */
const ASKED_AT_ONCE = 96;

export class FormerOwners {
  readonly #deps: FormerOwnersDeps;
  // By host. Bounded by limits.takenOver.
  readonly #owners = new LazyMap<string, FormerOwner>();

  constructor(deps: FormerOwnersDeps) {
    this.#deps = deps;
  }

  /** The successor's claim has won, with the hosts of copies up to that stamp counted as dead. `held`: before its announce. */
  onTakeOver(id: ContactId, successor: EncodedContact, deadStamp: number, held: readonly Copy[]): void {
    const { contacts, handOver } = this.#deps;
    const isDead = (copy: Copy) => !copy.isMerge && copy.stamp <= deadStamp && !isHostedAt(copy, successor);
    const copies = [...held, ...handOver.receiver.of(id)].filter(isHostCopy).filter(isDead);
    if (copies.length === 0) return;
    contacts.replicas.outrank(id, isDead);
    for (const copy of copies) void this.#retireIfSilent(copy);
  }

  /** Drops the copy of a host that this node has found silent, and tells the host when it returns. */
  retire(copy: HostCopy): void {
    const { contacts, handOver } = this.#deps;
    const isNew = contacts.takenOver.add(copy);
    contacts.replicas.denied(copy, this.#now);
    handOver.receiver.drop(copy.contact.id, (other) => other.contact.equals(copy.contact));
    if (!isNew) return;
    const owner = this.#owners.get(keyOf(copy)) ?? { taken: new Map(), activeAt: 0, isBeingAsked: false };
    this.#owners.set(keyOf(copy), owner);
    owner.taken.set(copy, 0);
    this.#ask(keyOf(copy), owner);
  }

  /** The host has announced the taken-over registration again. */
  onBack(taken: HostCopy): void {
    const owner = this.#owners.get(keyOf(taken));
    if (owner !== undefined) this.#ask(keyOf(taken), owner);
  }

  /** Forgets the registrations whose copies have expired everywhere. */
  dropExpired(): void {
    const now = this.#now;
    for (const [key, owner] of this.#owners) {
      if (owner.isBeingAsked || now - owner.activeAt < limits.registrationMs) continue;
      for (const copy of owner.taken.keys()) this.#forget(owner, copy);
      this.#owners.delete(key);
    }
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  /** The successor's last find has usually just made this node ask the host, so the answer is known. */
  async #retireIfSilent(copy: HostCopy): Promise<void> {
    const confirmation = await this.#deps.hostChecks.askWithin(
      copy,
      2 * limits.requestFloorMs,
      times.silentHostMs,
    );
    if (confirmation.type === 'silent') this.retire(copy);
  }

  #ask(key: string, owner: FormerOwner): void {
    owner.activeAt = this.#now;
    if (!owner.isBeingAsked) void this.#keepAsking(key, owner);
  }

  /** It gives up on a host that stays away. That host notices its absence, and announces all its ids again. */
  async #keepAsking(key: string, owner: FormerOwner): Promise<void> {
    owner.isBeingAsked = true;
    while (owner.taken.size > 0 && this.#now - owner.activeAt < times.awayMs) {
      await this.#askAll(owner);
      if (owner.taken.size > 0) await this.#deps.alarms.sleep(PAUSE_MS);
    }
    owner.isBeingAsked = false;
    if (owner.taken.size === 0) this.#owners.delete(key);
  }

  /** One question shows whether the host is back. */
  async #askAll(owner: FormerOwner): Promise<void> {
    const all = [...owner.taken.keys()];
    for (let start = 0, count = 1; start < all.length; start += count, count = ASKED_AT_ONCE) {
      const answers = await Promise.all(
        all.slice(start, start + count).map((copy) => this.#askAbout(owner, copy)),
      );
      if (answers.includes(false)) return;
    }
  }

  /** Resolves to whether the host has answered or has gone. */
  async #askAbout(owner: FormerOwner, copy: HostCopy): Promise<boolean> {
    const { hostChecks, contacts } = this.#deps;
    const confirmation = await hostChecks.ask(copy, true);
    if (confirmation.type === 'silent' && !(confirmation.isRefused && hasOwnAddress(copy.contact)))
      return false;
    const notices = (owner.taken.get(copy) ?? 0) + 1;
    if (isStillOwner(confirmation, copy) && notices < NOTICES) {
      owner.taken.set(copy, notices);
      return true;
    }
    this.#forget(owner, copy);
    if (confirmation.type === 'confirmed') contacts.replicas.handedOver(keptOf(confirmation));
    else contacts.replicas.denied(copy, this.#now);
    return true;
  }

  #forget(owner: FormerOwner, copy: HostCopy): void {
    owner.taken.delete(copy);
    this.#deps.contacts.takenOver.delete(copy);
  }
}

/** Whether the host still has the claim that was taken over. */
function isStillOwner(confirmation: Confirmation, taken: HostCopy): boolean {
  return (
    confirmation.type === 'confirmed' &&
    confirmation.isOwner === true &&
    confirmation.copy.stamp <= taken.stamp
  );
}

/** A host that only dials may change its relays, so it is known by its key. */
function keyOf({ contact, host }: HostCopy): string {
  return hasOwnAddress(contact) || host === undefined ? placeOf(contact) : host;
}
