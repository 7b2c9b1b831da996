// Tells a former owner that its claim was taken over. The claim ends regardless of what the arbiter prefers,
// even if the successor has since released the id.
//
// A holder does not trust the successor: it drops the former owner's copy only if that host does not respond
// to the holder either. It then records the registration (`contacts/taken-over.ts`) and keeps pinging the
// host. When a PING gets through, the host announces the id again, and the response to that announce ends its
// claim. This detour ensures that a claim can be ended only by nodes that the owner itself chose as holders.
//
// A host keeps its registration if it used `register` instead of `claim`, or runs release 0.4.0. Its copy
// then counts again, and the arbiter decides. The successor keeps the same record as a holder, so it cannot
// lose to the former owner until that host has been told.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { placeOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { HostChecks } from '../confirm/host-checks.js';
import {
  type Confirmation,
  type Copy,
  copyToStore,
  type HostCopy,
  hasOwnAddress,
  isHostCopy,
  isHostedAt,
} from '../contacts/copy.js';
import type { NodeDeps } from '../deps.js';
import type { HandoffReceiver } from '../holder/handoff-receiver.js';
import { times } from '../times.js';

export interface FormerOwnersDeps extends Pick<NodeDeps, 'options' | 'alarms' | 'contacts'> {
  readonly hostChecks: Pick<HostChecks, 'ask' | 'askWithin'>;
  readonly handoff: { readonly receiver: Pick<HandoffReceiver, 'unconfirmedCopiesOf' | 'drop'> };
}

interface FormerOwner {
  /**
   * The host's taken-over copies, each with how often the host was told and still kept the claim. Has at most
   * limits.takenOver entries.
   */
  readonly taken: Map<HostCopy, number>;
  /** When one of these registrations was last taken over, or announced again by the host. */
  activeAt: number;
  isBeingAsked: boolean;
}

/** The pause between two rounds of PINGs to a former owner. */
const PAUSE_MS = 4_000;
/**
 * How often a former owner is told of a takeover. If it still keeps its claim, it evidently reaches no holder
 * that knows of the takeover, and this node gives up.
 */
const MAX_NOTICES = 5;
/** The most ids to ask a host about at once. Confirmations for finds queue behind them. */
const ASKED_AT_ONCE = 96;

export class FormerOwners {
  readonly #deps: FormerOwnersDeps;
  // Keyed by host. Has at most limits.takenOver entries.
  readonly #owners = new LazyMap<string, FormerOwner>();

  constructor(deps: FormerOwnersDeps) {
    this.#deps = deps;
  }

  /**
   * Called when a claim has won by declaring the copies up to `deadStamp` dead. `held` lists the copies from
   * before the successor's announce.
   */
  onTakeOver(id: ContactId, successor: EncodedContact, deadStamp: number, held: readonly Copy[]): void {
    const { contacts, handoff } = this.#deps;
    const isDead = (copy: Copy) => !copy.isMerge && copy.stamp <= deadStamp && !isHostedAt(copy, successor);
    const copies = [...held, ...handoff.receiver.unconfirmedCopiesOf(id)].filter(isHostCopy).filter(isDead);
    if (copies.length === 0) return;
    contacts.replicas.requireConfirmation(id, isDead);
    for (const copy of copies) void this.#retireIfSilent(copy);
  }

  /** Drops the copy of a host that this node has found unresponsive, and tells the host when it returns. */
  retire(copy: HostCopy): void {
    const { contacts, handoff } = this.#deps;
    const isNew = contacts.takenOver.add(copy);
    contacts.replicas.removeDenied(copy, this.#now);
    handoff.receiver.drop(copy.contact.id, (other) => other.contact.equals(copy.contact));
    if (!isNew) return;
    const owner = this.#owners.get(keyOf(copy)) ?? { taken: new Map(), activeAt: 0, isBeingAsked: false };
    this.#owners.set(keyOf(copy), owner);
    owner.taken.set(copy, 0);
    this.#startAsking(keyOf(copy), owner);
  }

  /** Resumes notifying a host that has announced a taken-over registration again. */
  onBack(taken: HostCopy): void {
    const owner = this.#owners.get(keyOf(taken));
    if (owner !== undefined) this.#startAsking(keyOf(taken), owner);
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

  /**
   * Retires the copy if its host does not respond to this node either. That usually needs no request: the
   * successor's last find has just made us ask the host, and the failure is cached.
   */
  async #retireIfSilent(copy: HostCopy): Promise<void> {
    const confirmation = await this.#deps.hostChecks.askWithin(
      copy,
      2 * limits.requestFloorMs,
      times.silentHostMs,
    );
    if (confirmation.type === 'silent') this.retire(copy);
  }

  #startAsking(key: string, owner: FormerOwner): void {
    owner.activeAt = this.#now;
    if (!owner.isBeingAsked) void this.#keepAsking(key, owner);
  }

  /**
   * Pings the former owner until it has been told of every takeover, for up to times.awayMs. A host that is
   * away for longer notices its own absence, and republishes its ids.
   */
  async #keepAsking(key: string, owner: FormerOwner): Promise<void> {
    owner.isBeingAsked = true;
    while (owner.taken.size > 0 && this.#now - owner.activeAt < times.awayMs) {
      await this.#askAll(owner);
      if (owner.taken.size > 0) await this.#deps.alarms.sleep(PAUSE_MS);
    }
    owner.isBeingAsked = false;
    if (owner.taken.size === 0) this.#owners.delete(key);
  }

  /**
   * Tells the host about all its takeovers, and stops if it does not respond. The first batch is a single id,
   * to test whether the host is back.
   */
  async #askAll(owner: FormerOwner): Promise<void> {
    const all = [...owner.taken.keys()];
    for (let start = 0, count = 1; start < all.length; start += count, count = ASKED_AT_ONCE) {
      const answers = await Promise.all(
        all.slice(start, start + count).map((copy) => this.#askAbout(owner, copy)),
      );
      if (answers.includes(false)) return;
    }
  }

  /**
   * Tells the host about one takeover, and updates our records from its response. Resolves to false if the
   * host is still unresponsive, or to true if it has responded or exited.
   */
  async #askAbout(owner: FormerOwner, copy: HostCopy): Promise<boolean> {
    const { hostChecks, contacts } = this.#deps;
    const confirmation = await hostChecks.ask(copy, true);
    if (confirmation.type === 'silent') {
      const hasExited = confirmation.isRefused && hasOwnAddress(copy.contact);
      if (!hasExited) return false;
    }
    const notices = (owner.taken.get(copy) ?? 0) + 1;
    if (isStillOwner(confirmation, copy) && notices < MAX_NOTICES) {
      owner.taken.set(copy, notices);
      return true;
    }
    this.#forget(owner, copy);
    if (confirmation.type === 'confirmed') contacts.replicas.storeFromHost(copyToStore(confirmation));
    else contacts.replicas.removeDenied(copy, this.#now);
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

/**
 * Identifies a host by its addresses. A client-only host can change its relays, so its node id is used
 * instead.
 */
function keyOf({ contact, host }: HostCopy): string {
  return hasOwnAddress(contact) || host === undefined ? placeOf(contact) : host;
}
