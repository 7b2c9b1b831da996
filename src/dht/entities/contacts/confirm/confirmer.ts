// Computes the value of an id from its copies, after confirming stale copies with their hosts. A holder does
// this before it responds. A find does it for local copies, and for responses that the holder did not
// confirm.

import { invariant } from '../../../../base/invariant.ts';
import { limits } from '../../../../base/limits.ts';
import { mark } from '../../../../base/mark.ts';
import { RateLimit } from '../../../../base/runtime/rate-limit.ts';
import type { Freshness } from '../../../../base/wire/messages.ts';
import type { Extensions } from '../../../../net/extensions.ts';
import type { Arbitration } from '../../../arbitration/arbitrate.ts';
import type { ResolvedOptions } from '../../../options.ts';
import type { Contacts } from '../contacts.ts';
import {
  type Confirmation,
  type Copy,
  type HostCopy,
  hasOwnAddress,
  isHostCopy,
  isSameHost,
  isUsableUnasked,
} from '../copy.ts';
import type { HostChecks } from './host-checks.ts';

export interface ConfirmerDeps {
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly contacts: Pick<Contacts, 'values' | 'hosts'>;
  readonly hostChecks: Pick<HostChecks, 'askWithin' | 'hasEnded'>;
  readonly arbitration: Pick<Arbitration, 'isLeasedSet' | 'withAddressAmong'>;
  readonly extensions?: Pick<Extensions, 'reservedForAbsentHost'>;
}

export interface ConfirmOptions extends Freshness {
  /** Whether to drop a copy if its host refuses the connection. By default, that host counts as unresponsive. */
  readonly dropsIfConnectionRefused?: boolean;
}

/**
 * A host can refer us to another host's contact that the arbiter prefers to its own. One call follows at most
 * this many such referrals.
 */
const MAX_REFERRALS = 3;
/** How many referrals this node may follow in a burst, before its rate limit applies. */
const REFERRAL_BURST = 100;

export class Confirmer {
  readonly #deps: ConfirmerDeps;
  readonly #referralLimit = new RateLimit(REFERRAL_BURST, limits.verificationsPerSecond);

  constructor(deps: ConfirmerDeps) {
    this.#deps = deps;
  }

