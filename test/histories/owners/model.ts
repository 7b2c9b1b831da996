// The reference model of ownership: which promises hold for a name, given all that has happened. It knows nothing of
// the engine. Each judgement returns the broken promise, or nothing.

import {
  type Absence,
  absencesOf,
  BUSY_MS,
  type Claim,
  DEAD_AFTER_MS,
  type Host,
  isOwner,
  isRunning,
  positionOf,
  RELEASE_MS,
} from './facts.js';

/** This long after the last fault, no call rejects, and an owner that has returned knows of its successor. */
export const SETTLE_MS = 60_000;
/** A group is one network 30 s after a fault. Then the hosts need a moment to announce. */
export const REJOIN_MS = 35_000;
/** A silent node counts for this long. Then a side that is cut off may become a group of its own. */
const SILENT_COUNTS_MS = 30_000;
/** The time that a start or a close gets to move the copies. */
const HAND_OVER_MS = 15_000;
/** A find may run for 10 s, and its miss is cached for 5 s. */
const CACHED_MISS_MS = 16_000;
const SLACK_MS = 1_000;

export interface Group {
  readonly k: number;
  readonly replicas: number;
  /** Whether holders may refuse a claimed contact as outdated, because an earlier host's clock was ahead. */
  readonly hasSkew: boolean;
  /** Whether the address of an exited process does not refuse connections. */
  readonly hidesExits?: boolean;
}

interface Name {
  readonly position: bigint;
  readonly claims: Claim[];
  holders: readonly Host[];
  holdersChangedAt: number;
  /** False once the name has had two owners of which either may stay. */
  isJudged: boolean;
}

export class Model {
  /** Every process that has ever begun to start. */
  readonly hosts: Host[] = [];
  readonly #group: Group;
  readonly #clock: () => number;
  readonly #names = new Map<string, Name>();

  constructor(group: Group, names: readonly string[], clock: () => number) {
    this.#group = group;
    this.#clock = clock;
    for (const name of names) {
      const position = positionOf(name);
      this.#names.set(name, { position, claims: [], holders: [], holdersChangedAt: 0, isJudged: true });
    }
  }

  claimsOf(name: string): readonly Claim[] {
    return this.#name(name).claims;
  }

  holdersOf(name: string): readonly Host[] {
    return this.#name(name).holders;
  }

  add(claim: Claim): void {
    this.#name(claim.name).claims.push(claim);
    this.#countHolders(claim);
  }

