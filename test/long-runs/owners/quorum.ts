// Five processes with `quorum: 3`. A firewall cuts two off: first it drops their packets, then it rejects them.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Figure } from '../../support/runs/figures.js';
import type { Parameters } from './flags.js';
import { Fleet, type Member } from './fleet.js';
import { journalOf, judge, runningIn } from './journal.js';

const HOSTS = 5;
const QUORUM = 3;
const ACTORS = 500;
/** By then, the smaller side has given its names up, and the larger side has taken its nodes for dead. */
const GIVEN_UP_MS = 20_000;
const HEALED_MS = 35_000;

const runningAt = (members: readonly Member[]) => members.map(journalOf).flatMap(runningIn).length;

export async function quorum(parameters: Parameters): Promise<Figure[]> {
  const fleet = new Fleet({
    ...parameters,
    actors: ACTORS,
    processes: HOSTS,
    quorum: QUORUM,
    hasFirewall: true,
  });
  const partitionMs = 1_000 * parameters.partition;
  const figures: Figure[] = [];
  try {
    await fleet.loadAll();
    await fleet.add(1);
    await fleet.add(HOSTS - 1);
    for (const how of ['drop', 'reject'] as const) {
      console.error(`quorum: ${how}`);
      await fleet.fill(fleet.serving);
      const minority = fleet.serving
        .toSorted((a, b) => runningAt([b]) - runningAt([a]))
        .slice(0, HOSTS - QUORUM);
      await fleet.whileCutOff(minority, how, partitionMs, async (majority) => {
        const lastLook = sleep(partitionMs - 1_000);
        await sleep(GIVEN_UP_MS);
        await fleet.fill(majority);
        await lastLook;
        // The load releases some names all the time.
        figures.push(
          {
            name: `${how}: actors on the larger side`,
            value: runningAt(majority),
            unit: '',
            least: 0.8 * ACTORS,
          },
          { name: `${how}: actors on the smaller side`, value: runningAt(minority), unit: '', most: 0 },
        );
      });
      await sleep(HEALED_MS);
    }
    const { doubles, activations } = judge(fleet.journals);
    return [
      { name: 'actors that ran twice at once', value: doubles.length, unit: '', most: 0 },
      ...figures,
      { name: 'activations', value: activations, unit: '' },
    ];
  } finally {
    await fleet.end();
  }
}
