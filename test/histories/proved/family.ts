// Owners and actors at the proved level. The two families differ only in the program that their hosts run.

import type { Family } from '../runner.js';
import { aimOf, faults } from './faults.js';
import { type Fault, historyOf } from './history.js';
import { calledActors, type ProgramOf, waitingClaims } from './programs.js';
import { routines } from './routines.js';
import { CLIENT, ProvedScene } from './scene.js';

const isFault = (kind: string): kind is Fault => kind in faults;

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
      if (scene.history.hasClientOnly) scene.start({ address: CLIENT }, choose);
      await recover(scene);
    },

    async step(scene, { kind, waitMs = 0 }, choose) {
      if (isFault(kind)) {
        const aim = aimOf(scene, choose);
        if (aim !== undefined) scene.during(() => scene.model.duringFault(() => faults[kind](aim)));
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
