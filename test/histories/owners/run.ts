// Runs a history of owners on real nodes in virtual time, through the public API.

import { localViewOf } from '../../../src/base/local-view.js';
import { idOf } from '../../../src/index.js';
import { type Choose, chooser, shrink } from '../agents/history.js';
import type { Print } from '../agents/scene.js';
import { changes } from './changes.js';
import { isRunning } from './facts.js';
import { type History, type Step, titleOf } from './history.js';
import { SETTLE_MS } from './model.js';
import { type Action, load, operations, useLateNames } from './operations.js';
import { type Machine, Scene } from './scene.js';
import { startTogether, unevenFaults } from './uneven-faults.js';

/** How often each running owner is asked whether it should have stopped. */
const WATCH_MS = 500;
/** No claim or find takes longer. */
const CALL_MS = 45_000;

const actions: Record<Step['kind'], Action> = { ...operations, ...changes, ...unevenFaults };

function watchOwners(scene: Scene): void {
  for (const { claim, machine } of scene.actors) {
    const broken = scene.model.judgeRunning(claim);
    if (broken !== undefined && !scene.failures.has(broken))
      scene.fail(broken, machine, scene.describe(claim));
  }
  scene.runtime.setTimer(WATCH_MS, () => watchOwners(scene));
}

/** It looks into the nodes, because a find would mend or hide what is missing. */
function checkReplication(scene: Scene): void {
  for (const { claim } of scene.actors) {
    const holders = scene.model.nodesThatMustHold(claim) as Machine[];
    // One holder repairs for all. In a young group, it may never have listed the node that crashed. Among 20 replicas, the
    // copy that it then fails to send can wait for the host's next republish.
    const allowed = scene.history.replicas >= 20 ? 1 : 0;
    const lacking = holders.filter(
      ({ node }) => localViewOf(node).knownContact(idOf(claim.name)) === undefined,
    )[allowed];
    if (lacking !== undefined) scene.fail('a holder lacks a copy', lacking, scene.describe(claim));
  }
}

/** Runs an operation, and waits for all calls. */
async function complete(scene: Scene, choose: Choose, operation: Action): Promise<void> {
  operation(scene, choose);
  const caller = () => [...scene.calls.values()].find(isRunning);
  for (let waitedMs = 0; waitedMs < CALL_MS && caller(); waitedMs += 500) await scene.runtime.sleep(500);
  if (caller()) scene.fail('a call does not end', caller(), `after ${CALL_MS} ms`);
}

async function play(scene: Scene, until: string | undefined): Promise<void> {
  const { seed, nodes, steps } = scene.history;
  const chooseAround = chooser(seed);
  watchOwners(scene);
  if (scene.history.startsTogether) await startTogether(scene, chooseAround);
  else for (let count = 0; count < nodes; count++) await scene.start(scene.newPlace());
  // A quarter of the histories claim while the group is new.
  await scene.runtime.sleep(seed % 4 === 0 ? 0 : 20_000);
  await complete(scene, chooseAround, operations.activate);
  for (const step of steps) {
    const choose = chooser(step.seed);
    scene.trace(undefined, `step ${step.index}: ${step.kind}`);
    const running = actions[step.kind](scene, choose);
    if (running instanceof Promise) await running;
    await load(scene, choose, step.waitMs);
    if (until !== undefined && scene.failures.has(until)) return;
  }
  while (scene.changes.size > 0) await Promise.all(scene.changes);
  await scene.runtime.sleep(SETTLE_MS + 1_000);
  scene.note(undefined, 'the group is calm');
  checkReplication(scene);
  for (const operation of [useLateNames, operations.contend, operations.activate, operations.passivate])
    await complete(scene, chooseAround, operation);
}

export type Outcome = Pick<Scene, 'failures' | 'story' | 'counts'>;

export interface RunOptions {
  /** Gets each step, each call, and the details between them. */
  readonly print?: Print | undefined;
  /** The kind of failure that ends the run. Other failures do not, so that one cannot hide another. */
  readonly until?: string;
}

export async function run(history: History, { print, until }: RunOptions = {}): Promise<Outcome> {
  const scene = new Scene(history, print);
  await scene.runtime
    .run(() => play(scene, until))
    .catch((error) => scene.fail('exception', undefined, error.stack));
  return scene;
}

export function commandOf({ seed }: History, only?: readonly Step[]): string {
  // No step has the number 999.
  const steps = only === undefined ? '' : ` --only ${only.map(({ index }) => index).join() || 999}`;
  return `npm run bench -- histories --plain --family owners --seed ${seed} --seeds 1${steps} --trace`;
}

/** The story of the shortest part of the history that fails in the same way, and the command that replays it. */
export async function explain(history: History, kind: string): Promise<string> {
  const short = await shrink(history, async (part) => (await run(part, { until: kind })).failures.has(kind));
  const { story, failures } = await run(short, { until: kind });
  const told = story.slice(0, story.indexOf(failures.get(kind) as string) + 1);
  return [titleOf(history), ...told, commandOf(history, short.steps)].join('\n');
}
