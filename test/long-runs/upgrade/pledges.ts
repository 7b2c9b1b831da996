// One rolling deploy upgrades a release, and a second one goes back. The new nodes have `maxLeaseMs`. It runs in virtual time.

import type { Disgover } from '../../support/built/disgover.js';
import { Fleet, LEASE_MS, PROVED, STYLES } from '../../support/proved/fleet.js';
import { claimDuring } from '../../support/proved/new-claims.js';
import type { Figure } from '../../support/runs/figures.js';
import type { StartOptions } from '../../support/simulated-group.js';

const JOBS = Array.from({ length: 3 }, (_, i) => `job-${i}`);
/** A release without pledges is never young, so both sides replace their nodes at this pace. */
const STEP_MS = 2 * LEASE_MS;

const noCounts = () => ({ won: 0, failed: 0, longestMs: 0, lost: 0, overlaps: 0, orphans: 0 });
type Counts = ReturnType<typeof noCounts>;

/** @param released The build of the release, and `maxLeaseMs` if its nodes have that too. */
export async function upgradeAndBack(released: StartOptions, seeds: readonly number[]): Promise<Figure[]> {
  const [alone, mixed] = [noCounts(), noCounts()];
  for (const style of STYLES)
    for (const seed of seeds) {
      await deployTwice(new Fleet(seed, style), released, released, alone);
      await deployTwice(new Fleet(seed, style), released, PROVED, mixed);
    }
  const pair = (name: string, key: keyof Counts, gate: Partial<Figure> = { most: alone[key] }): Figure[] => [
    { name: `${name}: the release alone`, value: Math.round(alone[key]), unit: '' },
    { name: `${name}: up and back`, value: Math.round(mixed[key]), unit: '', ...gate },
  ];
  return [
    ...pair('claims won', 'won', {}),
    ...pair('ms of the longest claim', 'longestMs', {}),
    ...pair('claims failed', 'failed'),
    ...pair('names lost', 'lost'),
    ...pair('overlaps', 'overlaps'),
    ...pair('jobs without an owner after a step', 'orphans'),
  ];
}

function deployTwice(fleet: Fleet, before: StartOptions, after: StartOptions, counts: Counts): Promise<void> {
  const { group } = fleet;
  const wins: { readonly name: string; stillOwns(): boolean }[] = [];
  const ownersOf = (job: string) => wins.filter((win) => win.name === job && win.stillOwns()).length;
  let hasEnded = false;

  const standBy = async (node: Disgover, name: string) => {
    const isRunning = () => !hasEnded && group.all.includes(node);
    try {
      while (isRunning()) {
        const { lost, stillOwns } = await node.claim({ name }, { wait: true, leaseMs: LEASE_MS });
        // Every overlap begins with a win.
        counts.overlaps += ownersOf(name);
        wins.push({ name, stillOwns });
        if (!lost.aborted) await new Promise((resolve) => lost.addEventListener('abort', resolve));
        if (isRunning()) counts.lost++;
      }
    } catch {
      if (isRunning()) counts.failed++;
    }
  };
  const runJobs = (node: Disgover) => {
    for (const job of JOBS) void standBy(node, job);
  };
  const deploys = async () => {
    for (const options of [after, before])
      for (const host of [...fleet.hosts]) {
        await Promise.all([fleet.replace(host, options).then(runJobs), group.runtime.sleep(STEP_MS)]);
        counts.orphans += JOBS.filter((job) => ownersOf(job) === 0).length;
      }
  };

  return group.run(async () => {
    await fleet.start(before);
    fleet.nodes.forEach(runJobs);
    await group.runtime.sleep(STEP_MS);
    await claimDuring(fleet, deploys(), counts);
    hasEnded = true;
  });
}
