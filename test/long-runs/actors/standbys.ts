// Twenty processes wait for one name, while its owners close and are killed in turn.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Contact } from '../../../src/index.js';
import { machineTime } from '../../support/processes/machine-time.js';
import type { Figure } from '../../support/runs/figures.js';
import { type RoomProcess, withProcesses } from './processes.js';

const WAITING = 20;
const ENDINGS = ['closes', 'closes', 'closes', 'is killed', 'is killed', 'is killed'] as const;
/** Long enough for a second follower to show. */
const OBSERVED_MS = { closes: 3_000, 'is killed': 10_000 };

export function standbys(): Promise<Figure[]> {
  return withProcesses(WAITING + ENDINGS.length, async (processes, group) => {
    const contacts: Contact[] = [];
    const winners: { process: RoomProcess; at: number }[] = [];
    for (const process of processes) contacts.push(await process.call('join', { seeds: contacts.slice(-3) }));
    for (const process of processes)
      process.call('standBy').then(
        (at) => winners.push({ process, at }),
        () => {},
      );
    await sleep(15_000);
    const slowest = { closes: 0, 'is killed': 0 };
    let wrong = Number(winners.length !== 1);
    for (const ending of ENDINGS) {
      const [owner] = winners.splice(0);
      const from = machineTime();
      if (ending === 'closes') await owner?.process.call('close');
      if (owner) void group.kill(owner.process);
      await sleep(OBSERVED_MS[ending]);
      if (winners.length !== 1) wrong++;
      slowest[ending] = Math.max(slowest[ending], ((winners[0]?.at ?? Infinity) - from) / 1_000);
    }
    return [
      { name: 'changes without exactly one follower', value: wrong, unit: '', most: 0 },
      { name: 'slowest follower after a close', value: slowest.closes, unit: 's', most: 0.5 },
      { name: 'slowest follower after a kill', value: slowest['is killed'], unit: 's', most: 7 },
    ];
  });
}
