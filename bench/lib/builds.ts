// The built package, and optionally that of an earlier release, for simulations that compare the two.

import { fileURLToPath } from 'node:url';
import type * as Clocks from '../../arbiters/vector-clock.ts';
import type * as Built from '../../test/support/built/disgover.ts';
import { exportsOf, packagesOf } from '../../test/support/built/released.ts';

export type Build = Pick<
  typeof Built & typeof Clocks,
  'Disgover' | 'Identity' | 'memory' | 'gSet' | 'byRank' | 'resolver' | 'joinCluster'
>;

const load = (folder: string) =>
  exportsOf<Build>(folder, [
    '',
    '/transports/memory',
    '/arbiters/g-set',
    '/arbiters/vector-clock',
    '/resolve',
    '/cluster',
  ]);

export async function buildsOf(
  released: string | undefined,
): Promise<{ now: Build; released: Build | undefined }> {
  return {
    now: await load(fileURLToPath(new URL('../..', import.meta.url))),
    released: released === undefined ? undefined : await load(packagesOf(released, '').old),
  };
}
