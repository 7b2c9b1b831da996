// The CPU time of an actor's start among 20 nodes, beside a create-if-absent transaction at three etcd servers, and that of a
// plain claim beside an earlier release. It counts all that take part: the nodes, or etcd's client and servers.

import type { Figure } from '../../test/support/runs/figures.ts';
import { median } from '../../test/support/runs/stats.ts';
import { startEtcd } from '../lib/etcd.ts';
import { type Cost, costOf, DATA } from '../steady/cost.ts';
import { startVersions, type Version } from '../steady/version.ts';
import type { Parameters } from './flags.ts';

const WARM_UP_ROUNDS = 2;

type Measure = (width: number) => Promise<Cost>;
type Side = readonly [name: string, measure: Measure];

interface Ratio extends Pick<Figure, 'least' | 'most'> {
  readonly of: Side;
  readonly over: Side;
  readonly width: number;
}

export async function cost({ calls, rounds, released }: Parameters): Promise<Figure[]> {
  const servers = await startEtcd();
  const versions = startVersions(released);
  try {
    await Promise.all(versions.map((version) => version.command('start')));
    const [ours, theirs] = versions as [Version, Version?];
    let next = 0;
    const create = () => servers.create(`cart-${next++}`, DATA);
    const etcd: Side = ['etcd', (width) => costOf(width, calls, create, servers.pids)];
    const start: Side = ["an actor's start", (width) => ours.command('measureStarts', true, width, calls)];
    const unannounced: Side = [
      'announce: false',
      (width) => ours.command('measureStarts', false, width, calls),
    ];
    const claimOf = (name: string, version: Version): Side => [
      name,
      (width) => version.command('measure', 'claim', width, calls),
    ];
    const ratios: Ratio[] = [
      { of: etcd, over: start, width: 1, least: 3 },
      { of: etcd, over: start, width: 64, least: 1.2 },
      { of: etcd, over: unannounced, width: 64, least: 2.5 },
    ];
    if (theirs)
      for (const width of [1, 64])
        ratios.push({
          of: claimOf('a plain claim', ours),
          over: claimOf("the release's", theirs),
          width,
          most: 1.1,
        });
    const figures: Figure[] = [];
    for (const ratio of ratios) figures.push(...(await compare(ratio, rounds)));
    return figures;
  } finally {
    await Promise.all([servers.close(), ...versions.map((version) => version.end())]);
  }
}

/** The sides take turns, so that a slow moment of the machine hits them alike. */
async function compare({ of, over, width, ...gate }: Ratio, rounds: number): Promise<Figure[]> {
  const times: (readonly [number, number])[] = [];
  for (let round = -WARM_UP_ROUNDS; round < rounds; round++) {
    const pair = [(await of[1](width)).us, (await over[1](width)).us] as const;
    if (round >= 0) times.push(pair);
  }
  const usOf = (side: 0 | 1) => Math.round(median(times.map((pair) => pair[side])));
  return [
    { name: `${width} in flight: ${of[0]}`, value: usOf(0), unit: 'µs' },
    { name: `  ${over[0]}`, value: usOf(1), unit: 'µs' },
    { name: '  the first over the second', value: median(times.map(([a, b]) => a / b)), unit: '', ...gate },
  ];
}
