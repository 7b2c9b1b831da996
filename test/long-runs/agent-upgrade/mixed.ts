// Moves, deletes and failing checks between an old and a new agent of one cluster.

import { setTimeout as sleep } from 'node:timers/promises';
import { hasTombstones } from '../../support/built/released.js';
import type { Entry, Member, Trio } from './mixed-cluster.js';

/** Longer than the interval of a check: a name that returns has done so by then. */
const HOLD_MS = 2_500;

/** `host` has registered `name` with a check of `target`, and all agents list it. */
interface Start {
  readonly trio: Trio;
  readonly name: string;
  readonly host: Member;
  readonly other: Member;
  readonly target: string;
}

async function remove({ trio, name, other }: Start): Promise<void> {
  trio.expected.delete(name);
  await trio.write(other, 'DELETE', `/v1/names/${name}`);
}

/** Resolves to the function that lets the check recover. */
async function fail({ trio, name, target }: Start): Promise<() => Promise<void>> {
  trio.expected.delete(name);
  await trio.targets.set(target, false);
  await trio.agree();
  return () => trio.targets.set(target, true);
}

const cases: Readonly<Record<string, (start: Start) => Promise<void>>> = {
  move: ({ trio, name, other }) => trio.put(other, name),
  delete: remove,

  async 'move there and back'({ trio, name, host, other }) {
    await trio.put(other, name);
    await trio.agree();
    await trio.put(host, name);
  },

  async 'delete, then register again'(start) {
    await remove(start);
    await start.trio.agree();
    await start.trio.put(start.host, start.name);
  },

  async 'fail and recover'(start) {
    const { trio, name } = start;
    const entry = trio.expected.get(name) as Entry;
    const recover = await fail(start);
    await recover();
    trio.expected.set(name, entry);
  },

  async 'fail, move, recover'(start) {
    const { trio, name, host, other } = start;
    const entry = trio.expected.get(name) as Entry;
    const recover = await fail(start);
    await trio.put(other, name);
    await trio.agree();
    await recover();
    // An agent of 0.2.0 does not hear of the move. At the recovery it registers anew, as it does for a client.
    if (!hasTombstones(trio.packages[host.version])) trio.expected.set(name, entry);
  },
};

/** Runs all cases in both directions. Resolves to their number, and reports those that end wrong. */
export async function runMixed(trio: Trio, report: (wrong: string) => void): Promise<number> {
  const pair = [trio.members[0], trio.members[2]] as [Member, Member];
  const versions = trio.members.map(({ version }) => version).join();
  let count = 0;
  for (const [host, other] of [pair, [pair[1], pair[0]] as const])
    for (const [title, run] of Object.entries(cases)) {
      const name = `${versions.replaceAll(',', '-')}-${count++}`;
      const check = await trio.check();
      try {
        await trio.put(host, name, { check });
        await trio.agree();
        await run({ trio, name, host, other, target: check.tcp });
        await trio.agree();
        await sleep(HOLD_MS);
        await trio.agree();
      } catch (error) {
        report(
          `${title}, from ${host.version} to ${other.version}, among ${versions}: ${(error as Error).message}`,
        );
        // The later cases begin without this name.
        trio.expected.delete(name);
        for (const { agent } of [host, other, host]) await agent?.ask('DELETE', `/v1/names/${name}`);
      }
    }
  return count;
}
