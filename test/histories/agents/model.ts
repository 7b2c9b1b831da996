// The reference model: what readers may see after the answers that writers got. It shares no code with src/.
//
// The model is exact where each write has seen the writes before it. Of two puts that have not seen each other, the
// later one wins. The model allows both outcomes where clocks or the arbiter decide, or an answer left the outcome open.

export interface Write {
  /** The name. In a set, each host's part has a key of its own. */
  readonly key: string;
  /** Identifies the contact in answers. A repeated registration has the same value. */
  readonly value: number;
  readonly slot: number;
  /** `server`: an entry of `/registry`, which ends older entries only where their agents meet it. */
  readonly kind: 'record' | 'standby' | 'program' | 'server';
  readonly leaseMs?: number | undefined;
  readonly heartbeatMs?: number | undefined;
}

export interface Entry extends Write {
  renewedAt: number;
  /** In maintenance. That also keeps the entry after its lease. */
  isOut: boolean;
  /** The client has reported one of several checks as critical. A renewal keeps that, unless the check has run out. */
  isReportedCritical: boolean;
  /** The entry may have ended. */
  mayBeGone: boolean;
  /** Its lease or its health may differ from what the model has. */
  isStateUnsure: boolean;
  /** Its host no longer has it. */
  isDropped: boolean;
  /** All members know that its host no longer has it. */
  isHistory: boolean;
  readonly isRepeated: boolean;
  readonly seenAt: Set<number>;
  readonly tombstoneAt: Set<number>;
  /** Entries to which it may lose. */
  readonly rivals: Set<Entry>;
  /** Earlier entries that lose to it when they meet. */
  readonly beats: Set<Entry>;
}

export interface Facts {
  /** Whether the key is a part of a set without leases, where each put at an agent has a lifetime of its own. */
  isGrowing(key: string): boolean;
  now(): number;
  /** Whether the clocks and the arbiter let the later of two puts win. */
  laterWins(): boolean;
  isUp(slot: number): boolean;
  failsCheck(value: number): boolean;
  hasBadDisk(slot: number): boolean;
  /** For how long the agent was certainly, and at most, paused or unable to store since a time. */
  outageMs(slot: number, since: number): readonly [least: number, most: number];
}

/** An agent counts a lease from a moment between the request and its answer. */
const MARGIN_MS = 5_000;

export class Model {
  readonly entries: Entry[] = [];
  /** The slots whose agents are in maintenance, or may be. */
  readonly agentMaintenance = new Map<number, 'on' | 'unsure'>();
  /** The slots whose backups may have a maintenance of the agent. */
  readonly #drained = new Set<number>();
  readonly #facts: Facts;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /** The entries of a key that a host may have, the latest last. */
  hosted(key: string, slot: number): Entry[] {
    return this.#of(key).filter((entry) => entry.slot === slot && !entry.isDropped);
  }

  renew(entry: Entry): void {
    entry.isStateUnsure ||= entry.isReportedCritical && this.#isOver(entry, 'heartbeatMs', -MARGIN_MS);
    entry.renewedAt = this.#facts.now();
  }

  /** `isSure`: the write was acknowledged. Otherwise its outcome is unknown. */
  put(write: Write, isSure: boolean): Entry {
    const { key, slot, kind, value } = write;
    const former = this.hosted(key, slot);
    const same = former.filter((entry) => entry.value === value);
    const entry: Entry = {
      ...write,
      renewedAt: this.#facts.now(),
      isOut: former.some(({ isOut }) => isOut),
      isReportedCritical: false,
      // A delete on its way to this agent also ends the repetition.
      mayBeGone: !isSure || same.some((one) => !this.exists(one)),
      isStateUnsure:
        former.some((one) => one.isStateUnsure || (one.isOut && !this.exists(one))) ||
        // A repetition is a renewal, unless it has to outrank another write.
        same.some((one) => one.isReportedCritical),
      isDropped: false,
      isHistory: false,
      isRepeated: this.entries.some((other) => other.value === value),
      seenAt: new Set([slot]),
      tombstoneAt: new Set(),
      rivals: new Set(),
      beats: new Set(),
    };
    for (const other of this.#of(key)) {
      if (kind === 'record' && other.value !== value && this.#facts.isGrowing(key)) continue;
      const isSeen = other.seenAt.has(slot);
      if (other.slot === slot && kind !== 'server') this.#end(other, slot, isSure);
      else if (kind === 'standby' || other.kind === 'standby') continue;
      else if (kind === 'record' && other.kind === 'record' && isSeen) this.#end(other, slot, isSure);
      else {
        other.rivals.add(entry);
        if (this.#isLater(entry, other)) entry.beats.add(other);
        else if (kind !== 'server' && (!isSeen || other.kind !== kind)) entry.rivals.add(other);
      }
    }
    this.entries.push(entry);
    return entry;
  }

  /**
   * A delete without a handle. An agent that has a standby of the name deletes only that. Another agent's standby
   * is deleted only if no primary is left. `listed`: the value that the agent lists.
   */
  delete(key: string, slot: number, isSure: boolean, listed?: number): void {
    const standbys = this.hosted(key, slot).filter(({ kind }) => kind === 'standby');
    const isOnlyOwn = standbys.some((entry) => this.exists(entry));
    const knowsPrimary = this.#of(key).some(
      (entry) => entry.kind === 'record' && this.exists(entry) && entry.seenAt.has(slot),
    );
    // A primary that has lost to the deleted one must not take its place, even if this agent has never seen it.
    const deleted = this.hosted(key, slot).filter((one) => one.kind === 'record' && this.exists(one));
    const isBeaten = (entry: Entry) => deleted.some(({ beats }) => beats.has(entry));
    for (const entry of this.#of(key)) {
      if (entry.slot === slot) this.#end(entry, slot, isSure);
      else if (isOnlyOwn || entry.kind === 'program') continue;
      else if (entry.kind === 'standby')
        entry.mayBeGone ||= !knowsPrimary && (entry.value === listed || listed === undefined);
      else
        this.#end(
          entry,
          slot,
          isSure && standbys.length === 0 && (entry.seenAt.has(slot) || isBeaten(entry)),
        );
    }
  }

