// Whether finds keep a host that runs, but is silent for less than 30 s. All runs in virtual time.

import type { Disgover } from '../../src/index.ts';
import type { Figure } from '../../test/support/runs/figures.ts';
import type { Repair, SimulatedGroup } from '../../test/support/simulated-group.ts';
import { buildsOf } from '../lib/builds.ts';
import { atRate, NAMES, pick, withHost } from '../lib/hosted-names.ts';
import type { Parameters } from './parameters.ts';

type Fault = (group: SimulatedGroup, host: Disgover, round: number) => Repair;

const cutOrPause: Fault = (group, host, round) => (round % 2 ? group.pause(host) : group.cutOff(host));

/** The proxy closes the host's connections, and each new one at once. */
const hangUp: Fault = (group, host) => {
  group.network.cuts = 'hang-up';
  group.breakLinks(host);
  return group.cutOff(host);
};

const HOSTS = [
  { kind: 'a listening host', listen: true, fault: cutOrPause },
  { kind: 'a client-only host', listen: false, fault: cutOrPause },
  { kind: 'a listening host behind a proxy', listen: true, fault: hangUp },
  { kind: 'a client-only host behind a proxy', listen: false, fault: hangUp },
];

/** Each host has ten outages, of 10 to 28 s. Three nodes use its names all the time, and all others now and then. */
export async function outages({ seed, nodes: sizes }: Parameters): Promise<Figure[]> {
  const { now: build } = await buildsOf(undefined);
  const figures: Figure[] = [];
  for (const size of sizes)
    for (const { kind, listen, fault } of HOSTS) {
      const results: Result[] = [];
      await withHost({ build, seed, size, listen }, async (group, host, others) => {
        const find = (i: number) =>
          resultOf(i % 2 ? pick(group, others) : pick(group, others.slice(0, 3)), pick(group, NAMES));
        for (let round = 0; round < 10; round++) {
          const outage = async () => {
            await group.runtime.sleep(20_000);
            const repair = fault(group, host, round);
            await group.runtime.sleep(10_000 + 2_000 * round);
            repair();
          };
          const [some] = await Promise.all([atRate(group, { count: 300, gapMs: 250 }, find), outage()]);
          results.push(...some);
        }
      });
      figures.push(...missesIn(results, `${size} nodes, ${kind}`));
    }
  return figures;
}

export type Result = 'found' | 'miss' | 'rejection';

export const resultOf = (reader: Disgover, name: string): Promise<Result> =>
  reader.find({ name }).then(
    (contact) => (contact ? 'found' : 'miss'),
    () => 'rejection',
  );

export function missesIn(results: readonly Result[], title: string): Figure[] {
  const countOf = (kind: Result) => results.filter((result) => result === kind).length;
  return [
    { name: `${title}: misses in ${results.length} finds`, value: countOf('miss'), unit: '', most: 0 },
    { name: '  rejections', value: countOf('rejection'), unit: '' },
  ];
}
