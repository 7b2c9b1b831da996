// A search for two quorums without a node in common, while the nodes differ in their option `quorum`.
//
// `search.ts` shows that one common node is enough, if it has listened since the instant from which A's lease runs. So this
// search begins at that instant, with every valid group and every choice of A's nodes. It then follows all that can happen
// within `maxLeaseMs`, and asks whether B can get its quorum from the other nodes that were there at the beginning.

import { isTooLargeFor, quorumInForce } from '../../src/dht/features/claim/pledges/rules.js';
import { ticksBetween } from './seat.js';

/** What a host knows when it counts. */
export interface View {
  readonly own: number;
  readonly ofPeers: readonly number[];
  readonly isSmall: boolean;
  /** The group has been small, and the host has known it, since A's lease began. */
  readonly hasBeenSmall: boolean;
}

export type QuorumRule = (view: View) => number;

export const QUORUM_RULE: QuorumRule = ({ own, ofPeers, hasBeenSmall }) =>
  quorumInForce(own, ofPeers, hasBeenSmall);

export const QUORUM_FLAWS = {
  larger: { about: "a host ignores its peers' larger quorum", rule: ({ own }) => own },
  lately: {
    about: 'a host ignores a larger quorum as soon as the group is small',
    rule: ({ own, ofPeers, isSmall }) => quorumInForce(own, ofPeers, isSmall),
  },
} satisfies Record<string, { about: string; rule: QuorumRule }>;

/** A deploy raises or lowers the quorum by one, or a single node has a mistyped one. */
export interface Change {
  readonly smaller: number;
  readonly larger: number;
}

/** `free`: it was there at the beginning, and has not pledged the name to A. */
type Node = `${'smaller' | 'larger'} ${'pledged' | 'free' | 'young'}`;

interface State {
  readonly nodes: readonly Node[];
  readonly hasBeenSmall: boolean;
  readonly steps: readonly string[];
}

const isLarger = (node: Node) => node.startsWith('larger');
const times = (count: number, node: Node): Node[] => Array(count).fill(node);

/** The steps to two owners. `undefined` if the rule is safe. */
export function searchQuorums(rule: QuorumRule, change: Change): readonly string[] | undefined {
  for (const first of firstStates(rule, change)) {
    // It is also the queue. The number of nodes is bounded, and so is that of the states.
    const states = new Map([['first', first]]);
    for (const state of states.values()) {
      const free = state.nodes.filter((node) => node.endsWith('free')).length;
      const wins = quorumsOfHosts(rule, change, state).find((needed) => needed <= free);
      if (wins !== undefined)
        return [...state.steps, `B needs ${wins} pledges, and gets them: A and B both own the name`];
      for (const next of successorsOf(state, first, change)) {
        const key = `${next.nodes.toSorted()} ${next.hasBeenSmall}`;
        if (!states.has(key)) states.set(key, next);
      }
    }
  }
  return undefined;
}

/**
 * What a host may need, whichever value it has, and whether or not it has just started. It has met all nodes, and heard
 * each goodbye. A node that it wrongly still counts would only raise its quorum.
 */
function quorumsOfHosts(rule: QuorumRule, change: Change, { nodes, hasBeenSmall }: State): number[] {
  const ofPeers = nodes.map((node) => (isLarger(node) ? change.larger : change.smaller));
  return [change.smaller, change.larger].flatMap((own) => {
    const isSmall = !isTooLargeFor(own, nodes.length);
    const wasSmall = own === change.smaller ? hasBeenSmall : isSmall;
    return [wasSmall, false].map((hasBeenSmall) => rule({ own, ofPeers, isSmall, hasBeenSmall }));
  });
}

function isValid(nodes: readonly Node[], { smaller, larger }: Change): boolean {
  const largerCount = nodes.filter(isLarger).length;
  const isMistyped = larger > smaller + 1;
  const fits = isMistyped ? largerCount <= 1 : !isTooLargeFor(larger, nodes.length);
  return fits && !isTooLargeFor(smaller, nodes.length - largerCount);
}

function* firstStates(rule: QuorumRule, change: Change): Generator<State> {
  const counts = ticksBetween(0, 2 * change.smaller + 1);
  for (const [smaller, larger] of counts.flatMap((a) => counts.map((b) => [a, b] as const))) {
    const free = [...times(smaller, 'smaller free'), ...times(larger, 'larger free')];
    if (!isValid(free, change)) continue;
    const hasBeenSmall = !isTooLargeFor(change.smaller, free.length);
    const needed = Math.min(...quorumsOfHosts(rule, change, { nodes: free, hasBeenSmall, steps: [] }));
    for (const ofLarger of ticksBetween(Math.max(0, needed - smaller), Math.min(needed, larger))) {
      const ofSmaller = needed - ofLarger;
      const nodes = [
        ...times(ofSmaller, 'smaller pledged'),
        ...times(smaller - ofSmaller, 'smaller free'),
        ...times(ofLarger, 'larger pledged'),
        ...times(larger - ofLarger, 'larger free'),
      ];
      yield { nodes, hasBeenSmall, steps: [`A needs ${needed} pledges, and gets them: ${nodes.join(', ')}`] };
    }
  }
}

function* successorsOf(
  { nodes, hasBeenSmall, steps }: State,
  first: State,
  change: Change,
): Generator<State> {
  const stateOf = (next: readonly Node[], step: string): State => ({
    nodes: next,
    hasBeenSmall: hasBeenSmall && !isTooLargeFor(change.smaller, next.length),
    steps: [...steps, step],
  });
  // The manual's order: the last node gets the smaller quorum only when the group has fitted that for `maxLeaseMs`.
  const needsLarger = first.nodes.length > 2 * change.smaller;
  for (const [i, node] of nodes.entries()) {
    const rest = nodes.toSpliced(i, 1);
    if (!needsLarger || rest.some(isLarger)) yield stateOf(rest, `a node says goodbye: ${node}`);
  }
  for (const node of ['smaller young', 'larger young'] as const)
    if (isValid([...nodes, node], change)) yield stateOf([...nodes, node], `a node starts: ${node}`);
}
