// Runs a history on real nodes in virtual time, through the public API.

import { idOf } from '../../../src/index.js';
import { chooser, shrink } from '../agents/history.js';
import type { Print } from '../agents/scene.js';
import { checkDisplacements, checkSettled, probe } from './checks.js';
import { directoryOperations } from './claims.js';
import { faults, join } from './faults.js';
import { type History, names, type Step, titleOf } from './history.js';
import { MAX_AGE_MS, SLACK_MS } from './model.js';
import { type Action, operations } from './operations.js';
import { Scene } from './scene.js';
import { SETTLE_MS } from './timeline.js';

const LEAST_NODES = 3;

/** Waits for the end of the faults, brings the seeds back, and compares every node with the model. */
const settle: Action = async (scene, choose) => {
  const { world, history } = scene;
  while (scene.faults.size > 0) await Promise.all(scene.faults);
  for (const seed of world.machines.slice(0, history.seeds))
    if (!world.up.some(({ slot }) => slot === seed.slot)) await join(scene, seed);
  for (let count = world.up.length; count < LEAST_NODES; count++) await join(scene);
  const waitMs = Math.max(0, world.disturbedAt + SETTLE_MS - scene.now);
  // Meanwhile, the promises for 30 s come into force.
  if (waitMs > 22_000) {
    await world.runtime.sleep(waitMs - 22_000);
    probe(scene, choose);
  }
  await world.runtime.sleep(Math.max(1_000, world.disturbedAt + SETTLE_MS - scene.now));
  await world.runtime.sleep(Math.max(1, scene.wroteAt + MAX_AGE_MS + SLACK_MS + 1 - scene.now));
  scene.note(undefined, 'must equal the model');
  checkDisplacements(scene);
  await checkSettled(scene, choose);
};

const actions: Record<Step['kind'], Action> = { ...operations, ...directoryOperations, ...faults, settle };

async function play(scene: Scene, until: string | undefined): Promise<void> {
  const { world, history } = scene;
  const { seed, nodes, steps } = history;
  for (const name of names) scene.trace(undefined, `${name} has the id ${idOf(name)}`);
  for (let count = 0; count < nodes; count++) await scene.start(world.newPlace());
  // A quarter of the histories write while the network is new.
  await world.runtime.sleep(seed % 4 === 0 ? 0 : SETTLE_MS);
  for (const step of steps) {
    const choose = chooser(step.seed);
    scene.trace(undefined, `step ${step.index}: ${step.kind}`);
    await actions[step.kind](scene, choose);
    await world.runtime.sleep(step.waitMs);
    if (until !== undefined && scene.failures.has(until)) return;
    probe(scene, choose);
  }
  if (steps.at(-1)?.kind !== 'settle') await settle(scene, chooser(seed));
}

export type Outcome = Pick<Scene, 'failures' | 'story' | 'counts'>;

export interface RunOptions {
  /** Gets each step, each check, and the details between them. */
  readonly print?: Print | undefined;
  /** The kind of failure that ends the run. Other failures do not, so that one cannot hide another. */
  readonly until?: string;
}

export function run(history: History, { print, until }: RunOptions = {}): Promise<Outcome> {
  return runScene(new Scene(history, print), until);
}

export async function runScene<Played extends Scene>(scene: Played, until?: string): Promise<Played> {
  await scene.world.runtime
    .run(() => play(scene, until), { maxMs: 300_000 * (scene.history.steps.length + 2) })
    .catch((error) => scene.fail('exception', undefined, error.stack));
  return scene;
}

export function commandOf({ seed }: History, only?: readonly Step[]): string {
  // No step has the number 999.
  const steps = only === undefined ? '' : ` --only ${only.map(({ index }) => index).join() || 999}`;
  return `npm run bench -- histories --plain --family finds --seed ${seed} --seeds 1${steps} --trace`;
}

/** The story of the shortest part of the history that fails in the same way, and the command that replays it. */
export async function explain(history: History, kind: string): Promise<string> {
  const short = await shrink(history, async (part) => (await run(part, { until: kind })).failures.has(kind));
  const { story, failures } = await run(short, { until: kind });
  const told = story.slice(0, story.indexOf(failures.get(kind) as string) + 1);
  return [titleOf(history), ...told, commandOf(history, short.steps)].join('\n');
}