  /**
   * The arbiter's result for the copies, after confirming stale ones with their hosts. It is `undefined` if no
   * usable copy remains. Returns a promise only if a host must be asked. Never rejects.
   */
  confirmedValueOf(
    copies: readonly Copy[],
    options: ConfirmOptions,
  ): Copy | undefined | Promise<Copy | undefined> {
    const freshSince = this.#deps.options.runtime.now() - options.maxAgeMs;
    const value = this.#deps.contacts.values.arbitrate(copies);
    if (value === undefined) return undefined;
    const contributingCopies = value.isMerge ? copies : [value];
    if (!contributingCopies.some((copy) => mustAsk(copy, freshSince, this.#deps)))
      return atLivingHost(value, copies, this.#deps);
    return new ConfirmationRound(copies, options, this.#referralLimit, this.#deps).run(freshSince);
  }
}

/** A reader that accepts any age wants no host to be asked. */
function mustAsk(copy: Copy, freshSince: number, { contacts }: ConfirmerDeps): boolean {
  if (!isUsableUnasked(copy, freshSince)) return true;
  return freshSince > -Infinity && isHostCopy(copy) && !copy.isListedSet && contacts.hosts.isInDoubt(copy);
}

/** A merge keeps what departed hosts have added, but must not lead to them. */
function atLivingHost(value: Copy, usableCopies: readonly Copy[], { arbitration }: ConfirmerDeps): Copy {
  if (!value.isMerge || value.isGrowOnly) return value;
  const hosts = usableCopies.filter(isHostCopy).map(({ contact }) => contact);
  const contact = arbitration.withAddressAmong(value.contact, hosts);
  return contact === value.contact ? value : { ...value, contact };
}

/** Asks the hosts of one id about their stale copies, and computes the id's value from the responses. */
class ConfirmationRound {
  readonly #deps: ConfirmerDeps;
  readonly #options: ConfirmOptions;
  readonly #referralLimit: RateLimit;
  readonly #deadline: number;
  readonly #initialCopies: readonly Copy[];
  /** The contacts that, according to the hosts we asked, the arbiter prefers to their own. */
  readonly #referrals: Copy[] = [];
  /** The copies that are confirmed or trusted, or are still waiting for their hosts' responses. */
  readonly #candidates: Set<Copy>;
  /** Copies that were confirmed in the past, but whose hosts do not respond now. Each says whether its host is given up. */
  readonly #silentCopies: Copy[] = [];
  /** All copies that their hosts have neither confirmed nor denied. */
  readonly #unansweredCopies: Copy[] = [];
  readonly #pendingChecks = new Map<Copy, Promise<void>>();

  constructor(
    copies: readonly Copy[],
    options: ConfirmOptions,
    referralLimit: RateLimit,
    deps: ConfirmerDeps,
  ) {
    this.#deps = deps;
    this.#options = options;
    this.#referralLimit = referralLimit;
    this.#deadline = this.#now + options.waitMs;
    this.#initialCopies = [...copies];
    this.#candidates = new Set(copies);
  }

  /** Checks the copies that were last confirmed before `freshSince`, and resolves to the id's value. */
  async run(freshSince: number): Promise<Copy | undefined> {
    // Ask all hosts in parallel, so that one unresponsive host cannot use up the time for the others.
    for (const copy of this.#initialCopies)
      if (!copy.isMerge && mustAsk(copy, freshSince, this.#deps)) this.#askHost(copy);
    while (this.#pendingChecks.size > 0) {
      const bestCopy = this.#deps.contacts.values.arbitrate([...this.#candidates]) as Copy;
      // A merge depends on every host's response. A single winner depends only on its own host's.
      if (bestCopy.isMerge) await Promise.all(this.#pendingChecks.values());
      else if (this.#pendingChecks.has(bestCopy)) await this.#pendingChecks.get(bestCopy);
      else break;
    }
    return this.#computeValue();
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  #askHost(copy: HostCopy): void {
    // For a watched id, even an old record that the host is down will do: the watcher is told if the host
    // returns.
    const maxFailureAgeMs = this.#options.isWatched ? Infinity : this.#options.maxAgeMs;
    const check = this.#deps.hostChecks
      .askWithin(copy, this.#deadline - this.#now, maxFailureAgeMs)
      .then((confirmation) => this.#recordResult(copy, confirmation));
    this.#pendingChecks.set(copy, check);
  }

  #recordResult(copy: Copy, confirmation: Confirmation): void {
    this.#pendingChecks.delete(copy);
    this.#candidates.delete(copy);
    if (confirmation.type === 'silent' || confirmation.type === 'trusted') {
      this.#recordUnanswered(copy, confirmation);
      return;
    }
    if (confirmation.type === 'confirmed') this.#addConfirmed(confirmation.copy);
    if (confirmation.better !== undefined) this.#followReferral(confirmation.better);
  }

  /** An earlier part of the same host may have come through another relay, or from a cluster's list. A set must not merge both. */
  #addConfirmed(copy: HostCopy): void {
    const isEarlier = (other: Copy) =>
      other.host === copy.host && other.stamp < copy.stamp && isSameHost(other, copy);
    if (this.#deps.arbitration.isLeasedSet(copy.contact))
      for (const other of this.#candidates)
        if (isEarlier(other) && !this.#pendingChecks.has(other)) this.#candidates.delete(other);
    this.#candidates.add(copy);
  }

  /** Handles a copy whose host did not respond (`silent`), or could not be asked (`trusted`). */
  #recordUnanswered(copy: Copy, confirmation: Extract<Confirmation, { type: 'silent' | 'trusted' }>): void {
    this.#unansweredCopies.push(copy);
    // An unconfirmed copy may be used only if its host confirms it, so it plays no part in the value.
    if (copy.status === 'unconfirmed') return;
    if (confirmation.type === 'trusted') {
      this.#candidates.add(copy);
      return;
    }
    if (confirmation.isRefused && this.#options.dropsIfConnectionRefused) return;
    const { hostChecks, extensions } = this.#deps;
    // A process that is starting changes no standing, because it may register the id at any moment.
    const hasEnded = (confirmation.isStarting && hasOwnAddress(copy.contact)) || hostChecks.hasEnded(copy);
    // An agent in its grace period is away, but expected back.
    const isGivenUp = hasEnded && !extensions?.reservedForAbsentHost(copy.contact.id);
    this.#silentCopies.push({ ...copy, isGivenUp });
  }

  /**
   * Starts to confirm a contact that a host has named as the winner over its own, unless we already have that
   * contact or have followed too many referrals.
   */
  #followReferral(referral: HostCopy): void {
    const hasSameContact = ({ contact }: Copy) => contact.equals(referral.contact);
    if (this.#initialCopies.some(hasSameContact) || this.#referrals.some(hasSameContact)) return;
    this.#referrals.push(referral);
    if (this.#referrals.length > MAX_REFERRALS || !this.#referralLimit.take(this.#now)) return;
    this.#candidates.add(referral);
    this.#askHost(referral);
  }

  /** Applies the arbiter to the remaining copies, leaving out those that are still being checked. */
  #computeValue(): Copy | undefined {
    const { values } = this.#deps.contacts;
    const { alive } = this.#options;
    const usableCopies = [...this.#candidates].filter((copy) => !this.#pendingChecks.has(copy));
    invariant('no unconfirmed copy is served', () =>
      usableCopies.every((copy) => copy.status !== 'unconfirmed' || isUsableUnasked(copy, -Infinity)),
    );
    if (usableCopies.some((copy) => isHostCopy(copy) || copy.isGrowOnly)) {
      const best = values.arbitrateWithSilent(usableCopies, this.#withoutGivenUpParts(), alive) as Copy;
      const value = atLivingHost(best, usableCopies, this.#deps);
      mark('a signed version wins although its host is given up', () => value.isGivenUp);
      // If the arbiter prefers a contact whose host we could not reach, mark the value with `silent: 'winner'`.
      // Other nodes may be able to reach that host.
      return this.#losesToUnansweredCopy(value) ? { ...value, silent: 'winner' } : value;
    }
    // Any usable copies are merged contacts, which have no host of their own. They are valid only together with
    // some host's copy, and only unresponsive hosts are left to provide one.
    if (this.#silentCopies.length === 0) return undefined;
    const silentValue = (copies: readonly Copy[]) =>
      values.arbitrateWithSilent([], [...usableCopies, ...copies], alive) as Copy;
    const mayReturn = this.#silentCopies.filter(({ isGivenUp }) => !isGivenUp);
    if (mayReturn.length === 0) return { ...silentValue(this.#silentCopies), isGivenUp: true };
    // A merge keeps what a host that is given up has added. But the value must lead to a host that may return.
    const value = silentValue(this.#withoutGivenUpParts());
    return value.isMerge ? atLivingHost(value, mayReturn, this.#deps) : silentValue(mayReturn);
  }

  /** A host that is given up has no part in a set with leases. Any other copy of it still takes part in arbitration. */
  #withoutGivenUpParts(): readonly Copy[] {
    const { arbitration } = this.#deps;
    return this.#silentCopies.filter(
      ({ contact, isGivenUp }) => !isGivenUp || !arbitration.isLeasedSet(contact),
    );
  }

  /**
   * Whether the arbiter prefers one of `#unansweredCopies` to `value`. Always false for a set, which has no
   * single winner, and if the host of `value` did not respond either.
   */
  #losesToUnansweredCopy(value: Copy): boolean {
    const { values } = this.#deps.contacts;
    if (values.isSet(value) || value.silent === 'host') return false;
    const bestCopy = values.arbitrate([value, ...this.#unansweredCopies]) as Copy;
    mark('a better host that a loser names cannot be asked', () => this.#referrals.includes(bestCopy));
    return !bestCopy.contact.equals(value.contact) && !bestCopy.isMerge;
  }
}
