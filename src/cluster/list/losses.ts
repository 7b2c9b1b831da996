// Keeps the instances of lost members in an agent's list.
//
// An agent that is cut off sees the same as one whose peers have all lost power: most members fall silent. It cannot tell
// whether their services still run. If it dropped them, load balancers would drop every server. So a member is *lost*, rather
// than just dead, if it dies by silence while at least half of the members are silent. Only a silence can tip that balance: a member
// that stops says nothing about the network. Once the agent reaches most members again, those that stay silent are just dead.
//
// Invariant: readers see a lost instance only while no reachable member has any registration of its service. So dead servers
// are never listed beside live ones. The directory still hides these rows, so no write and no find depends on them.

import type { NodeExtensionHost } from '../../base/contracts/extension.js';
import type { Timer } from '../../base/contracts/runtime.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Directory } from '../directory/directory.js';
import type { Change, Listing } from '../directory/merged-contacts.js';
import { isFailing } from '../directory/row-state.js';
import type { Member } from '../members/member-list.js';
import type { Members } from '../members/members.js';
import { isLiving } from '../members/state.js';

/** Deaths within this time count together. */
const TOGETHER_MS = 60_000;
export const LOST_MS = 3_600_000;
/** Members return one by one after a partition. The others have this long to follow the majority. */
const RETURN_MS = 30_000;

export interface LossesDeps {
  readonly host: () => Pick<NodeExtensionHost, 'runtime'>;
  readonly members: () => Pick<Members, 'list' | 'isCutOff' | 'isRefusing'>;
  readonly directory: Pick<Directory, 'listings' | 'origin'>;
  /** False if a control plane keeps the node out. */
  readonly isAdmitted: (member: ContactId) => boolean;
  /** Whether the contact merges with those of other members. */
  readonly isSet: (contact: EncodedContact) => boolean;
  /** The ids of a service's listed and failing instances. */
  readonly idsOf: (service: string) => Iterable<ContactId>;
  /** Readers see these changes, although the directory is unchanged. */
  readonly onChange: (changes: readonly Change[]) => void;
}

/** A member that has died by silence. */
interface Silent {
  readonly diedAt: number;
  isLost: boolean;
  timer: Timer;
}

/** An instance as it was listed when its member died. */
interface Instance {
  readonly contact: EncodedContact;
  readonly origin: ContactId;
  readonly service: string;
}

export class Losses {
  /** The lost instances that readers see. */
  readonly shown = new Map<ContactId, Instance>();
  readonly #deps: LossesDeps;
  // Bounded by the members.
  readonly #silent = new Map<ContactId, Silent>();
  // Both are bounded by the rows of the directory.
  readonly #instances = new Map<ContactId, Instance>();
  readonly #byService = new Map<string, Set<Instance>>();
  /** The services to review. */
  readonly #touched = new Set<string>();
  /** Runs while some members are lost, although most are alive. */
  #returnTimer: Timer | undefined;

  constructor(deps: LossesDeps) {
    this.#deps = deps;
  }

