// Remembers the hosts that must confirm their copies again, however young those are: a session has ended, another node has taken the
// address, or a check got no response. A doubt is no verdict, since proxies hang up too. `contacts/standing.ts` decides when a host is given up.
//
// Invariant: a copy is in doubt from such an event until its host has confirmed it. After limits.cacheMs its age has that effect.

import type { ContactId } from '../../../../base/id/contact-id.ts';
import { limits } from '../../../../base/limits.ts';
import { LatestMap } from '../../../../base/runtime/latest-map.ts';
import { type HostCopy, processKeyOf } from '../copy.ts';
import type { Host } from '../hosts.ts';

interface Doubt {
  readonly process: string;
  readonly host: ContactId | undefined;
  since: number;
  /** A host that closes without a withdrawal wants its earlier copies served while it restarts. */
  goodbyeAt: number;
  isSilent: boolean;
  /** The ids that a new process at the address has not registered yet. At most one for each copy at this node. */
  awaitedIds?: Set<ContactId>;
}

/** Two processes share a node id during a deploy, and more than that only in a crash loop. */
const PROCESSES_PER_NODE = 4;
const NEVER = Number.NEGATIVE_INFINITY;

export class Doubts {
  /** Called when what a holder would say about the node's copies may have changed. */
  onChange: (host: ContactId | undefined) => void = () => {};
  /** Called when a restarted host announces an id that it lacked. The copy may be the same as before. */
  onRegisteredAgain: (id: ContactId) => void = () => {};
  readonly #now: () => number;
  // By node id, so that the copies of other hosts need not be parsed.
  readonly #byHost = new LatestMap<ContactId | undefined, readonly Doubt[]>(limits.silentHosts);
  /** The time of the latest doubt that found no room. It then stands for all hosts. */
  #allSince = NEVER;

  constructor(now: () => number) {
    this.#now = now;
  }

  onLinkEnded(host: Host): void {
    this.#add(host);
    this.onChange(host.host);
  }

  onGoodbye(host: Host): void {
    this.#add(host).goodbyeAt = this.#now();
  }

  onSilence(host: Host): void {
    this.#setSilent(this.#add(host), true);
  }

  /** A restarted host lacks this id so far. That is no silence, because it may confirm its other ids. */
  onStarting(copy: Host): void {
    const doubt = this.#of(copy) ?? this.#add(copy);
    doubt.awaitedIds = (doubt.awaitedIds ?? new Set()).add(copy.contact.id);
  }

  /**
   * Each of the host's copies stays in doubt until it is confirmed. A response that has come too late for its check ends no silence,
   * or a slow host would cause two notices with each search.
   */
  onResponse(copy: Host, askedAt = Infinity): void {
    const doubt = this.#of(copy);
    if (doubt === undefined) return;
    if (askedAt >= doubt.since) this.#setSilent(doubt, false);
    if (doubt.awaitedIds?.delete(copy.contact.id)) this.onRegisteredAgain(copy.contact.id);
  }

  has(copy: HostCopy): boolean {
    const { seenAt } = copy;
    if (seenAt === undefined) return false;
    const doubt = this.#of(copy);
    return doubt ? seenAt <= doubt.since && seenAt > doubt.goodbyeAt : seenAt <= this.#allSince;
  }

  /** Whether the host has closed without withdrawing the copy. */
  isExpectedBack(copy: HostCopy): boolean {
    return (copy.seenAt ?? Infinity) <= (this.#of(copy)?.goodbyeAt ?? NEVER);
  }

  /** Whether the host has lately come into doubt, without a goodbye. */
  isUnexplained(host: Host): boolean {
    return this.#of(host)?.goodbyeAt === NEVER;
  }

  /** Whether the host has not responded to its last check. */
  isSilent(host: Host): boolean {
    return this.#of(host)?.isSilent === true;
  }

  dropExpired(): void {
    const expiredAt = this.#now() - limits.cacheMs;
    for (const [host, doubts] of this.#byHost) {
      if (doubts.some(({ since }) => since >= expiredAt)) continue;
      this.#byHost.delete(host);
      for (const doubt of doubts) this.#forget(doubt);
    }
  }

  #add(given: Host): Doubt {
    const { contact, host } = given;
    const process = processKeyOf(contact, host);
    const doubt = this.#of(given) ?? { process, host, since: NEVER, goodbyeAt: NEVER, isSilent: false };
    doubt.since = this.#now();
    const doubts = [doubt, ...(this.#byHost.get(host) ?? []).filter((other) => other !== doubt)];
    this.#evict(doubts.splice(PROCESSES_PER_NODE));
    this.#evict(this.#byHost.set(host, doubts) ?? []);
    return doubt;
  }

  #evict(doubts: readonly Doubt[]): void {
    for (const doubt of doubts) {
      this.#allSince = Math.max(this.#allSince, doubt.since);
      this.#forget(doubt);
    }
  }

  /** Readers get their notices now, because the host's return would cause none. */
  #forget(doubt: Doubt): void {
    if (doubt.isSilent || doubt.awaitedIds?.size) this.onChange(doubt.host);
  }

  #setSilent(doubt: Doubt, isSilent: boolean): void {
    if (doubt.isSilent === isSilent) return;
    doubt.isSilent = isSilent;
    this.onChange(doubt.host);
  }

  #of({ contact, host }: Host): Doubt | undefined {
    return this.#byHost.get(host)?.find(({ process }) => process === processKeyOf(contact, host));
  }
}
