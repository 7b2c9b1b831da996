// Hosts behind nginx crash and restart, or are paused and killed in the middle of an upgrade and its rollback.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Figure } from '../../test/support/runs/figures.js';
import { summarize } from '../../test/support/runs/stats.js';
import { machineTime } from '../lib/machine-time.js';
import { journalOf, judge, runningIn } from '../owners/journal.js';
import type { Parameters } from './flags.js';
import { pauseAll, releasedFolder, root, withProcesses } from './processes.js';
import { FIRST_HOSTS, type Host, Site } from './site.js';
import { failuresOf } from './stories.js';

const RESTARTS = 3;
const DOWN_MS = 1_000;
const RECOVERY_MS = 15_000;
const STEP_MS = 2_000;
/** The faults of a rolling upgrade come after this many hosts have been replaced. */
const FAULTS_AFTER = 2;

export function restart(parameters: Parameters): Promise<Figure[]> {
  return withProcesses(FIRST_HOSTS + RESTARTS, async (processes, group) => {
    const site = new Site(group, processes);
    const kills: { rooms: ReadonlySet<string>; at: number; downMs: number }[] = [];
    const [{ posts, reconnects }, figures] = await site.play(parameters, async () => {
      for (let i = 0; i < RESTARTS; i++) {
        const victim = site.serving[0] as Host;
        const rooms = new Set(runningIn(journalOf(victim)));
        await site.restart(victim, DOWN_MS);
        const at = victim.killedAt as number;
        kills.push({ rooms, at, downMs: machineTime() - at });
        await sleep(RECOVERY_MS);
      }
    });
    // Sockets that only led through the killed host are back at once, and do not count.
    const backAfterMs = reconnects.flatMap(({ room, closedAt, openedAt }) => {
      const kill = kills.findLast(({ at }) => at <= closedAt);
      return kill?.rooms.has(room) ? [openedAt - kill.at] : [];
    });
    return [
      ...figures,
      ...failuresOf(posts),
      { name: 'slowest restart', value: Math.max(...kills.map(({ downMs }) => downMs)) / 1_000, unit: 's' },
      { name: "sockets of the killed hosts' rooms", value: backAfterMs.length, unit: '', least: 1 },
      { name: '  95 % are back after', value: summarize(backAfterMs).p95 / 1_000, unit: 's', most: 2.5 },
    ];
  });
}

/** Replaces all hosts of the package `from` with hosts of `to`, and back. Each direction has a pause and a kill. */
function rollThereAndBack(parameters: Parameters, from: string, to: string) {
  const places = [from, to, from].flatMap((folder) => Array(FIRST_HOSTS).fill({ folder }));
  return withProcesses(places, async (processes, group) => {
    const site = new Site(group, processes);
    let doubles = 0;
    const [{ posts }, figures] = await site.play(parameters, async () => {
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

export async function rollback(parameters: Parameters): Promise<Figure[]> {
  const old = releasedFolder('rollback', parameters.released);
  const mixed = await rollThereAndBack(parameters, old, root);
  const alone = await rollThereAndBack(parameters, old, old);
  return [
    ...mixed.figures,
    ...failuresOf(mixed.posts),
    { name: 'failed POSTs', value: mixed.failed, unit: '', most: alone.failed },
    { name: 'the release alone: failed POSTs', value: alone.failed, unit: '' },
    { name: 'the release alone: rooms that were active twice at once', value: alone.doubles, unit: '' },
  ];
}
