// Tells a former owner that its claim was taken over. The claim ends regardless of what the arbiter prefers,
// even if the successor has since released the id.
//
// A holder does not trust the successor: it drops the former owner's copy only if that host does not respond
// to the holder either. It then records the registration (`contacts/taken-over.ts`) and keeps pinging the
// host. When a PING gets through, the host announces the id again, and the response to that announce ends its
// claim. This detour ensures that a claim can be ended only by nodes that the owner itself chose as holders.
//
// A host that used `register` instead of `claim` keeps its registration when it is
// told. The arbiter then chooses between its contact and the successor's. Until then the successor cannot lose
// to that host, because the successor records the takeover too.

import type { ContactId } from '../../../../base/id/contact-id.js';
import { limits } from '../../../../base/limits.js';
import { LazyMap } from '../../../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { HostChecks } from '../../../entities/confirm/host-checks.js';
import type { Notices } from '../../../entities/confirm/notices.js';
import {
  type Confirmation,
  type Copy,
  copyToStore,
  type HostCopy,
  isHostCopy,
  isHostedAt,
} from '../../../entities/contacts/copy.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Handoff } from '../../../entities/holder/handoff/handoff.js';
import { times } from '../../../times.js';

export interface FormerOwnersDeps extends Pick<NodeDeps, 'options' | 'alarms' | 'contacts'> {
  readonly hostChecks: Pick<HostChecks, 'ask' | 'askWithin' | 'hasFailedWithin' | 'isAsking'>;
  readonly notices: Pick<Notices, 'tell'>;
  readonly handoff?: Pick<Handoff, 'receiver'> | undefined;
}

/** The time that a former owner gets to act on a notice. */
const NOTICE_PAUSE_MS = 4_000;
/**
 * How many times we tell a former owner of a takeover before we give up. An owner that still keeps its claim
 * evidently cannot reach any holder that would confirm the takeover.
 */
const MAX_NOTICES = 5;

export class FormerOwners {
  readonly #deps: FormerOwnersDeps;
  // The takeovers whose notices have expired, and when. Has at most limits.takenOver entries.
  readonly #untoldSince = new LazyMap<HostCopy, number>();

  constructor(deps: FormerOwnersDeps) {
    this.#deps = deps;
  }

  /** Starts our own check of the owner at the vote, so that its result is there when the successor announces. */
  onTakeOverVote([copy]: readonly Copy[]): void {
    const { hostChecks } = this.#deps;
    // The receiver of handoffs checks unconfirmed copies, under its limit on dials.
    if (!copy?.leaseMs || !isHostCopy(copy) || copy.status === 'unconfirmed') return;
    if (!hostChecks.hasFailedWithin(copy, times.silentHostMs / 2) && !hostChecks.isAsking(copy))
      void hostChecks.ask(copy);
  }

  /**
   * Drops the owner's copy before the successor's is stored, if our own check of that owner has just failed. There is
   * then no conflict to settle, and the successor is not told of a rival that it would have to dial.
   */
  retireIfKnownSilent(id: ContactId, successor: EncodedContact, deadStamp: number): void {
    const { contacts, hostChecks } = this.#deps;
    const [copy, other] = contacts.held.copiesOf(id);
    if (!copy?.leaseMs || other !== undefined || !isReplaced(copy, successor, deadStamp)) return;
    if (hostChecks.hasFailedWithin(copy, times.silentHostMs)) this.retire(copy);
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
    const isDead = (copy: Copy) => isReplaced(copy, successor, deadStamp);
    const copies = [...heldCopies, ...(handoff?.receiver.unconfirmedCopiesOf(id) ?? [])]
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
    handoff?.receiver.drop(copy.contact.id, (other) => other.contact.equals(copy.contact));
    if (isNew) void this.#tell(copy);
  }

  /** Tries again to tell a host that has announced a taken-over registration. */
  onFormerOwnerAnnounced(takenOverCopy: HostCopy): void {
    if (this.#untoldSince.delete(takenOverCopy)) void this.#tell(takenOverCopy);
  }

  /** Forgets the registrations whose copies have expired everywhere. */
  dropExpired(): void {
    this.#deps.handoff?.receiver.exitedOwners.dropExpired(this.#now);
    for (const [copy, since] of this.#untoldSince) {
      if (this.#now - since < limits.registrationMs) return;
      this.#untoldSince.delete(copy);
      this.#deps.contacts.takenOver.delete(copy);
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

  /** Tells the host of the takeover. If it still has a registration of the id in the end, that is an ordinary replica. */
  async #tell(copy: HostCopy): Promise<void> {
    const { notices, alarms, contacts } = this.#deps;
    let answer = await notices.tell(copy);
    for (let count = 1; count < MAX_NOTICES && answer !== undefined && isStillOwner(answer, copy); count++) {
      await alarms.sleep(NOTICE_PAUSE_MS);
      answer = await notices.tell(copy);
    }
    if (answer === undefined) return void this.#untoldSince.set(copy, this.#now);
    contacts.takenOver.delete(copy);
    if (answer.type === 'confirmed') contacts.replicas.storeFromHost(copyToStore(answer));
    else contacts.replicas.removeDenied(copy, this.#now);
  }
}

function isReplaced(copy: Copy, successor: EncodedContact, deadStamp: number): copy is HostCopy {
  return isHostCopy(copy) && copy.stamp <= deadStamp && !isHostedAt(copy, successor);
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
