// Tells a former owner that its claim was taken over. The claim ends regardless of what the arbiter prefers,
// even if the successor has since released the id.
//
// A holder does not trust the successor: it drops the former owner's copy only if that host does not respond
// to the holder either. It then records the registration (`contacts/taken-over.ts`) and keeps pinging the
// host. When a PING gets through, the host announces the id again, and the response to that announce ends its
// claim. This detour ensures that a claim can be ended only by nodes that the owner itself chose as holders.
//
// A host that used `register` instead of `claim`, or runs disgover 0.4.0, keeps its registration when it is
// told. The arbiter then chooses between its contact and the successor's. Until then the successor cannot lose
// to that host, because the successor records the takeover too.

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
  /** How many times the host was told of each lost copy. Has at most limits.takenOver entries. */
  readonly noticeCounts: Map<HostCopy, number>;
  /** When one of these registrations was last taken over, or announced again by the host. */
  activeAt: number;
  isBeingNotified: boolean;
}

/** The pause between two rounds of PINGs to a former owner. */
const NOTICE_PAUSE_MS = 4_000;
/**
 * How many times we tell a former owner of a takeover before we give up. An owner that still keeps its claim
 * evidently cannot reach any holder that would confirm the takeover.
 */
const MAX_NOTICES = 5;
/** The most ids to ask a host about at once. Confirmations for finds queue behind them. */
const NOTICES_PER_BATCH = 96;

export class FormerOwners {
  readonly #deps: FormerOwnersDeps;
  // Has at most limits.takenOver entries.
  readonly #ownersByKey = new LazyMap<string, FormerOwner>();

  constructor(deps: FormerOwnersDeps) {
    this.#deps = deps;
  }

  /**
   * Called when `successor` has taken the id over. Pings the former owners, and drops the copies of those that do
   * not respond.
   * @param deadStamp The successor considers a host dead if its copy's `stamp` (the time of its registration) is
   *   at most this.
   * @param heldCopies The copies that this node had before the successor's contact arrived.
   */
  onTakeOver(id: ContactId, successor: EncodedContact, deadStamp: number, heldCopies: readonly Copy[]): void {
    const { contacts, handoff } = this.#deps;
    const isDead = (copy: Copy) => !copy.isMerge && copy.stamp <= deadStamp && !isHostedAt(copy, successor);
    const copies = [...heldCopies, ...handoff.receiver.unconfirmedCopiesOf(id)]
      .filter(isHostCopy)
      .filter(isDead);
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
    if (isNew) this.#queueNotice(copy);
  }

