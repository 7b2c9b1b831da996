// A host that is stopped for a while, as by a debugger, a suspended machine or a busy hypervisor, while another takes over its entities.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Contact } from '../../support/built/disgover.js';
import type { Figure, Run } from '../../support/runs/figures.js';
import { Homes } from './homes.js';
import { type Host, startHosts, WATCH_MS } from './host.js';

const ENTITIES = 10;
/** What the host that was stopped may take to know all. */
const KNOWS_S = 30;
/** Beyond that, for a second event of an entity to come. */
const LOOK_S = 10;

export interface StoppedRun extends Run {
  /** Seconds from the end of the stop to each event, by entity. */
  readonly displacedS: Readonly<Record<string, readonly number[]>>;
}

export async function stopped(options: {
  processes: number;
  nodes: number;
  stop: number;
}): Promise<StoppedRun> {
  const hosts = await startHosts(options.processes, options.nodes);
  const [host, successor] = hosts as [Host, Host];
  try {
    const homes = new Homes(ENTITIES);
    await host.call('register', { entities: homes.next(homes.ids) });
    const [watched] = host.contacts as [Contact];
    const resumed = host.stop(options.stop).then(Date.now);
    const entities = homes.next(homes.ids);
    await successor.call('standIn', { watched, watchMs: WATCH_MS, entities });
    const resumedAt = await resumed;
    const wrong = await host.call('countWrong', { entities });
    await sleep(1_000 * (KNOWS_S + LOOK_S));
    const displaced = await host.call('displaced', undefined);
    const displacedS = Object.fromEntries(
      homes.ids.map((id) => [
        id,
        displaced.filter((one) => one.id === id).map(({ at }) => (at - resumedAt) / 1_000),
      ]),
    );
    return { figures: figuresOf(Object.values(displacedS), wrong), displacedS };
  } finally {
    for (const one of hosts) one.kill();
  }
}

function figuresOf(displacedS: readonly (readonly number[])[], wrong: number): Figure[] {
  const slowest = Math.max(...displacedS.map(([first = Number.POSITIVE_INFINITY]) => first));
  const once = displacedS.filter(({ length }) => length === 1).length;
  return [
    { name: 'until the host knows of all moves', value: slowest, unit: 's', most: KNOWS_S },
    { name: `entities of ${ENTITIES} with one event displaced`, value: once, unit: '', least: ENTITIES },
    { name: 'fresh finds there that are wrong, right after', value: wrong, unit: '', most: 0 },
  ];
}
