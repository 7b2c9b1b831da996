// The frames that a whole group sends for one reader, beside an earlier release. All runs in virtual time.

import type { Disgover } from '../../src/index.ts';
import { recordWatch } from '../../test/support/record-watch.ts';
import type { Figure } from '../../test/support/runs/figures.ts';
import { ID_OF_KEY, SimulatedGroup } from '../../test/support/simulated-group.ts';
import { beside, type Comparison } from '../lib/beside.ts';
import { type Build, buildsOf } from '../lib/builds.ts';
import type { Parameters } from './parameters.ts';

const NODES = 30;
const HOSTS = 20;
const MINUTE_MS = 60_000;
const UNIT = 'frames/min';
const data = { url: 'http://10.0.0.7:8080' };
const namesOf = (prefix: string, length: number) => Array.from({ length }, (_, i) => `${prefix}-${i}`);
/** Each name has the next of the hosts. */
const SPREAD = namesOf('spread', 100);
/** All have one host, which is no other name's. */
const TOGETHER = namesOf('together', 200);

interface Setting {
  /** Whether the reader listens. */
  readonly listen: boolean;
  /** How long frames are counted. */
  readonly minutes: number;
}

/** Begins what the reader does, and resolves when that is steady. */
type Begin = (group: SimulatedGroup, reader: Disgover) => Promise<unknown>;

interface Use {
  readonly name: string;
  /** The gate of its ratio. */
  readonly most: number;
  readonly begin: Begin;
}

export async function frames(parameters: Parameters): Promise<Figure[]> {
  const idle = await inBoth(parameters, { listen: true, minutes: 60 }, rest);
  const uses: Use[] = [
    { name: `finds of ${HOSTS} hosts' names`, most: 2.5, begin: finding(SPREAD.slice(0, HOSTS)) },
    { name: "100 watches of one host's names", most: 1.05, begin: watching(TOGETHER.slice(0, 100)) },
    { name: `100 watches of ${HOSTS} hosts' names`, most: 1.05, begin: watching(SPREAD) },
  ];
  return [
    ...beside({ name: `${NODES} idle nodes`, unit: UNIT, most: 1 }, idle),
    ...(await beyondIdle(parameters, 5, uses)),
  ];
}

export function dead(parameters: Parameters): Promise<Figure[]> {
  return beyondIdle(parameters, 0.5, [
    { name: `${TOGETHER.length} names of a killed host`, most: 0.1, begin: findingDead({ silent: false }) },
    {
      name: `${TOGETHER.length} names of a host without power`,
      most: 0.1,
      begin: findingDead({ silent: true }),
    },
  ]);
}

/** What each use adds to the frames of the same minutes in an idle run. */
async function beyondIdle(parameters: Parameters, minutes: number, uses: readonly Use[]): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const listen of [true, false]) {
    const idle = await inBoth(parameters, { listen, minutes }, rest);
    for (const { name, most, begin } of uses) {
      const { now, released } = await inBoth(parameters, { listen, minutes }, begin);
      const figure = { name: `${listen ? 'listening' : 'client-only'}: ${name}`, unit: UNIT, most };
      figures.push(...beside(figure, { now: now - idle.now, released: released - idle.released }));
    }
  }
  return figures;
}

async function inBoth({ released, seed }: Parameters, setting: Setting, begin: Begin): Promise<Comparison> {
  const builds = await buildsOf(released);
  return {
    now: await framesAMinute(builds.now, seed, setting, begin),
    released: await framesAMinute(builds.released as Build, seed, setting, begin),
  };
}

/** Frames are counted from 80 s after the host's end, when both releases have given it up. */
function findingDead(how: { readonly silent: boolean }): Begin {
  return async (group, reader) => {
    let notMissed = 0;
    void keepFinding(group, reader, TOGETHER, (contact) => {
      if (contact !== undefined) notMissed++;
    });
    await group.runtime.sleep(15_000);
    group.kill('host', how);
    await group.runtime.sleep(75_000);
    notMissed = 0;
    await group.runtime.sleep(5_000);
    if (notMissed > 0) throw new Error(`${notMissed} finds have not missed the dead host`);
  };
}

const rest: Begin = ({ runtime }) => runtime.sleep(95_000);

function finding(names: readonly string[]): Begin {
  return (group, reader) => {
    void keepFinding(group, reader, names, (contact) => {
      if (!contact) throw new Error('a find of a running host has failed');
    });
    return rest(group, reader);
  };
}

function watching(names: readonly string[]): Begin {
  return async (group, reader) => {
    const watches = names.map((name) => recordWatch(group, reader, name));
    await rest(group, reader);
    if (!watches.every((seen) => seen.at(-1)?.contact)) throw new Error('a watch lacks its contact');
  };
}

/** Finds each name once a second, until the reader closes. A find that rejects gives `null`. */
async function keepFinding(
  { runtime }: SimulatedGroup,
  reader: Disgover,
  names: readonly string[],
  onResult: (contact: object | undefined | null) => void,
): Promise<void> {
  let isOpen = true;
  const find = (name: string) =>
    reader.find({ name }).then(onResult, ({ code }) => {
      if (code === 'ERR_CLOSED') isOpen = false;
      else onResult(null);
    });
  while (isOpen) {
    const nextAt = runtime.now() + 1_000;
    await Promise.all(names.map(find));
    if (isOpen) await runtime.sleep(Math.max(0, nextAt - runtime.now()));
  }
}

async function framesAMinute(build: Build, seed: number, { listen, minutes }: Setting, begin: Begin) {
  let counted = Number.NaN;
  const story = async (group: SimulatedGroup) => {
    const { runtime, network } = group;
    await group.startMany(NODES - 2);
    const host = await group.start('host', ['node-0']);
    const reader = await group.start('reader', ['node-0'], { listen });
    await Promise.all([
      ...SPREAD.map((name, i) => group.get(`node-${i % HOSTS}`).register({ name, data })),
      ...TOGETHER.map((name) => host.register({ name, data })),
    ]);
    await runtime.sleep(3 * MINUTE_MS);
    await begin(group, reader);
    const before = network.counts.frames;
    await runtime.sleep(minutes * MINUTE_MS);
    counted = network.counts.frames - before;
  };
  await new SimulatedGroup(seed, { build, ...ID_OF_KEY }).run(story, { maxMs: 120 * MINUTE_MS });
  return counted / minutes;
}
