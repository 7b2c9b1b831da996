// Delays the withdrawal of an ended part of a set without leases until its elements are safe.
//
// Problem: an agent that is cut off acknowledges elements that only its own side has. A withdrawal would replace their
// announce, or make that side delete its version, although the set lives on at a host on the other side.
//
// Invariant: if the list has other members' parts of the set, the ended part is withdrawn only after an announce that
// began when their hosts were reachable. Until then the node still hosts it, but it has no record and no row.
//
// When it does not hold: the wait ends after a part's lifetime, or when the agent stops. And an agent that is with most
// members soon takes a dead host for crashed. Otherwise each crash would keep its part from emptying, until it is full.

import { limits } from '../../base/limits.js';
import { sleep } from '../../base/runtime/sleep.js';
import { wallClock } from '../../base/runtime/wall-clock.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { AgentRows } from '../../cluster/hosting/agent-rows.js';
import type { Member } from '../../cluster/members/member-list.js';
import type { ContactId, Disgover } from '../../index.js';
import type { Rivals } from './rivals.js';

const RETRY_MS = 5_000;
/** Just after a partition, a lookup may still miss the holders. So the part is then announced this often. */
const ANNOUNCES_AFTER_WAIT = 3;
/** The pings reveal a partition that the member list does not show yet. */
const MAX_PINGS = 3;
/** The members behind a partition are declared dead one by one, within this time. */
const DETECTION_MS = 30_000;
const MAX_HANDOVERS = 10_000;

interface Handover {
  isWaiting: boolean;
}

export interface HandoversDeps {
  readonly node: Pick<Disgover, 'ping'>;
  readonly rows: AgentRows;
  readonly rivals: Rivals;
}

export class Handovers {
  readonly #deps: HandoversDeps;
  readonly #stopped: AbortSignal;
  // At most MAX_HANDOVERS.
  readonly #handovers = new Map<ContactId, Handover>();

  constructor(deps: HandoversDeps, stopped: AbortSignal) {
    this.#deps = deps;
    this.#stopped = stopped;
  }

  /** Whether the part is likely to be withdrawn in a moment. */
  isAboutToEnd(id: ContactId): boolean {
    return this.#handovers.get(id)?.isWaiting === false;
  }

  /** Calls `withdraw` when the elements are safe: at once if the set has no other host. */
  begin(part: EncodedContact, withdraw: () => void): void {
    const isNeeded = this.#otherHosts(part).length > 0 && this.#handovers.size < MAX_HANDOVERS;
    if (isNeeded) void this.#run(part, withdraw);
    else withdraw();
  }

  /** The id has a record again. */
  cancel(id: ContactId): void {
    this.#handovers.delete(id);
  }

  async #run(part: EncodedContact, withdraw: () => void): Promise<void> {
    const { runtime, versions } = this.#deps.rows.host;
    const { id } = part;
    const handover = { isWaiting: false };
    this.#handovers.set(id, handover);
    const isCurrent = () =>
      !this.#stopped.aborted && this.#handovers.get(id) === handover && versions.own(id) === part;
    const deadline = runtime.now() + limits.registrationMs;
    let announcesLeft = 1;
    while (isCurrent() && runtime.now() < deadline) {
      const hosts = this.#otherHosts(part);
      if (hosts.length === 0) break;
      if (!(await this.#areReachable(hosts))) announcesLeft = ANNOUNCES_AFTER_WAIT;
      else if (isCurrent()) {
        await new Promise<void>((resolve) => versions.announce(id, resolve));
        if (--announcesLeft === 0) break;
      }
      handover.isWaiting = true;
      await sleep(runtime, RETRY_MS, this.#stopped);
    }
    if (isCurrent()) withdraw();
    if (this.#handovers.get(id) === handover) this.#handovers.delete(id);
  }

  /** The other hosts of the set that run, or may run behind a partition. */
  #otherHosts(part: EncodedContact): readonly Member[] {
    const { rows, rivals } = this.#deps;
    const hosts = rivals
      .all(part.id)
      .filter(({ contact, origin }) => origin !== rows.host.contact.id && rivals.areParts(part, contact))
      .flatMap(({ origin }) => rows.members.get(origin) ?? []);
    const now = wallClock(rows.host.runtime);
    const hasDiedWithin = (ms: number) => (member: Member) =>
      member.state === 'dead' && now - 1_000 * member.endedAt < ms;
    // The part of a member that died earlier has expired.
    const isLost = hasDiedWithin(limits.registrationMs);
    const isOnSmallerSide =
      hosts.some(isLost) && [...rows.members].filter(isLost).length >= rows.members.living;
    const mayBeCutOff = isOnSmallerSide ? isLost : hasDiedWithin(DETECTION_MS);
    return hosts.filter((host) => host.state === 'alive' || host.state === 'suspect' || mayBeCutOff(host));
  }

  async #areReachable(hosts: readonly Member[]): Promise<boolean> {
    if (hosts.some(({ state }) => state !== 'alive')) return false;
    const pings = hosts
      .slice(0, MAX_PINGS)
      .map(({ contact }) => this.#deps.node.ping(contact.contact, { signal: this.#stopped }));
    return (await Promise.allSettled(pings)).every(({ status }) => status === 'fulfilled');
  }
}
