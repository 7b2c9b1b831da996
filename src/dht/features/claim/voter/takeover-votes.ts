// The voter's side of resuming actors after a pause; `resumption.ts` has the design.
//
// Invariant: a vote on the takeover of an actor is either refused, or shows in every later response to its host. What
// this node cannot attribute to one host, or has no room to remember, shows in its responses to all hosts.

import type { ContactId } from '../../../../base/id/contact-id.js';
import { limits } from '../../../../base/limits.js';
import { LatestMap } from '../../../../base/runtime/latest-map.js';
import { placeOf } from '../../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import { ANY_AGE } from '../../../../base/wire/layout.js';
import type { Session } from '../../../../net/session/session.js';
import { type Copy, isActor } from '../../../entities/contacts/copy.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Claims } from '../claims.js';

export interface TakeoverVotesDeps extends Pick<NodeDeps, 'options'> {
  readonly claims: Pick<Claims, 'probedHosts'>;
}

const LONGEST_LEASE_MS = limits.registrationMs / 3;
const NEVER = Number.NEGATIVE_INFINITY;

export class TakeoverVotes {
  readonly #deps: TakeoverVotesDeps;
  /** When we last voted on a takeover from each host. */
  readonly #votedAt = new LatestMap<ContactId, number>(limits.silentHosts);
  /** When each process last asked to resume. */
  readonly #resumedAt = new LatestMap<string, number>(limits.silentHosts);
  /** Before this time, there may have been votes that `#votedAt` lacks. */
  #completeSince: number;

  constructor(deps: TakeoverVotesDeps) {
    this.#deps = deps;
    this.#completeSince = this.#now;
  }

  /** Whether the copy is an actor's whose host has asked to resume within its lease. No takeover may ignore it then. */
  isProtected(copy: Copy): boolean {
    if (this.#resumedAt.size === 0) return false;
    const resumedAt = this.#resumedAt.get(processKeyOf(copy.host, copy.contact)) ?? NEVER;
    return this.#now < resumedAt + (copy.leaseMs ?? 0) && isActor(copy);
  }

  /** Records a vote on a takeover that ignores these copies. */
  record(copies: readonly Copy[]): void {
    const now = this.#now;
    if (copies.length === 0) this.#completeSince = now;
    for (const { host } of copies.filter(isActor)) {
      const unattributedAt = host === undefined ? now : this.#votedAt.set(host, now);
      this.#completeSince = Math.max(this.#completeSince, unattributedAt ?? NEVER);
    }
  }

  /** A paused host does not know the new node, which may vote and leave again before that host asks. */
  onNodeJoining(node: EncodedContact): void {
    if (node.addresses.length > 0) this.#completeSince = this.#now;
  }

  /**
   * Protects the peer's actors for one lease, and returns for how long we have voted on no takeover of them. Returns
   * `undefined` if the peer could be an impostor, or if there is no room.
   */
  onResuming({ peer, hasProvedKey, reachedAt }: Session): number | undefined {
    const host = peer as EncodedContact;
    const key = processKeyOf(host.id, host);
    const isProved = hasProvedKey || reachedAt.length > 0;
    if (!isProved || !this.#hasRoomFor(key)) return undefined;
    this.#resumedAt.set(key, this.#now);
    this.#deps.claims.probedHosts?.onHostResumed(host);
    const touchedAt = Math.max(this.#completeSince, this.#votedAt.get(host.id) ?? NEVER);
    return Math.min(Math.floor(this.#now - touchedAt), ANY_AGE);
  }

  /** A host relies on its entry, so a flood of requests must not evict it. */
  #hasRoomFor(key: string): boolean {
    if (this.#resumedAt.size < limits.silentHosts || this.#resumedAt.has(key)) return true;
    const [oldestAt = NEVER] = this.#resumedAt.values();
    return this.#now - oldestAt >= LONGEST_LEASE_MS;
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }
}

/** A peer proves either its id or its address, so both must match those of a copy. */
function processKeyOf(host: ContactId | undefined, contact: EncodedContact): string {
  return `${host} ${placeOf(contact)}`;
}
