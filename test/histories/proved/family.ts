// Owners and actors at the proved level. The two families differ only in the program that their hosts run.

import type { Family } from '../runner.js';
import { badDeploys } from './bad-deploys.js';
import { aimOf, faults } from './faults.js';
import { type BadDeploy, type Fault, historyOf } from './history.js';
import { calledActors, type ProgramOf, waitingClaims } from './programs.js';
import { routines } from './routines.js';
import { CLIENT, ProvedScene } from './scene.js';

const allFaults = { ...faults, ...badDeploys };
const isFault = (kind: string): kind is Fault | BadDeploy => kind in allFaults;

async function recover(scene: ProvedScene): Promise<void> {
  await scene.endOfChanges();
  await scene.model.checkRecovery();
}

function familyOf(name: string, programOf: ProgramOf): Family<ProvedScene> {
  return {
    name,
    historyOf,
    sceneOf: (history, print) => new ProvedScene(history, programOf, print),

    async begin(scene, choose) {
      for (const address of scene.addresses) scene.start({ address }, choose);
      for (let i = 0; i < (scene.history.clients ?? 0); i++)
        scene.start({ address: i === 0 ? CLIENT : scene.newAddress(CLIENT) }, choose);
      scene.model.watch();
      await recover(scene);
    },

    async step(scene, { kind, waitMs = 0 }, choose) {
      if (isFault(kind)) {
        const aim = aimOf(scene, choose);
        if (aim !== undefined) scene.during(() => scene.model.duringFault(() => allFaults[kind](aim)));
        return scene.sleep(waitMs);
      }
      await recover(scene);
      await routines[kind](scene, choose);
      await recover(scene);
    },

    end: recover,
  };
}

export const provedOwners = familyOf('proved-owners', waitingClaims);
export const provedActors = familyOf('proved-actors', calledActors);
