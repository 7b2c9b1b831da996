// Plain nodes register and find through faults. `model.ts` says what a find may return.

import { idOf } from '../../../src/index.ts';
import type { Family } from '../runner.ts';
import { changes, join } from './changes.ts';
import { checkDisplacements, checkSettled, probe } from './checks.ts';
import { directoryOperations } from './claims.ts';
import { historyOf, historyOfSets, type Kind, names } from './history.ts';
import { MAX_AGE_MS, SLACK_MS } from './model.ts';
import { type Action, operations } from './operations.ts';
import { keepReading } from './readers.ts';
import { FindScene } from './scene.ts';
import { SETTLE_MS } from './timeline.ts';

const LEAST_NODES = 3;

/** Waits for the end of the faults, brings the seeds back, and compares every node with the model. */
const settle: Action = async (scene, choose) => {
  const { timeline, history } = scene;
  await scene.endOfChanges();
  for (const seed of timeline.machines.slice(0, history.seeds))
    if (!timeline.up.some(({ slot }) => slot === seed.slot)) await join(scene, seed);
  for (let count = timeline.up.length; count < LEAST_NODES; count++) await join(scene);
  const waitMs = Math.max(0, timeline.disturbedAt + SETTLE_MS - scene.now);
  // Meanwhile, the promises for 30 s come into force.
  if (waitMs > 22_000) {
    await scene.sleep(waitMs - 22_000);
    probe(scene, choose);
  }
  await scene.sleep(Math.max(1_000, timeline.disturbedAt + SETTLE_MS - scene.now));
  await scene.sleep(Math.max(1, scene.wroteAt + MAX_AGE_MS + SLACK_MS + 1 - scene.now));
  scene.note(undefined, 'must equal the model');
  checkDisplacements(scene);
  await checkSettled(scene, choose);
};

const actions: Record<Kind, Action> = { ...operations, ...directoryOperations, ...changes, settle };

export const finds: Family<FindScene> = {
  name: 'finds',
  historyOf,
  sceneOf: (history, print) => new FindScene(history, print),

  async begin(scene) {
    const { seed, nodes } = scene.history;
    for (const name of names) scene.trace(undefined, `${name} has the id ${idOf(name)}`);
    for (let count = 0; count < nodes; count++) await scene.start(scene.timeline.newPlace());
    // A quarter of the histories write while the network is new.
    await scene.sleep(seed % 4 === 0 ? 0 : SETTLE_MS);
    if (scene.history.hasReaders) void scene.guarded(() => keepReading(scene));
  },

  async step(scene, { kind, waitMs = 0 }, choose) {
    await actions[kind](scene, choose);
    await scene.sleep(waitMs);
    probe(scene, choose);
  },

  async end(scene, choose) {
    if (scene.history.steps.at(-1)?.kind !== 'settle') await settle(scene, choose);
  },
};

export const sets: Family<FindScene> = { ...finds, name: 'sets', historyOf: historyOfSets };
