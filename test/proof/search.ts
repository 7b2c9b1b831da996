// A breadth-first search of all that two hosts can do with one name, for a state in which both own it, or in which one
// has resumed its lease after the other has owned it.

import { NEVER } from '../../src/dht/features/claim/pledges/rules.js';
import type { Rule, Size } from './rule.js';
import { HOST_NAMES, HOSTS, SeatModel, ticksBetween } from './seat.js';
import { EMPTY_SET, type Event, FIRST_SET, SeatSets, type Turn } from './seat-sets.js';

export interface Result {
  readonly seatStates: number;
  readonly groupStates: number;
  /** What the hosts have achieved, such as `A renews`. A rule that lets nobody own would be safe too. */
  readonly seen: ReadonlySet<string>;
  /** The steps to two owners. `undefined` if the rule is safe. */
  readonly counterexample: readonly string[] | undefined;
}

interface Move {
  readonly event: Event;
  /** For each host, when its lease ends after the event. NEVER without one. */
  readonly ends: readonly number[];
}

/** One entry for each seat. */
interface Seats {
  readonly sets: readonly number[];
  readonly votes: readonly number[];
}

interface Group extends Move, Seats {
  readonly before: Group | undefined;
  /** The host that has a lease, although the other one has won the name since. */
  readonly replaced?: number | undefined;
}

export function search(rule: Rule, { nodes, quorum, leases }: Size): Result {
  const seatSets = new SeatSets(new SeatModel(rule, leases));
  const start: Move = { event: { type: 'start' }, ends: [NEVER, NEVER] };
  const [seats] = waysToCount(seatSets, Array(nodes).fill(FIRST_SET), start, 0);
  const first: Group = { ...start, ...(seats as Seats), before: undefined };
  // It is also the queue, since a set's iterator visits entries that are added later.
  const groups = new Set([first]);
  const seen = new Set<string>();
  const resultOf = (counterexample?: string[]): Result => ({
    seatStates: seatSets.stateCount,
    groupStates: groups.size,
    seen,
    counterexample,
  });
  for (const before of groups)
    for (const move of movesFrom(before.ends, rule, leases))
      for (const { sets, votes } of waysToCount(
        seatSets,
        before.sets,
        move,
        move.event.type === 'lease' ? quorum : 0,
      )) {
        const replaced = replacedAfter(move, before);
        const group: Group = { event: move.event, ends: move.ends, sets, votes, before, replaced };
        if (replaced !== undefined && (move.ends[replaced] as number) > 0)
          return resultOf(explain(group, seatSets));
        seen.add(titleOf(move.event));
        addUnlessCovered(group, groups, seatSets);
      }
  return resultOf();
}

function replacedAfter({ event, ends }: Move, { replaced }: Group): number | undefined {
  const host = event.type === 'lease' && event.runsUntil === NEVER ? 1 - event.host : replaced;
  return host !== undefined && ends[host] !== NEVER ? host : undefined;
}

function* movesFrom(ends: readonly number[], rule: Rule, leases: Size['leases']): Generator<Move> {
  const recede = (end: number, host: number) =>
    end === NEVER ? NEVER : Math.max(end - 1, 1 - (leases[host] as number));
  yield { event: { type: 'tick', isRunning: ends.map((end) => end > 0) }, ends: ends.map(recede) };
  for (const host of HOSTS) {
    const runsUntil = ends[host] as number;
    const endsWith = (end: number) => ends.map((other, i) => (i === host ? end : other));
    if (runsUntil !== NEVER) yield { event: { type: 'release', host }, ends: endsWith(NEVER) };
    for (const instant of ticksBetween(1 - leases[host], 0)) {
      const end = rule.leaseEndOf(instant, leases[host], 1);
      if (end > runsUntil) yield { event: { type: 'lease', host, instant, runsUntil }, ends: endsWith(end) };
    }
  }
}

/** All ways in which the seats can go through the move, and give it this many votes. */
function waysToCount(seatSets: SeatSets, sets: readonly number[], move: Move, total: number): Seats[] {
  let ways: (Seats & { readonly missing: number })[] = [{ sets: [], votes: [], missing: total }];
  for (const set of sets) {
    const longer: typeof ways = [];
    for (let votes = 0; votes <= total; votes++) {
      const next = seatSets.next(set, turnOf(move, votes));
      if (next === EMPTY_SET) break;
      for (const way of ways.filter(({ missing }) => missing >= votes))
        longer.push({
          sets: [...way.sets, next],
          votes: [...way.votes, votes],
          missing: way.missing - votes,
        });
    }
    ways = longer;
  }
  return ways.filter(({ missing }) => missing === 0);
}

function turnOf({ event, ends }: Move, votes: number): Turn {
  return { event, votes, owners: ends.map((end) => end !== NEVER) };
}

/** A covered group has no future that its cover lacks, so the search leaves it out. */
function addUnlessCovered(group: Group, groups: Set<Group>, seatSets: SeatSets): void {
  for (const other of groups) if (covers(other, group, seatSets)) return;
  for (const other of groups) if (covers(group, other, seatSets)) groups.delete(other);
  groups.add(group);
}

/** Whether the leases are the same, and each set of `small` lies in another set of `large`. Seats are interchangeable. */
function covers(large: Group, small: Group, seatSets: SeatSets): boolean {
  if (large.ends[0] !== small.ends[0] || large.ends[1] !== small.ends[1]) return false;
  if (large.replaced !== small.replaced) return false;
  const matches = (seat: number, usedBits: number): boolean =>
    seat === small.sets.length ||
    large.sets.some(
      (set, i) =>
        (usedBits & (1 << i)) === 0 &&
        seatSets.includes(set, small.sets[seat] as number) &&
        matches(seat + 1, usedBits | (1 << i)),
    );
  return matches(0, 0);
}

function explain(last: Group, seatSets: SeatSets): string[] {
  const path: Group[] = [];
  for (let group: Group | undefined = last; group; group = group.before) path.unshift(group);
  const runs = last.sets.map((_, seat) =>
    seatSets.explain(path.map((group) => turnOf(group, group.votes[seat] as number))),
  );
  const lines: string[] = [];
  let now = 0;
  for (const [i, { event, ends, votes }] of path.entries()) {
    if (event.type === 'tick') now++;
    if (event.type === 'release') lines.push(`tick ${now}: ${titleOf(event)}`);
    if (event.type === 'lease') {
      const voters = votes.flatMap((count, seat) => Array(count).fill(seat + 1)).join(', ');
      const span = `from ${now + event.instant} until ${now + (ends[event.host] as number)}`;
      lines.push(`tick ${now}: ${titleOf(event)} ${span}, by nodes ${voters}`);
    }
    for (const [seat, run] of runs.entries())
      lines.push(...(run[i] as string[]).map((text) => `tick ${now}:   node ${seat + 1} ${text}`));
  }
  const fault = last.ends.every((end) => end > 0)
    ? 'both own the name'
    : 'both owned the name within one claim';
  return [...lines, `tick ${now}: A and B ${fault}`];
}

function titleOf(event: Event): string {
  if (event.type === 'release') return `${HOST_NAMES[event.host]} releases`;
  if (event.type !== 'lease') return event.type;
  const verb = event.runsUntil === NEVER ? 'wins' : event.runsUntil > 0 ? 'renews' : 'resumes';
  return `${HOST_NAMES[event.host]} ${verb}`;
}