  /** The ids of the lost members. */
  get members(): readonly ContactId[] {
    return [...this.#silent.keys()].filter((id) => this.isLost(id));
  }

  isLost(member: ContactId): boolean {
    return this.#silent.get(member)?.isLost === true;
  }

  /** Call it before the member's rows are hidden, and `review` afterwards. */
  onMember(member: Member | undefined, before: Member | undefined): void {
    const { id } = ((member ?? before) as Member).contact;
    const { runtime } = this.#deps.host();
    const hasFailed =
      member?.state === 'dead'
        ? before?.state === 'suspect'
        : member?.state === 'suspect' && before?.state === 'alive';
    const isSilence = hasFailed && !this.#deps.members().isRefusing(id);
    if (isSilence && member?.state === 'dead') {
      this.#silent.get(id)?.timer.cancel();
      this.#silent.set(id, { diedAt: runtime.now(), isLost: false, timer: this.#endIn(TOGETHER_MS, id) });
    }
    const undecided = [...this.#silent].filter(([, { isLost }]) => !isLost);
    if (isSilence && undecided.length > 0 && this.#areMostSilent())
      for (const [other, silent] of undecided) {
        silent.timer.cancel();
        Object.assign(silent, { isLost: true, timer: this.#endIn(LOST_MS, other) });
      }
    this.#awaitReturns();
    for (const service of this.#byService.keys()) this.#touched.add(service);
  }

  /** Turns the changes of the directory into those for readers. An instance of a silent member does not end before `review`. */
  forReaders(changes: readonly Change[]): readonly Change[] {
    if (this.#silent.size === 0) return changes;
    return changes.flatMap((change) => {
      const { id, before, contact } = change;
      this.touch(before?.contact.service);
      if (contact === undefined) return before !== undefined && this.#keep(before) ? [] : change;
      const lost = this.shown.get(id)?.contact;
      this.#drop(id);
      return { id, before: before ?? lost, contact };
    });
  }

  /** A row of the id has changed. */
  onListings(id: ContactId, listings: readonly Listing[]): void {
    if (this.#silent.size === 0) return;
    for (const { contact } of listings) this.touch(contact.contact.service);
    const instance = this.#instances.get(id);
    if (instance === undefined) return;
    const isUnchanged = listings.some((row) => isLastKnown(row, instance.contact));
    if (!isUnchanged || listings.some(({ status }) => status === 'failing')) this.#end([instance]);
  }

  /** A registration of this service has changed. */
  touch(service: unknown): void {
    if (this.#byService.has(service as string)) this.#touched.add(service as string);
  }

  /** Shows and hides the lost instances of the services that have changed. */
  review(): void {
    for (const id of this.#silent.keys()) if (this.#isOver(id)) this.#forget(id);
    const changes: Change[] = [];
    for (const service of this.#touched) {
      const isServed = this.#hasReachableRow(service);
      for (const instance of this.#byService.get(service) ?? []) {
        const { contact } = instance;
        const { id } = contact;
        const isShown = !isServed && this.isLost(instance.origin);
        if (isShown === this.shown.has(id)) continue;
        if (isShown) this.shown.set(id, instance);
        else this.shown.delete(id);
        changes.push(isShown ? { id, before: undefined, contact } : endOf(instance));
      }
    }
    this.#touched.clear();
    if (changes.length > 0) this.#deps.onChange(changes);
  }

  stop(): void {
    this.#returnTimer?.cancel();
    for (const { timer } of this.#silent.values()) timer.cancel();
  }

  /** In a large cluster, an agent that is cut off declares its first members dead long before it has probed half of them. */
  #areMostSilent(): boolean {
    const members = this.#deps.members();
    const since = this.#deps.host().runtime.now() - TOGETHER_MS;
    let lead = 0;
    for (const { state, contact } of members.list)
      if (state === 'alive') lead--;
      else if (state === 'suspect') lead += Number(!members.isRefusing(contact.id));
      else lead += Number((this.#silent.get(contact.id)?.diedAt ?? since) > since);
    return lead >= 0 || members.isCutOff;
  }

  #awaitReturns(): void {
    if (!this.#areLostOutnumbered()) {
      this.#returnTimer?.cancel();
      this.#returnTimer = undefined;
      return;
    }
    this.#returnTimer ??= this.#deps.host().runtime.setTimer(RETURN_MS, () => {
      this.#returnTimer = undefined;
      if (this.#deps.members().isCutOff) this.#awaitReturns();
      else for (const id of this.members) this.#forget(id);
    });
  }

  #areLostOutnumbered(): boolean {
    if (this.members.length === 0) return false;
    let lead = 0;
    for (const { state, contact } of this.#deps.members().list)
      if (state === 'alive') lead++;
      else if (state === 'suspect' || this.isLost(contact.id)) lead--;
    return lead > 0;
  }

  /** A member that returns stays lost until its rows are current, so that its instances are listed without a gap. */
  #isOver(id: ContactId): boolean {
    const { members, directory, isAdmitted } = this.#deps;
    const member = members().list.get(id);
    if (!isAdmitted(id)) return true;
    return isLiving(member) ? directory.origin(id)?.isHidden !== true : member?.state !== 'dead';
  }

  #hasReachableRow(service: string): boolean {
    const { members, directory, idsOf } = this.#deps;
    const isReachable = ({ origin, status }: Listing) =>
      (status === 'counts' || status === 'failing') && members().list.get(origin)?.state !== 'suspect';
    for (const id of idsOf(service)) if (directory.listings(id).some(isReachable)) return true;
    return false;
  }

  /** Returns whether the contact is an instance that has ended only because its member is silent. Sets have their own rules. */
  #keep(contact: EncodedContact): boolean {
    const { service } = contact.contact;
    if (typeof service !== 'string' || this.#deps.isSet(contact)) return false;
    const row = this.#deps.directory.listings(contact.id).find((one) => isLastKnown(one, contact));
    if (row === undefined || !this.#silent.has(row.origin)) return false;
    const instance = { contact, origin: row.origin, service };
    this.#instances.set(contact.id, instance);
    this.#byService.set(service, (this.#byService.get(service) ?? new Set()).add(instance));
    this.shown.set(contact.id, instance);
    this.#touched.add(service);
    return true;
  }

  #endIn(ms: number, id: ContactId): Timer {
    return this.#deps.host().runtime.setTimer(ms, () => this.#forget(id));
  }

  #forget(member: ContactId): void {
    this.#silent.get(member)?.timer.cancel();
    this.#silent.delete(member);
    this.#end([...this.#instances.values()].filter(({ origin }) => origin === member));
  }

  #end(instances: readonly Instance[]): void {
    const changes = instances.filter(({ contact }) => this.shown.has(contact.id)).map(endOf);
    for (const { contact } of instances) this.#drop(contact.id);
    if (changes.length > 0) this.#deps.onChange(changes);
  }

  #drop(id: ContactId): void {
    const instance = this.#instances.get(id);
    if (instance === undefined) return;
    const others = this.#byService.get(instance.service) as Set<Instance>;
    others.delete(instance);
    if (others.size === 0) this.#byService.delete(instance.service);
    this.#instances.delete(id);
    this.shown.delete(id);
  }
}

/** Whether the row would be listed with this contact if its member were alive. */
function isLastKnown({ status, contact, state }: Listing, listed: EncodedContact): boolean {
  return status === 'hidden' && contact.equals(listed) && !isFailing(state?.health);
}

function endOf({ contact }: Instance): Change {
  return { id: contact.id, before: contact, contact: undefined };
}
