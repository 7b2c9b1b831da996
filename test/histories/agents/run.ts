// Runs a history on real agents in virtual time.

import assert from 'node:assert/strict';
import { checkControl, checkTerms } from './control/checks.js';
import { controlSteps, operate } from './control/steps.js';
import { faults, start } from './faults.js';
import { grace } from './grace.js';
import { chooser, type History, type Kind, shrink, titleOf } from './history.js';
import { badDay } from './losses.js';
import { checkSettled, checkStep } from './reads.js';
import { reboot } from './reboot.js';
import { type Print, Scene } from './scene.js';
import { type Action, writes } from './writes.js';

/** The time after the last fault within which all members must agree. */
const SETTLE_MS = 60_000;
/** At the end of that time the members only probe and compare. An endless exchange would send more. */
const QUIET_MS = 10_000;
const MAX_QUIET_FRAMES = 1_000;

async function settle(scene: Scene): Promise<void> {
  const { world, model, control } = scene;
  await faults.heal(scene);
  const quietAt = (control === undefined ? scene.now : await operate(scene, control)) + SETTLE_MS - QUIET_MS;
  await world.runtime.sleep(quietAt - scene.now);
  const { frames } = world.network.counts;
  await world.runtime.sleep(QUIET_MS);
  const sent = world.network.counts.frames - frames;
  if (control !== undefined) await checkControl(scene, control);
  assert(sent < MAX_QUIET_FRAMES, `the members do not come to rest: ${sent} frames in ${QUIET_MS} ms`);
  // A lease that ends just now has not reached all members.
  const ends = model.entries.flatMap(({ renewedAt, leaseMs = 0, heartbeatMs = 0 }) => [
    renewedAt + leaseMs,
    renewedAt + heartbeatMs,
  ]);
  for (const end of ends.sort((a, b) => a - b))
    if (Math.abs(end - scene.now) < 5_000) await world.runtime.sleep(end + 5_001 - scene.now);
  scene.note(undefined, 'must agree');
  await checkSettled(scene);
  scene.outsiders.clear();
}

const actions: Record<Kind, Action> = {
  ...writes,
  ...faults,
  ...controlSteps,
  badDay,
  grace,
  reboot,
  settle,
};

/** Resolves to the story of the history if something is wrong in it. */
export function run(history: History, print?: Print): Promise<string | undefined> {
  return runScene(new Scene(history, print));
}

export async function runScene(scene: Scene): Promise<string | undefined> {
  const { history, world, control } = scene;
  const { members, programs, steps } = history;
  try {
    await world.runtime.run(
      async () => {
        for (let slot = 0; slot < members; slot++) {
          const machine = await world.add(slot < members - programs ? 'agent' : 'program');
          await control?.welcome(machine);
        }
        await world.runtime.sleep(2_000);
        for (const { index, kind, seed, waitMs } of steps) {
          await actions[kind](scene, chooser(seed), 1_000 + index);
          await checkStep(scene);
          await world.runtime.sleep(waitMs);
          await checkStep(scene);
          if (control !== undefined) checkTerms(control);
        }
        for (const machine of world.machines) if (!machine.isUp) await start(scene, machine);
        await settle(scene);
        await checkStep(scene);
      },
      { maxMs: (control === undefined ? 120_000 : 800_000) * (steps.length + 2) },
    );
    return undefined;
  } catch (error) {
    const { code, message, stack } = error as NodeJS.ErrnoException;
    return [...scene.story, `WRONG: ${code === 'ERR_ASSERTION' ? message : stack}`].join('\n');
  }
}

/** The story of the shortest wrong part of a wrong history, and the command that replays it. */
export async function explain(history: History): Promise<string> {
  const short = await shrink(history, async (part) => (await run(part)) !== undefined);
  const { seed, k, steps, control } = history;
  const only = short.steps.map(({ index }) => index).join();
  const command = `npm run bench -- histories${control ? ' --control' : ''} --seed ${seed} --seeds 1 --steps ${steps.length} --only ${only}`;
  return `${titleOf(history)}, k = ${k}\n${await run(short)}\n${command}`;
}
