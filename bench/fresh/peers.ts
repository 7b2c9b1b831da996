// Real processes beside etcd and Consul. Each host has its name in all registries, so they all meet the same kill at the same
// moment. A time ends when the last reader has seen the change.

import { setTimeout as sleep } from 'node:timers/promises';
import { VirtualRuntime } from '../../test/support/built/disgover.ts';
import { machineTime } from '../../test/support/processes/machine-time.ts';
import type { Figure } from '../../test/support/runs/figures.ts';
import { median } from '../../test/support/runs/stats.ts';
import type { Parameters } from './parameters.ts';
import type { System } from './program.ts';
import { type Process, Site } from './site.ts';

const PEERS = [
  'etcd, lease of 5 s',
  'etcd, lease of 10 s',
  'Consul, TCP check',
  'Consul, TTL check',
] as const;
const SYSTEMS = ['disgover', ...PEERS] as const;
/** A change does not depend on the kind of lease or check. */
const CHANGED_IN = ['disgover', 'etcd, lease of 10 s', 'Consul, TTL check'] as const;
const CHANGES = { 'a new name after a miss': 'first', 'an update': 'second', 'an unregister': undefined };
/** The kernel of a frozen process still accepts connections. */
const BLIND_TO_FREEZES = 'Consul, TCP check';
/** Hosts start in waves of this many. With all at once, dozens of nodes would queue for the cores after each event. */
const WAVE = 4;
/** They stay a minority of the listening nodes. */
const FROZEN = 4;
/** The hosts of a wave run this long before the first fault. */
const SETTLE_MS = 10_000;
/** The pause before a fault is random, between one and three times this. */
const GAP_MS = 1_000;
/** All processes work after a kill. Readers that woke every millisecond would take a quarter of two cores from them. */
const KILL_FIND_GAP_MS = 5;

interface Host {
  readonly name: string;
  readonly process: Process;
}

/** The milliseconds of one trial. */
type Trial = Partial<Record<System, number>>;

export async function peers({ trials, seed }: Parameters): Promise<Figure[]> {
  await using site = new Site();
  await site.start();
  const random = new VirtualRuntime({ seed });
  const pause = () => sleep(GAP_MS * (1 + 2 * random.random()));
  const changed = await changes(site, trials);
  const killed: Trial[] = [];
  while (killed.length < trials) {
    const hosts = await startHosts(site, `killed-${killed.length}`, Math.min(WAVE, trials - killed.length));
    killed.push(...(await kill(site, hosts, pause)));
  }
  const frozen = await freeze(site, await startHosts(site, 'frozen', FROZEN), pause);
  return [...figuresOfKills(killed), ...changed, ...frozen];
}

async function startHosts(site: Site, prefix: string, count: number): Promise<Host[]> {
  const hosts: Host[] = [];
  while (hosts.length < count) {
    const [name, process] = [`${prefix}-${hosts.length}`, await site.add()];
    await Promise.all(SYSTEMS.map((system) => process.call('write', { system, name, value: 'up' })));
    await site.tellReaders('use', name);
    hosts.push({ name, process });
  }
  await sleep(SETTLE_MS);
  return hosts;
}

async function changes(site: Site, trials: number): Promise<Figure[]> {
  const host = await site.add();
  await sleep(SETTLE_MS);
  const results = new Map<string, Trial[]>();
  // The first trial warms up, and gets the lease from etcd.
  for (let i = -1; i < trials; i++) {
    const name = `change-${i}`;
    for (const [change, value] of Object.entries(CHANGES)) {
      const trial: Trial = {};
      for (const system of CHANGED_IN) {
        await site.time(system === 'disgover' ? { name, gapMs: 1 } : undefined);
        await sleep(100);
        const at = await host.call('write', { system, name, value });
        trial[system] = (await site.whenSeen(system, name, value, 50)) - at;
      }
      if (i >= 0) results.getOrInsert(change, []).push(trial);
    }
  }
  return [...results].flatMap(([change, some]) =>
    CHANGED_IN.flatMap((system) => figuresOf(change, system, some)),
  );
}

async function freeze(site: Site, hosts: readonly Host[], pause: () => Promise<void>): Promise<Figure[]> {
  const systems = SYSTEMS.filter((system) => system !== BLIND_TO_FREEZES);
  const trials = await inTurn(site, hosts, systems, async ({ process }) => {
    await pause();
    process.process.kill('SIGSTOP');
    return machineTime();
  });
  const stillPassing = await Promise.all(
    hosts.map(({ name }) => site.seenSince(BLIND_TO_FREEZES, name, 'up')),
  );
  await Promise.all(hosts.map(({ process }) => process.end()));
  return [
    ...systems.flatMap((system) => figuresOf('a freeze', system, trials)),
    {
      name: `a freeze: ${BLIND_TO_FREEZES}, not seen`,
      value: stillPassing.filter((since) => since !== undefined).length,
      unit: `of ${hosts.length}`,
    },
  ];
}

function kill(site: Site, hosts: readonly Host[], pause: () => Promise<void>): Promise<Trial[]> {
  return inTurn(site, hosts, SYSTEMS, async ({ name, process }) => {
    await site.time({ name, gapMs: KILL_FIND_GAP_MS });
    await pause();
    const at = machineTime();
    await process.end();
    await sleep(GAP_MS);
    await site.time(undefined);
    return at;
  });
}

function figuresOfKills(trials: readonly Trial[]): Figure[] {
  const medianOf = (system: System) => median(timesOf(system, trials));
  return [
    ...figuresOf('a kill', 'disgover', trials, 1_000),
    ...PEERS.flatMap((system) => [
      ...figuresOf('a kill', system, trials),
      {
        name: "  the median over disgover's",
        value: medianOf(system) / medianOf('disgover'),
        unit: '',
        least: 30,
      },
    ]),
  ];
}

/** Ends the hosts one after the other, and does not wait for the registries between them. `end` gives the time of the fault. */
async function inTurn(
  site: Site,
  hosts: readonly Host[],
  systems: readonly System[],
  end: (host: Host) => Promise<number>,
): Promise<Trial[]> {
  async function follow({ name }: Host, at: number): Promise<Trial> {
    const whenGone = (system: System) => site.whenSeen(system, name, undefined, 500);
    await Promise.all(systems.map(whenGone));
    // It asks again, so that a host which has come back meanwhile counts until its last end.
    const times = await Promise.all(
      systems.map(async (system) => [system, (await whenGone(system)) - at] as const),
    );
    if (times.some(([, ms]) => ms < 0)) throw new Error(`${name} was missing while it ran`);
    await site.tellReaders('drop', name);
    return Object.fromEntries(times);
  }
  const trials: Promise<Trial>[] = [];
  for (const host of hosts) {
    for (const system of systems) await site.whenSeen(system, host.name, 'up', 10);
    const trial = follow(host, await end(host));
    // An early failure must not end the bench before it has ended its processes.
    trial.catch(() => {});
    trials.push(trial);
  }
  return Promise.all(trials);
}

const timesOf = (system: System, trials: readonly Trial[]) => trials.map((trial) => trial[system] as number);

function figuresOf(event: string, system: System, trials: readonly Trial[], most?: number): Figure[] {
  const times = timesOf(system, trials);
  return [
    { name: `${event}: ${system}, median`, value: median(times), unit: 'ms' },
    { name: '  worst', value: Math.max(...times), unit: 'ms', ...(most !== undefined && { most }) },
  ];
}
