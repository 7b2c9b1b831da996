// A million names at one host, beside an earlier release. The two run side by side, each in a process of its own.

import { Child } from '../../test/support/processes/child.ts';
import type { Figure } from '../../test/support/runs/figures.ts';
import { median } from '../../test/support/runs/stats.ts';
import { UsageError } from '../../test/support/runs/usage-error.ts';
import { beside } from '../lib/beside.ts';
import type { Parameters } from './flags.ts';
import type { Command, Costs } from './million-host.ts';

const PATIENCE_MS = 3_600_000;

const FIGURES: readonly (Required<Pick<Figure, 'name' | 'unit' | 'most'>> & { of: keyof Costs })[] = [
  { of: 'registerMs', name: 'CPU time to register them', unit: 'ms', most: 1.05 },
  { of: 'heapMiB', name: 'heap', unit: 'MiB', most: 1.1 },
  { of: 'idleMs', name: 'an idle hour: CPU time', unit: 'ms', most: 1 },
  { of: 'idleFrames', name: 'an idle hour: frames', unit: '', most: 1 },
];

export async function million({ released, names, rounds, seed }: Parameters): Promise<Figure[]> {
  if (released === undefined) throw new UsageError('--parts million needs --released');
  const pairs: [Costs, Costs][] = [];
  for (let round = 0; round < rounds; round++)
    pairs.push(await Promise.all([costsOf({ names, seed }), costsOf({ names, seed, released })]));
  return FIGURES.flatMap(({ of, ...figure }) =>
    beside(figure, {
      now: median(pairs.map(([now]) => now[of])),
      released: median(pairs.map(([, before]) => before[of])),
      ratio: median(pairs.map(([now, before]) => now[of] / before[of])),
    }),
  );
}

async function costsOf(command: Command): Promise<Costs> {
  const child = new Child(new URL('million-host.ts', import.meta.url), [], {
    nodeFlags: ['--max-old-space-size=8192'],
  });
  try {
    return await child.ask<Costs>(command, PATIENCE_MS);
  } finally {
    child.end();
  }
}
