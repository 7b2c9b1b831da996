// Hosts behind nginx are paused and killed in the middle of an upgrade and its rollback.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Figure } from '../../support/runs/figures.js';
import type { Traffic } from '../actors/clients.js';
import { failuresOf } from '../actors/figures.js';
import { pauseAll, root, withProcesses } from '../actors/processes.js';
import { FIRST_HOSTS, type Host, Site } from '../actors/site.js';
import { judge } from '../owners/journal.js';

const DOWN_MS = 1_000;
const RECOVERY_MS = 15_000;
const STEP_MS = 2_000;
/** The faults of a rolling upgrade come after this many hosts have been replaced. */
const FAULTS_AFTER = 2;

/** Replaces all hosts of the package `from` with hosts of `to`, and back. Each direction has a pause and a kill. */
function rollThereAndBack(traffic: Traffic, from: string, to: string) {
  const places = [from, to, from].flatMap((folder) => Array(FIRST_HOSTS).fill({ folder }));
  return withProcesses(places, async (processes, group) => {
    const site = new Site(group, processes);
    let doubles = 0;
    const [{ posts }, figures] = await site.play(traffic, async () => {
      for (let i = 0; i < 2 * FIRST_HOSTS; i++) {
        if (i % FIRST_HOSTS === FAULTS_AFTER) {
          await pauseAll(group, site.serving).then(() => sleep(RECOVERY_MS));
          await site.restart(site.serving[0] as Host, DOWN_MS).then(() => sleep(RECOVERY_MS));
        } else {
          await site.add(1).then(() => sleep(STEP_MS));
          await site.remove(1).then(() => sleep(STEP_MS));
        }
      }
      await sleep(STEP_MS);
      doubles = judge(site.journals).doubles.length;
    });
    return { figures, posts, doubles, failed: posts.filter(({ answer }) => answer !== 'ok').length };
  });
}

export async function rollback(old: string, traffic: Traffic): Promise<Figure[]> {
  const mixed = await rollThereAndBack(traffic, old, root);
  const alone = await rollThereAndBack(traffic, old, old);
  return [
    ...mixed.figures,
    ...failuresOf(mixed.posts),
    { name: 'failed POSTs', value: mixed.failed, unit: '', most: alone.failed },
    { name: 'the release alone: failed POSTs', value: alone.failed, unit: '' },
    { name: 'the release alone: rooms that were active twice at once', value: alone.doubles, unit: '' },
  ];
}
