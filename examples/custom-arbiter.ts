// A custom arbiter. It merges the contacts that several nodes register under one id into one set of workers.
// `disgover/arbiters/g-set` does the same, with limits and defaults.

import { isDeepStrictEqual } from 'node:util';
import { type Contact, Disgover, idOf } from 'disgover';
import { vectorClock } from 'disgover/arbiters/vector-clock';
import { withSets } from 'disgover/plugin';
import { tcp } from 'disgover/transports/tcp';

interface Pool {
  /** The number of jobs that each worker takes. The set only grows, so a number can rise but not fall. */
  readonly workers: Readonly<Record<string, number>>;
}

const latest = vectorClock<Pool>();

/**
 * Nodes receive contacts in any order and more than once, and the result must not depend on that. The merged
 * contact has no `transport`, because it has no single host. Both arguments are copies, so the arbiter may
 * change and return them.
 */
function mergeWorkers(incumbent: Contact<Pool> | undefined, candidate: Contact<Pool>): Contact<Pool> {
  if (!incumbent) return candidate;
  const [known, arrived] = [incumbent.data?.workers, candidate.data?.workers];
  // The contacts of nodes also pass through the arbiter. They have no workers.
  if (!known && !arrived) return latest.arbiter(incumbent, candidate);
  if (!known || !arrived) return known ? incumbent : candidate;
  if (isDeepStrictEqual(incumbent, candidate)) return incumbent;
  const workers: Record<string, number> = { ...known };
  for (const [name, jobs] of Object.entries(arrived)) workers[name] = Math.max(workers[name] ?? 0, jobs);
  return { id: candidate.id, data: { workers } };
}

const arbiter = withSets(mergeWorkers, ({ data }: Contact<Pool>) => data?.workers !== undefined);
// A node warns when it meets a peer with another arbiter name.
const options = { ...latest, arbiter, arbiterName: 'workers', group: 'workers' };
const first = await Disgover.start({ transport: tcp(), ...options });
const join = () => Disgover.start({ transport: tcp(), seeds: [first.contact], ...options });
const [left, right, client] = [await join(), await join(), await join()];

const id = idOf('thumbnails');
await left.register({ id, data: { workers: { ada: 2, grace: 4 } } });
await right.register({ id, data: { workers: { grace: 8, linus: 1 } } });

const pool = await client.find<Pool>(id);
const found = Object.entries(pool?.data?.workers ?? {}).sort();
console.log('workers:', found.map(([name, jobs]) => `${name} takes ${jobs}`).join(', '));

await Promise.all([first, left, right, client].map((node) => node.close()));
if (found.join(' ') !== 'ada,2 grace,8 linus,1') throw new Error('some workers were lost');
