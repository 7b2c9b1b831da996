// Owners and new claims while nodes are replaced, in virtual time.

import type { Disgover } from '../../test/support/built/disgover.js';
import { Fleet, LEASE_MS, PROVED, STYLES } from '../../test/support/proved/fleet.js';
import { claimDuring } from '../../test/support/proved/new-claims.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { inFlight } from '../../test/support/runs/in-flight.js';

const NAMES_OF_CLIENT = 100;
/** By default, a holder has room for about 50,000 contacts of one host. */
const ROOMY = { ...PROVED, heldBytes: 256 * 2 ** 20 };

/** Resolves to a function that counts the lost names. */
async function own(owner: Disgover, count: number): Promise<() => number> {
  const claims: { stillOwns(): boolean }[] = [];
  let next = 0;
  await inFlight(256, count, async () => claims.push(await owner.claim({ name: `owned-${next++}` })));
  return () => claims.filter((claim) => !claim.stillOwns()).length;
}

/** Replaces two nodes at once, and then the other two. At the end, the lease rests on books that were sent meanwhile. */
export async function largeOwner(names: number, seed: number): Promise<Figure[]> {
  const fleet = new Fleet(seed, 'replace', 3);
  const figures: Figure[] = [];
  await fleet.group.run(async (group) => {
    await fleet.start(ROOMY);
    const [owner, ...others] = fleet.hosts;
    const countLost = await own(group.get(owner as string), names);
    for (const [title, pair] of Object.entries({ two: others.slice(0, 2), 'two more': others.slice(2) })) {
      const ms = await group.msOf(Promise.all(pair.map((host) => fleet.replace(host, ROOMY))));
      figures.push({ name: `${title} nodes are replaced, and ready after`, value: ms / 1_000, unit: 's' });
    }
    await group.runtime.sleep(3 * LEASE_MS);
    figures.push({ name: 'names lost', value: countLost(), unit: '', most: 0 });
  });
  return figures;
}

export async function rollingDeploy(seeds: readonly number[]): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const style of STYLES) {
    const counts = { won: 0, failed: 0, longestMs: 0, lost: 0 };
    for (const seed of seeds) {
      const fleet = new Fleet(seed, style);
      await fleet.group.run(async (group) => {
        await fleet.start(PROVED);
        const client = await group.start('client', fleet.hosts, { ...PROVED, listen: false });
        const countLost = await own(client, NAMES_OF_CLIENT);
        const deploy = async () => {
          for (const host of [...fleet.hosts]) await fleet.replace(host, PROVED);
          await group.runtime.sleep(2 * LEASE_MS);
        };
        await claimDuring(fleet, deploy(), counts);
        counts.lost += countLost();
      });
    }
    figures.push(
      { name: `${style}: claims won`, value: counts.won, unit: '' },
      { name: `${style}: claims failed`, value: counts.failed, unit: '', most: 0 },
      { name: `${style}: the longest claim`, value: Math.round(counts.longestMs), unit: 'ms', most: 1_000 },
      { name: `${style}: names that the client has lost`, value: counts.lost, unit: '', most: 0 },
    );
  }
  return figures;
}
