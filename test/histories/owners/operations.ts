// What the programs do with their actors, in steps of their own and as the load between all steps.

import { type Choose, some } from '../../support/choose.js';
import { claim, find, passivate, termsOf, update } from './calls.js';
import { isOwner } from './facts.js';
import { lateNames, names, type Operation } from './history.js';
import type { Machine, OwnerScene } from './scene.js';

export type Action = (scene: OwnerScene, choose: Choose) => unknown;

/** The calls between two steps. */
const LOAD_CALLS = 12;

export function claimAll(
  scene: OwnerScene,
  choose: Choose,
  machine: Machine | undefined,
  wanted: readonly string[],
): void {
  if (machine === undefined) return;
  for (const name of wanted) scene.call(machine, () => claim(scene, machine, name, termsOf(scene, choose)));
}

export function findAt(
  scene: OwnerScene,
  machine: Machine | undefined,
  name: string,
  isFresh: boolean,
): void {
  if (machine !== undefined) scene.call(machine, () => find(scene, machine, name, isFresh));
}

/** Finds and claims at random hosts for `forMs`. Most come early, while a change is under way. */
export async function load(scene: OwnerScene, choose: Choose, forMs: number): Promise<void> {
  const from = scene.now;
  for (let call = 1; call <= LOAD_CALLS && forMs > 0; call++) {
    const [machine, name] = [choose(scene.callers), choose(choose([names, scene.hotNames]))];
    if (choose([true, false])) claimAll(scene, choose, machine, [name]);
    else findAt(scene, machine, name, choose([true, false]));
    await scene.runtime.sleep(from + forMs * (call / LOAD_CALLS) ** 2 - scene.now);
  }
}

/** Finds and claims names that no host has had. */
export const useLateNames: Action = (scene, choose) => {
  for (const name of lateNames) {
    if (choose([true, false])) claimAll(scene, choose, choose(scene.callers), [name]);
    else findAt(scene, choose(scene.callers), name, false);
  }
};

export const operations: Record<Operation, Action> = {
  /** A few hosts claim the names that have no owner. So a fault of one host hits many actors. */
  activate(scene, choose) {
    const free = names.filter((name) => !scene.model.claimsOf(name).some(isOwner));
    const hosts = some(choose, scene.callers, 6);
    scene.note(undefined, `nodes ${slotsOf(hosts)} claim ${free.length} names without an owner`);
    for (const name of free) claimAll(scene, choose, choose(hosts), [name]);
  },

  /** Each name is found or claimed. A find may mend the copies, so it does not come before the claim. */
  contend(scene, choose) {
    const { callers } = scene;
    scene.note(undefined, 'each name is found or claimed');
    for (const name of names) {
      if (choose([true, false])) claimAll(scene, choose, choose(callers), [name]);
      else findAt(scene, choose(callers), name, true);
    }
  },

  /** Several hosts claim the same names at once, while their owners release them. */
  race(scene, choose) {
    const wanted = some(choose, scene.hotNames, 4);
    const hosts = some(choose, scene.callers, choose([2, 3, 5]));
    scene.note(undefined, `nodes ${slotsOf(hosts)} race for ${wanted}`);
    for (const actor of [...scene.actors].filter(({ claim }) => wanted.includes(claim.name)))
      scene.call(actor.machine, () => passivate(scene, actor, actor.machine, termsOf(scene, choose)));
    for (const host of hosts) claimAll(scene, choose, host, wanted);
  },

  /** Prefers the actors that have had an earlier owner. */
  passivate(scene, choose) {
    const all = [...scene.actors];
    const successors = all.filter(({ claim }) =>
      scene.model.claimsOf(claim.name).some(({ wonAt, host }) => wonAt < claim.wonAt && host.hasCrashed),
    );
    const actors = new Set([...some(choose, successors, 4), ...some(choose, all, 4)]);
    scene.note(undefined, `passivation of ${[...actors].map(({ claim }) => claim.name)}`);
    for (const actor of actors) {
      const next = choose([actor.machine, choose(scene.callers) ?? actor.machine]);
      scene.call(actor.machine, () => passivate(scene, actor, next, termsOf(scene, choose)));
    }
  },

  /** A program reports holders as unreachable, and wants their name. That is no fault, so it excuses nothing. */
  async 'report nodes'(scene, choose) {
    const [machine, name] = [choose(scene.callers), choose(names)];
    if (machine === undefined) return;
    const closest = scene.model.holdersOf(name).slice(0, choose([1, 3, Infinity]));
    const holders = scene.running.filter((one) => closest.includes(one));
    scene.note(machine, `reports nodes ${slotsOf(holders)}, which hold ${name}, as unreachable`);
    for (const { node } of holders) machine.node.unreachable(node.contact);
    await scene.sleep(choose([0, 0, 10, 1_000]));
    if (!scene.callers.includes(machine)) return;
    if (choose([true, false])) claimAll(scene, choose, machine, [name]);
    else findAt(scene, machine, name, true);
  },

  update(scene, choose) {
    const actors = some(choose, [...scene.actors], 8);
    scene.note(undefined, `update of ${actors.map(({ claim }) => claim.name)}`);
    for (const actor of actors) scene.call(actor.machine, () => update(scene, actor));
  },
};

export const slotsOf = (machines: readonly Machine[]) => machines.map(({ slot }) => slot).join();