  /** Adds the copy to the takeovers that its host has yet to be told about. */
  #queueNotice(copy: HostCopy): void {
    const key = ownerKeyOf(copy);
    const owner = this.#ownersByKey.get(key) ?? {
      noticeCounts: new Map(),
      activeAt: 0,
      isBeingNotified: false,
    };
    this.#ownersByKey.set(key, owner);
    owner.noticeCounts.set(copy, 0);
    this.#startNotifying(key, owner);
  }

  /** Resumes notifying a host that has announced a taken-over registration again. */
  onFormerOwnerAnnounced(takenOverCopy: HostCopy): void {
    const owner = this.#ownersByKey.get(ownerKeyOf(takenOverCopy));
    if (owner !== undefined) this.#startNotifying(ownerKeyOf(takenOverCopy), owner);
  }

  /** Forgets the registrations whose copies have expired everywhere. */
  dropExpired(): void {
    const now = this.#now;
    for (const [key, owner] of this.#ownersByKey) {
      if (owner.isBeingNotified || now - owner.activeAt < limits.registrationMs) continue;
      for (const copy of owner.noticeCounts.keys()) this.#forgetTakeOver(owner, copy);
      this.#ownersByKey.delete(key);
    }
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  /**
   * Checks for ourselves that the copy's host is unresponsive, and if so drops the copy. The result is usually
   * cached, because we have just pinged that host to answer the successor's find.
   */
  async #retireIfSilent(copy: HostCopy): Promise<void> {
    const confirmation = await this.#deps.hostChecks.askWithin(
      copy,
      2 * limits.requestFloorMs,
      times.silentHostMs,
    );
    if (confirmation.type === 'silent') this.retire(copy);
  }

  #startNotifying(key: string, owner: FormerOwner): void {
    owner.activeAt = this.#now;
    if (!owner.isBeingNotified) void this.#keepNotifying(key, owner);
  }

  /**
   * Keeps notifying the former owner until it knows of every takeover. Gives up after times.retryWindowMs: an
   * owner that was cut off for that long republishes its ids by itself, and finds out then.
   */
  async #keepNotifying(key: string, owner: FormerOwner): Promise<void> {
    owner.isBeingNotified = true;
    while (owner.noticeCounts.size > 0 && this.#now - owner.activeAt < times.retryWindowMs) {
      await this.#sendAllNotices(owner);
      if (owner.noticeCounts.size > 0) await this.#deps.alarms.sleep(NOTICE_PAUSE_MS);
    }
    owner.isBeingNotified = false;
    if (owner.noticeCounts.size === 0) this.#ownersByKey.delete(key);
  }

  /** Tells the host about all the ids that it has lost. Stops if it does not respond. */
  async #sendAllNotices(owner: FormerOwner): Promise<void> {
    const copies = [...owner.noticeCounts.keys()];
    for (let start = 0; start < copies.length; ) {
      // Begin with a single id, to test whether the host is back.
      const batchSize = start === 0 ? 1 : NOTICES_PER_BATCH;
      const batch = copies.slice(start, start + batchSize);
      const results = await Promise.all(batch.map((copy) => this.#sendNotice(owner, copy)));
      if (results.includes('unreachable')) return;
      start += batchSize;
    }
  }

  /** Tells the host about one takeover, and updates our records from its response. */
  async #sendNotice(owner: FormerOwner, copy: HostCopy): Promise<'done' | 'unreachable'> {
    // This flag is the notice: it tells the host that another contact may have superseded its own.
    const isOutranked = true;
    const confirmation = await this.#deps.hostChecks.ask(copy, isOutranked);
    if (isSilentButMayBeRunning(confirmation, copy)) return 'unreachable';
    const noticeCount = (owner.noticeCounts.get(copy) ?? 0) + 1;
    const needsAnotherNotice = isStillOwner(confirmation, copy) && noticeCount < MAX_NOTICES;
    if (needsAnotherNotice) owner.noticeCounts.set(copy, noticeCount);
    else this.#acceptFinalAnswer(owner, copy, confirmation);
    return 'done';
  }

  /** Forgets the takeover. If the host still has a registration of the id, stores it as an ordinary replica. */
  #acceptFinalAnswer(owner: FormerOwner, copy: HostCopy, confirmation: Confirmation): void {
    const { contacts } = this.#deps;
    this.#forgetTakeOver(owner, copy);
    if (confirmation.type === 'confirmed') contacts.replicas.storeFromHost(copyToStore(confirmation));
    else contacts.replicas.removeDenied(copy, this.#now);
  }

  #forgetTakeOver(owner: FormerOwner, copy: HostCopy): void {
    owner.noticeCounts.delete(copy);
    this.#deps.contacts.takenOver.delete(copy);
  }
}

function isSilentButMayBeRunning(confirmation: Confirmation, copy: HostCopy): boolean {
  if (confirmation.type !== 'silent') return false;
  // A refused connection shows that the host has exited, unless the address belongs to a relay.
  const hasExited = confirmation.isRefused && hasOwnAddress(copy.contact);
  return !hasExited;
}

/**
 * Whether the host still has the claim that was taken over. A higher `stamp` marks a newer registration, to which
 * the takeover does not apply.
 */
function isStillOwner(confirmation: Confirmation, takenOverCopy: HostCopy): boolean {
  return (
    confirmation.type === 'confirmed' &&
    confirmation.isOwner === true &&
    confirmation.copy.stamp <= takenOverCopy.stamp
  );
}

/**
 * Identifies a host by its addresses. A client-only host can change its relays, so its node id is used
 * instead.
 */
function ownerKeyOf({ contact, host }: HostCopy): string {
  return hasOwnAddress(contact) || host === undefined ? placeOf(contact) : host;
}
