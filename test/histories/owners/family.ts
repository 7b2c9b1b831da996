// Hosts claim, update and release names through deploys and faults. `model.ts` judges each result.

import { localViewOf } from '../../../src/base/local-view.js';
import { idOf } from '../../../src/index.js';
import type { Choose } from '../../support/choose.js';
import type { Family } from '../runner.js';
import { changes } from './changes.js';
import { isRunning } from './facts.js';
import { historyOf, type Kind } from './history.js';
import { SETTLE_MS } from './model.js';
import { type Action, load, operations, useLateNames } from './operations.js';
import { type Machine, OwnerScene } from './scene.js';
import { startTogether, unevenFaults } from './uneven-faults.js';

/** How often each running owner is asked whether it should have stopped. */
const WATCH_MS = 500;
/** No claim or find takes longer. */
const CALL_MS = 45_000;

const actions: Record<Kind, Action> = { ...operations, ...changes, ...unevenFaults };

function watchOwners(scene: OwnerScene): void {
  for (const { claim, machine } of scene.actors) {
    const broken = scene.model.judgeRunning(claim);
    if (broken !== undefined && !scene.failures.has(broken))
      scene.fail(broken, machine, scene.describe(claim));
  }
  scene.runtime.setTimer(WATCH_MS, () => watchOwners(scene));
}

/** It looks into the nodes, because a find would mend or hide what is missing. */
function checkReplication(scene: OwnerScene): void {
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
async function complete(scene: OwnerScene, choose: Choose, operation: Action): Promise<void> {
  operation(scene, choose);
  const caller = () => [...scene.calls.values()].find(isRunning);
  for (let waitedMs = 0; waitedMs < CALL_MS && caller(); waitedMs += 500) await scene.runtime.sleep(500);
  if (caller()) scene.fail('a call does not end', caller(), `after ${CALL_MS} ms`);
}

export const owners: Family<OwnerScene> = {
  name: 'owners',
  historyOf,
  sceneOf: (history, print) => new OwnerScene(history, print),

  async begin(scene, choose) {
    const { seed, nodes, startsTogether } = scene.history;
    watchOwners(scene);
    if (startsTogether) await startTogether(scene, choose);
    else for (let count = 0; count < nodes; count++) await scene.start(scene.newPlace());
    // A quarter of the histories claim while the group is new.
    await scene.sleep(seed % 4 === 0 ? 0 : 20_000);
    await complete(scene, choose, operations.activate);
  },

  async step(scene, { kind, waitMs = 0 }, choose) {
    const running = actions[kind](scene, choose);
    if (running instanceof Promise) await running;
    await load(scene, choose, waitMs);
  },

  async end(scene, choose) {
    await scene.endOfChanges();
    await scene.sleep(SETTLE_MS + 1_000);
    scene.note(undefined, 'the group is calm');
    checkReplication(scene);
    for (const operation of [useLateNames, operations.contend, operations.activate, operations.passivate])
      await complete(scene, choose, operation);
  },
};
