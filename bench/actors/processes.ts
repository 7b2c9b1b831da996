// The bench's end of processes that run `program.ts`.

import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { packagesOf } from '../../test/support/built/released.js';
import { bundled } from '../../test/support/bundled.js';
import { Child } from '../../test/support/processes/child.js';
import type { Side } from '../../test/support/processes/firewall.js';
import { UsageError } from '../../test/support/runs/usage-error.js';
import type { Calls } from './program.js';

const CALL_MS = 300_000;
export const root = fileURLToPath(new URL('../..', import.meta.url));

/** How a firewall knows a process, and the folder of its package. */
type Place = Partial<Side> & { readonly folder?: string };

export class RoomProcess extends Child {
  call<Name extends keyof Calls>(call: Name, given?: Parameters<Calls[Name]>[0]) {
    return this.ask<Awaited<ReturnType<Calls[Name]>>>({ call, given }, CALL_MS);
  }
}

/** The folder of the earlier release's package. */
export function releasedFolder(part: string, released: string | undefined): string {
  if (released === undefined) throw new UsageError(`${part} needs --released`);
  return packagesOf(released, '').old;
}

/** Stops the hosts for a second longer than their lease. */
export async function pauseAll(hosts: readonly { readonly process: RoomProcess }[]): Promise<void> {
  for (const { process } of hosts) process.signal('SIGSTOP');
  await sleep(6_000);
  for (const { process } of hosts) process.signal('SIGCONT');
}

/** Loads all processes first, since each would need seconds beside busy nodes. */
export async function withProcesses<Result>(
  sides: number | readonly Place[],
  use: (processes: readonly RoomProcess[]) => Promise<Result>,
): Promise<Result> {
  const program = pathToFileURL(await bundled(fileURLToPath(new URL('program.ts', import.meta.url))));
  const places: readonly Place[] = typeof sides === 'number' ? Array(sides).fill({}) : sides;
  const processes = places.map(
    ({ host = '127.0.0.1', gid, folder = root }) => new RoomProcess(program, [folder, host], gid),
  );
  try {
    await Promise.all(processes.map((process) => process.call('load')));
    return await use(processes);
  } finally {
    for (const process of processes) process.end();
  }
}
