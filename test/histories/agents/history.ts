// Random histories as plain data. A step that does not apply does nothing, so any part of a history is a history.

import { SeededRandom } from '../../../src/testing/seeded-random.js';
import { type Conditions, conditionsOf, traitsOf } from '../conditions.js';

/** How often each kind of step comes. */
const weights = {
  put: 16,
  repeat: 4,
  renew: 4,
  release: 3,
  delete: 6,
  conditional: 3,
  check: 5,
  report: 3,
  maintenance: 2,
  agentMaintenance: 2,
  consul: 6,
  server: 2,
  stop: 6,
  start: 8,
  restart: 4,
  grace: 4,
  blackout: 1,
  partition: 3,
  pause: 1,
  slow: 1,
  heal: 4,
  disk: 2,
  clock: 1,
  backup: 2,
  clone: 2,
  forget: 2,
  settle: 2,
};
/** The further steps of a history without a control plane, and with one. */
const plainWeights = { badDay: 2, reboot: 2 };
const controlWeights = {
  approve: 7,
  deny: 4,
  remove: 3,
  newKey: 4,
  storeCut: 3,
  storeFull: 1,
  storeBackup: 5,
  storeRestore: 5,
  storeLoss: 2,
  allOff: 2,
  newEpoch: 1,
  wait: 3,
};
const kindsOf = (often: Partial<Record<Kind, number>>) =>
  Object.entries(often).flatMap(([kind, weight]) => Array<Kind>(weight).fill(kind as Kind));
const waits = [0, 0, 5, 50, 300, 300, 1_000, 1_000, 4_000, 12_000];

export const names = ['db', 'api', 'job'];
export const arbiters = [
  'vector-clock',
  'last-write-wins',
  'priority',
  'vector-clock',
  'signed',
  'g-set',
  'g-set with leases',
  'nested set',
] as const;

export type Kind = keyof typeof weights | keyof typeof plainWeights | keyof typeof controlWeights;

export interface Step {
  /** The position in the whole history. */
  readonly index: number;
  readonly kind: Kind;
  /** Seeds the choices of the step: machine, name, options. */
  readonly seed: number;
  readonly waitMs: number;
}

export interface History {
  readonly seed: number;
  readonly arbiter: (typeof arbiters)[number];
  readonly members: number;
  /** How many of the members are programs that use the library. */
  readonly programs: number;
  /** With a small k, most members are no holders of a name, as in a large network. */
  readonly k: number;
  readonly control?: Control;
  readonly conditions?: Conditions;
  readonly steps: readonly Step[];
}

export interface Control {
  /** The agents in the first slots are controllers of one store. */
  readonly controllers: number;
  readonly joins: 'rule' | 'manual';
  /** Members of an order. */
  readonly size: number;
}

export type Choose = <Item>(items: readonly Item[]) => Item;

export function chooser(seed: number): Choose {
  const random = new SeededRandom(seed);
  return <Item>(items: readonly Item[]) => items[random.integer(Math.max(1, items.length))] as Item;
}

export function historyOf(seed: number, length = 40, hasControl = false): History {
  const choose = chooser(seed);
  const kinds = kindsOf({ ...weights, ...(hasControl ? controlWeights : plainWeights) });
  return {
    seed,
    arbiter: arbiters[seed % arbiters.length] as History['arbiter'],
    members: choose([5, 6, 7]),
    programs: choose([0, 1, 2]),
    k: choose([3, 20]),
    ...(hasControl && {
      control: { controllers: choose([1, 2, 3]), joins: choose(['rule', 'manual']), size: choose([2, 3]) },
    }),
    conditions: conditionsOf(seed),
    steps: Array.from({ length }, (_, index) => ({
      index,
      kind: choose(kinds),
      seed: 1_000 * seed + index,
      waitMs: choose(waits),
    })),
  };
}

export function titleOf({ arbiter, control, conditions }: History): string {
  const title = [arbiter, ...traitsOf(conditions)].join(', ');
  if (control === undefined) return title;
  return `${title}, controllers: ${control.controllers}, joins: ${control.joins}, orders of ${control.size}`;
}

/** Leaves out steps for as long as the history stays wrong. */
export async function shrink<Whole extends { readonly steps: readonly unknown[] }>(
  history: Whole,
  isWrong: (history: Whole) => Promise<boolean>,
): Promise<Whole> {
  let { steps } = history;
  for (const size of [8, 4, 2, 1, 1]) {
    for (let end = steps.length; end > 0; end -= size) {
      const fewer = steps.filter((_, at) => at < end - size || at >= end);
      if (await isWrong({ ...history, steps: fewer })) steps = fewer;
    }
  }
  return { ...history, steps };
}