  /** Call it after each start and each stop. */
  onChange(): void {
    const listeners = this.hosts.filter((host) => !host.isClientOnly && host.stoppedAt === Infinity);
    for (const name of this.#names.values()) {
      const holders = closest(listeners, name.position, this.#group.replicas);
      if (holders.length !== name.holders.length || holders.some((host, i) => host !== name.holders[i]))
        name.holdersChangedAt = this.#now;
      name.holders = holders;
    }
    this.onAbsence();
  }

  /** Call it when an absence has begun. */
  onAbsence(): void {
    for (const name of this.#names.values())
      for (const claim of name.claims) {
        if (claim.endedAt !== Infinity) continue;
        this.#countHolders(claim);
        if (claim.successor !== undefined && !this.#willBeTold(claim, claim.successor)) name.isJudged = false;
      }
  }

  /** Whether another owner runs, whose name the claim must not win now. */
  mustLose(claim: Claim): boolean {
    const owner = this.#ownerOf(claim.name, claim);
    if (owner === undefined || !this.#isHeld(owner) || this.#mayBeTaken(owner, claim)) return false;
    return !this.#mayLackRelays(owner, claim.calledAt) && !this.#mayWinLate(claim, owner);
  }

  /** A claim has just won. */
  judgeWin(claim: Claim): { broken: string; owner: Claim } | undefined {
    const owner = this.#ownerOf(claim.name, claim);
    if (owner === undefined) return undefined;
    const isWrong = this.mustLose(claim);
    if (this.#mayBeTaken(owner, claim) && this.#willBeTold(owner, claim)) owner.successor = claim;
    else this.#name(claim.name).isJudged = false;
    return isWrong
      ? { broken: `two running owners${this.#circumstancesOf(owner, claim)}`, owner }
      : undefined;
  }

  /** Whether holders may refuse a contact of the name, because an earlier owner's clock was ahead. */
  mayBeOutdated(name: string, claim?: Claim): boolean {
    return (
      this.#group.hasSkew && this.claimsOf(name).some((other) => other !== claim && other.wonAt < Infinity)
    );
  }

  /** `lost` has aborted, though the owner has neither released the name nor closed. */
  judgeLoss(claim: Claim): string | undefined {
    const { claims, isJudged } = this.#name(claim.name);
    if (!isJudged || claim.successor !== undefined || !this.#isHeld(claim)) return undefined;
    if (this.mayBeOutdated(claim.name, claim)) return undefined;
    if (this.#mayGiveUp(claim) || this.#mayLackRelays(claim, this.#now - SETTLE_MS)) return undefined;
    // Holders may have dropped the copy for a rival that has not won after all.
    const isRivalDuring = ({ from, to }: Absence) =>
      claims.some((other) => other !== claim && other.endedAt >= from && other.calledAt <= to + REJOIN_MS);
    if (longAbsencesOf(claim.host, claim.calledAt).some(isRivalDuring)) return undefined;
    return 'a living owner loses its claim';
  }

  /** An owner still runs. It must have given up if it was absent for its lease, or if it has a successor. */
  judgeRunning(claim: Claim): string | undefined {
    const { host, wonAt, leaseMs, ttlMs, successor } = claim;
    const limitMs = leaseMs ?? ttlMs ?? Infinity;
    for (const absence of longAbsencesOf(host, wonAt)) {
      const { type, from, to } = absence;
      const dueAt = Math.max(from, wonAt) + limitMs + SLACK_MS;
      if (dueAt > Math.min(to, this.#now)) continue;
      if (type === 'cut' && dueAt <= from + SILENT_COUNTS_MS && !this.#cutsOffHalf(absence))
        return 'a cut-off owner does not give up';
      if (type === 'pause' && to + SLACK_MS <= this.#now) return 'a paused owner outlives its lease';
    }
    const isBack = absencesOf(host, this.#now - SETTLE_MS).length === 0;
    if (successor !== undefined && isBack && this.#name(claim.name).isJudged)
      return 'an owner is not told of its successor';
    return undefined;
  }

  /** Whether nodes that stopped as the cut began have left the cut-off side with half of the group, and its leases. */
  #cutsOffHalf(cut: Absence): boolean {
    const nodes = this.hosts.filter(
      (host) => !host.isClientOnly && host.startedAt <= cut.from && host.stoppedAt > cut.from + RELEASE_MS,
    );
    return 2 * nodes.filter((host) => host.absences.includes(cut)).length >= nodes.length;
  }

  /** The owner that a find, which began at `from` and ends now, must not miss. */
  ownerToFind(name: string, finder: Host, from: number, isFresh: boolean): Claim | undefined {
    const owner = this.#ownerOf(name);
    if (owner === undefined || owner.wonAt > from - (isFresh ? 0 : CACHED_MISS_MS)) return undefined;
    if (!this.#isHeld(owner) || this.#mayLackRelays(owner, from)) return undefined;
    if ([finder, owner.host].some((host) => longAbsencesOf(host, from - SETTLE_MS).length > 0))
      return undefined;
    // The contact of a silent host is found only if half of the holders have it.
    const isBusy = absencesOf(owner.host, from - CACHED_MISS_MS).length > 0;
    return isBusy && [...owner.lostHolders].some((host) => host !== owner.host) ? undefined : owner;
  }

  /** Whether a fresh find must give this owner's contact, and not that of an earlier one. */
  isConfirmable({ name, host }: Claim, from: number): boolean {
    const owners = this.claimsOf(name).filter((claim) => claim.wonAt < Infinity && claim.endedAt >= from);
    return owners.length === 1 && !host.isClientOnly && absencesOf(host, from - REJOIN_MS).length === 0;
  }

  /** The nodes that must have a running owner's copy once the group is calm: its closest, apart from its host. */
  nodesThatMustHold(claim: Claim): readonly Host[] {
    const { position } = this.#name(claim.name);
    // Nothing finds a machine without power soon, unless it is one of few holders.
    if (this.#ownerOf(claim.name) !== claim || !this.#isHeld(claim) || this.hosts.some(hasLostPower))
      return [];
    return closest(this.#listeners, position, this.#group.replicas).filter((host) => host !== claim.host);
  }

  /** Whether a call for the name, which began at `from`, must not reject. */
  mustAnswer(name: string, from: number): boolean {
    const { position, claims, holdersChangedAt, isJudged } = this.#name(name);
    if (
      !isJudged ||
      this.hosts.some((host) => hasChanged(host, from - SETTLE_MS)) ||
      this.#hasAbsence(from - SETTLE_MS)
    )
      return false;
    // A copy that was handed over, and whose host is silent, makes calls reject.
    const isHandedOver = ({ host, wonAt, calledAt }: Claim) =>
      wonAt < Infinity && !isRunning(host) && calledAt <= holdersChangedAt;
    if (claims.some(isHandedOver)) return false;
    // Nodes that have left unnoticed may still be named in answers, and then count as silent.
    const off = this.hosts.filter((host) => hasLostPower(host) || this.#hasLeftUnnoticed(host));
    const running = this.#listeners;
    const holders = closest([...off, ...running], position, this.#group.replicas);
    return holders.some(isRunning) && off.length < running.length;
  }

  /** Whether no other process has started, stopped or been absent lately, so that nothing delays a call. */
  isQuiet(except: readonly Host[] = []): boolean {
    const hasChange = this.hosts.some(
      (host) => !except.includes(host) && hasChanged(host, this.#now - HAND_OVER_MS),
    );
    return !hasChange && !this.#hasAbsence(this.#now - REJOIN_MS) && !this.hosts.some(hasLostPower);
  }

  /**
   * Whether only this claim has been at the name's holders since it ended, apart from `next`. Its own win has
   * removed the copies of dead owners, except at nodes that were holders only before or after it. That includes a node
   * that stood in for an absent holder.
   */
  leavesNameFree(claim: Claim, next?: Claim): boolean {
    const { claims, holdersChangedAt, isJudged } = this.#name(claim.name);
    const others = claims.filter((other) => other !== claim && other !== next);
    if (!isJudged || others.some(({ endedAt }) => endedAt >= claim.endedAt - SLACK_MS)) return false;
    const dead = others.filter(({ wonAt, host }) => wonAt < Infinity && !isRunning(host));
    return dead.every(
      ({ calledAt, lostHolders }) =>
        holdersChangedAt < calledAt && lostHolders.size === 0 && claim.lostHolders.size === 0,
    );
  }

  get #now(): number {
    return this.#clock();
  }

  get #listeners(): Host[] {
    return this.hosts.filter((host) => isRunning(host) && !host.isClientOnly);
  }

  #name(name: string): Name {
    return this.#names.get(name) as Name;
  }

  /** The owner that no claim has taken over, as long as the name is judged. */
  #ownerOf(name: string, except?: Claim): Claim | undefined {
    const { claims, isJudged } = this.#name(name);
    return isJudged
      ? claims.find((claim) => claim !== except && isOwner(claim) && !claim.successor)
      : undefined;
  }

  /** Whether a running node was cut off when the process stopped, and can get no proof of that exit afterwards. */
  #hasLeftUnnoticed({ stoppedAt, isClientOnly }: Host): boolean {
    if (!this.#group.hidesExits || isClientOnly || stoppedAt === Infinity) return false;
    const wasCutOff = (host: Host) =>
      longAbsencesOf(host, stoppedAt).some(({ type, from }) => type === 'cut' && from <= stoppedAt);
    return this.hosts.filter(isRunning).some(wasCutOff);
  }

  /** Whether a process has been busy, paused or cut off at `since` or later. */
  #hasAbsence(since: number): boolean {
    return this.hosts.some((host) => !hasLostPower(host) && absencesOf(host, since).length > 0);
  }

  /** Whether one holder has surely kept the copy, and has answered all the time. A close passes its copy on. */
  #isHeld({ copies, lostHolders }: Claim): boolean {
    return lostHolders.size < copies;
  }

  /** Nothing promises that a lost copy is replaced, so the count only falls. */
  #countHolders(claim: Claim): void {
    const now = this.#now;
    const { position } = this.#name(claim.name);
    // Of two processes with one key, other nodes may know either.
    const hasTwin = (host: Host) =>
      isRunning(host) &&
      this.hosts.some((other) => other !== host && other.position === host.position && other.stoppedAt > now);
    const isUnsure = (host: Host) =>
      absencesOf(host, now - SETTLE_MS).length > 0 ||
      (host.hasCrashed && host.stoppedAt >= Math.max(claim.calledAt, now - HAND_OVER_MS)) ||
      hasTwin(host);
    const unsure = this.hosts.filter((host) => !host.isClientOnly && isUnsure(host));
    const steady = this.#listeners.filter(
      (host) => host.startedAt <= now - HAND_OVER_MS && !unsure.includes(host),
    );
    claim.copies = Math.min(claim.copies, Math.max(1, steady.length));
    for (const host of unsure) {
      const closer = steady.filter((other) => (other.position ^ position) < (host.position ^ position));
      if (closer.length < this.#group.replicas) claim.lostHolders.add(host);
    }
  }

  /** An owner with a lease gives up before a cut lets another claim win. A paused one cannot. */
  #mayBeTaken({ host, leaseMs }: Claim, rival: Claim): boolean {
    return longAbsencesOf(host, rival.calledAt - REJOIN_MS).some(({ type, from, to }) => {
      if (type === 'cut' || type === 'slow') return leaseMs === undefined;
      const silentMs = Math.min(to, this.#now) - from;
      // A question may have been under way when the pause began.
      const isLongEnough = silentMs >= Math.max(DEAD_AFTER_MS, leaseMs ?? 0) - 100;
      return isLongEnough && (leaseMs === undefined || to + SLACK_MS >= this.#now);
    });
  }

  /** Whether the claim may have won before an absence of its own host, or on a side that is a group of its own. */
  #mayWinLate(claim: Claim, owner: Claim): boolean {
    return longAbsencesOf(claim.host, claim.calledAt - REJOIN_MS).some(({ type, from, to }) => {
      if (type === 'cut' && Math.min(to, this.#now) - from > SILENT_COUNTS_MS) return true;
      const hasOwnerComeLater = from >= claim.calledAt && owner.wonAt >= from;
      return hasOwnerComeLater && (type === 'pause' || claim.leaseMs === undefined);
    });
  }

  /** A host that only dials is silent while its relays are, and the model does not know its relays. */
  #mayLackRelays({ host }: Claim, from: number): boolean {
    const isSilent = (other: Host) =>
      longAbsencesOf(other, from - REJOIN_MS).some(
        (absence) => absence.type !== 'power loss' || absence.from >= from - SETTLE_MS,
      );
    return host.isClientOnly && this.hosts.some((other) => !other.isClientOnly && isSilent(other));
  }

  /** Whether the owner may have failed to reach half of its closest nodes for its lease or its lifetime. */
  #mayGiveUp({ host, leaseMs, ttlMs }: Claim): boolean {
    const limitMs = leaseMs ?? ttlMs;
    if (limitMs === undefined) return false;
    const since = this.#now - limitMs - REJOIN_MS;
    // The owner renews only a few times in a lease, so a part of the lease may be enough.
    const counts = ({ type }: Absence) => type !== 'busy' || 3 * BUSY_MS >= limitMs;
    const isSilent = (one: Host) => absencesOf(one, since).some(counts);
    const silent = this.hosts.filter((other) => !other.isClientOnly && isSilent(other));
    const answering = this.#listeners.filter(
      (other) => other !== host && other.startedAt <= since && !isSilent(other),
    );
    const isOutnumbered = silent.length >= Math.min(answering.length, this.#group.k / 2);
    return isSilent(host) || (silent.length > 0 && isOutnumbered);
  }

  /**
   * The holders that found the owner silent tell it. So they must have had its copy, which may expire with a
   * short `ttlMs`, and must still be its holders when it returns.
   */
  #willBeTold(owner: Claim, successor: Claim): boolean {
    const wasAnnounced = longAbsencesOf(owner.host, owner.calledAt).every(
      ({ from }) => from > owner.wonAt + SLACK_MS,
    );
    if (!wasAnnounced || owner.ttlMs !== undefined) return false;
    const hasNewAbsence = this.hosts.some(({ absences }) =>
      absences.some(({ from }) => from > successor.calledAt),
    );
    const hasSameHolders = this.#name(owner.name).holdersChangedAt < successor.calledAt - HAND_OVER_MS;
    return hasSameHolders && !hasNewAbsence && this.#isHeld(owner);
  }

  /** Splits one broken promise into kinds, so that a frequent cause does not hide a rare one. */
  #circumstancesOf(owner: Claim, rival: Claim): string {
    const absence = absencesOf(owner.host, rival.calledAt).at(-1);
    if (absence !== undefined)
      return absence.type === 'busy' ? ', one is busy' : `, one in a ${absence.type}`;
    if (owner.host.position === rival.host.position) return ' with one key';
    if (absencesOf(rival.host, rival.calledAt).length > 0) return ', the second is absent';
    if (owner.host.isClientOnly) return ', one only dials';
    return rival.host.startedAt > rival.calledAt - HAND_OVER_MS ? ', one is a newcomer' : '';
  }
}

/** Whether the process has started or stopped after `since`. */
function hasChanged({ beganAt, stoppedAt }: Host, since: number): boolean {
  return beganAt > since || (stoppedAt > since && stoppedAt < Infinity);
}

const hasLostPower = ({ absences }: Host) => absences.some(({ type }) => type === 'power loss');

/** The absences that may count as death. A cut of any length does, because it loses frames. */
function longAbsencesOf(host: Host, since: number): Absence[] {
  return absencesOf(host, since).filter(({ type }) => type !== 'busy');
}

function closest(hosts: readonly Host[], position: bigint, count: number): Host[] {
  const compare = (a: Host, b: Host) => Math.sign(Number((a.position ^ position) - (b.position ^ position)));
  return [...hosts].sort(compare).slice(0, count);
}