  setAgentMaintenance(slot: number, isOn: boolean, isSure: boolean): void {
    this.#drained.add(slot);
    if (isSure && !isOn) this.agentMaintenance.delete(slot);
    else this.agentMaintenance.set(slot, isSure ? 'on' : 'unsure');
  }

  /** A member has listed a value. */
  see(slot: number, value: number): void {
    for (const entry of this.entries) if (entry.value === value && !entry.isRepeated) entry.seenAt.add(slot);
  }

  /** The process has ended before it could store what it has heard. */
  forget(slot: number): void {
    for (const entry of this.entries) entry.seenAt.delete(slot);
  }

  /** The machine has only these entries now: those of a backup, or none. */
  restore(slot: number, kept: readonly Entry[]): void {
    this.forget(slot);
    if (this.#drained.has(slot)) this.agentMaintenance.set(slot, 'unsure');
    for (const entry of this.entries) {
      entry.tombstoneAt.delete(slot);
      if (entry.slot === slot) entry.isDropped = !kept.includes(entry);
    }
    for (const entry of kept) {
      Object.assign(entry, { mayBeGone: true, isStateUnsure: true, isHistory: false });
      entry.seenAt.clear();
      for (const other of this.#of(entry.key)) other.rivals.add(entry);
    }
  }

  /** Whether the host certainly has the entry. */
  exists(entry: Entry): boolean {
    return this.#isKept(entry) && (entry.rivals.size === 0 || entry.kind === 'program');
  }

  /** Whether a restart within a grace period certainly begins the entry's lease and heartbeat anew. */
  isRenewable(entry: Entry): boolean {
    const isOver = (time: 'leaseMs' | 'heartbeatMs') => this.#isOver(entry, time, -MARGIN_MS);
    return this.exists(entry) && !isOver('leaseMs') && !isOver('heartbeatMs');
  }

  /**
   * Whether a member must not list the value at any moment, since it knows of its end or failure. `isOwn`: false
   * for a row under an earlier key of the machine, which counts until that member is declared dead.
   */
  isBarred(slot: number, value: number, isOwn = true): boolean {
    const hasEnded = (entry: Entry) => isOwn && entry.slot === slot && !this.#mayCount(entry);
    return this.entries
      .filter((entry) => entry.value === value)
      .every((entry) => entry.tombstoneAt.has(slot) || hasEnded(entry));
  }

  /** The running members have had time to exchange all that they know. `agents`: those that have a disk. */
  converge(agents: readonly number[]): void {
    const { isUp } = this.#facts;
    for (const entry of this.entries) {
      const hasTombstone = [...entry.tombstoneAt].some(isUp);
      if (hasTombstone) for (const slot of agents) entry.tombstoneAt.add(slot);
      if (!isUp(entry.slot)) continue;
      entry.isDropped ||= hasTombstone || (!entry.isStateUnsure && this.#hasLapsed(entry, MARGIN_MS));
      entry.isHistory = entry.isDropped;
      if (!entry.isDropped) for (const slot of agents) entry.seenAt.add(slot);
    }
  }

  /** The values that readers may see after `converge`. `undefined` stands for none. */
  allowed(key: string): ReadonlySet<number | undefined> {
    const possible = this.#of(key).filter((one) => this.#mayCount(one) && !this.#facts.failsCheck(one.value));
    const certain = possible.filter((entry) => this.#counts(entry));
    const hasPrimary = certain.some(({ kind }) => kind !== 'standby');
    const isOutdated = (one: Entry) =>
      certain.some(({ value, beats, rivals }) =>
        one.kind === 'server' ? value > one.value : beats.has(one) && rivals.size === 0,
      );
    const shown = possible.filter((entry) => !(hasPrimary && entry.kind === 'standby') && !isOutdated(entry));
    return new Set([...shown.map(({ value }) => value), ...(certain.length === 0 ? [undefined] : [])]);
  }

  /** All members agree on a value. If no stopped member can differ, that decides what was left open. */
  decide(key: string, value: number | undefined): void {
    const entries = this.#of(key);
    const [winner, twin] = entries.filter((entry) => entry.value === value);
    if (winner === undefined || twin !== undefined) return;
    winner.mayBeGone = false;
    winner.rivals.clear();
    if (winner.kind === 'standby') return;
    // A program's contact is also listed while the record that has outranked it fails.
    const hasLost = (one: Entry) => winner.kind !== 'program' || (this.#isHealthy(one) && !one.isStateUnsure);
    for (const entry of entries)
      if (entry !== winner && entry.kind === 'record' && hasLost(entry))
        Object.assign(entry, { isDropped: true, isHistory: true });
  }

  /** A repetition may keep the place of the put that it repeats. */
  #isLater(entry: Entry, other: Entry): boolean {
    if (entry.kind !== 'record' || other.kind !== 'record' || entry.isRepeated) return false;
    return this.#facts.laterWins() && entry.renewedAt > other.renewedAt + MARGIN_MS;
  }

  #of(key: string): Entry[] {
    return this.entries.filter((entry) => entry.key === key && !entry.isHistory);
  }

  #end(entry: Entry, slot: number, isSure: boolean): void {
    entry.mayBeGone = true;
    if (isSure && entry.slot === slot) entry.isDropped = true;
    // An entry that has lost gets no tombstone, and returns if its agent could not store the loss.
    else if (isSure && !(entry.rivals.size > 0 && this.#facts.hasBadDisk(entry.slot)))
      entry.tombstoneAt.add(slot);
  }

  /** With a positive margin: whether the time is certainly over. With a negative one: whether it may be. */
  #isOver(entry: Entry, time: 'leaseMs' | 'heartbeatMs', marginMs: number): boolean {
    const [least, most] = this.#facts.outageMs(entry.slot, entry.renewedAt);
    const endsAt = entry.renewedAt + (entry[time] ?? Number.POSITIVE_INFINITY);
    return this.#facts.now() > endsAt + marginMs + (marginMs > 0 ? most : least);
  }

  #hasLapsed(entry: Entry, marginMs: number): boolean {
    return !entry.isOut && this.#isOver(entry, 'leaseMs', marginMs);
  }

  #isKept(entry: Entry): boolean {
    const { isDropped, mayBeGone, isStateUnsure } = entry;
    // A part of a set without leases also expires in maintenance.
    const mayHaveLapsed = this.#facts.isGrowing(entry.key)
      ? this.#isOver(entry, 'leaseMs', -MARGIN_MS)
      : this.#hasLapsed(entry, -MARGIN_MS);
    return !isDropped && !mayBeGone && !isStateUnsure && !mayHaveLapsed;
  }

  #mayCount(entry: Entry): boolean {
    if (this.agentMaintenance.get(entry.slot) === 'on') return false;
    const isLate = this.#isOver(entry, 'leaseMs', MARGIN_MS) || this.#isOver(entry, 'heartbeatMs', MARGIN_MS);
    return (
      this.#facts.isUp(entry.slot) &&
      !entry.isDropped &&
      (entry.isStateUnsure || !(entry.isOut || entry.isReportedCritical || isLate))
    );
  }

  /** Whether the entry is certainly listed, unless a rival is. */
  #counts(entry: Entry): boolean {
    const contest = new Set([entry]);
    for (const one of contest) if (one.kind !== 'program') for (const rival of one.rivals) contest.add(rival);
    return [...contest].every(
      (one) => this.#facts.isUp(one.slot) && this.#isKept(one) && this.#isHealthy(one),
    );
  }

  #isHealthy(entry: Entry): boolean {
    const isLate = this.#isOver(entry, 'heartbeatMs', -MARGIN_MS);
    const isOut = entry.isOut || entry.isReportedCritical || this.agentMaintenance.has(entry.slot);
    return !isOut && !this.#facts.failsCheck(entry.value) && !isLate;
  }
}
