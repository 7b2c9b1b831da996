// A run's end of processes that run `program.ts`.

import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { packagesOf } from '../../support/built/released.js';
import { bundled } from '../../support/bundled.js';
import type { Child } from '../../support/processes/child.js';
import { ProcessGroup } from '../../support/processes/process-group.js';
import { UsageError } from '../../support/runs/usage-error.js';
import type { Calls } from './program.js';

export const root = fileURLToPath(new URL('../../..', import.meta.url));

interface Place {
  /** An address of its own, for a process that can be cut off. */
  readonly host?: string;
  /** The package that it runs. */
  readonly folder?: string;
}

export type RoomProcess = Child<Calls>;

/** The folder of the earlier release's package. */
export function releasedFolder(part: string, released: string | undefined): string {
  if (released === undefined) throw new UsageError(`${part} needs --released`);
  return packagesOf(released, '').old;
}

/** Pauses the hosts for a second longer than their lease. */
export async function pauseAll(
  group: ProcessGroup,
  hosts: readonly { readonly process: RoomProcess }[],
): Promise<void> {
  const resumes = hosts.map(({ process }) => group.pause(process));
  await sleep(6_000);
  for (const resume of resumes) resume();
}

/** Loads all processes first, since each would need seconds beside busy nodes. */
export async function withProcesses<Result>(
  wanted: number | readonly Place[],
  use: (processes: readonly RoomProcess[], group: ProcessGroup) => Promise<Result>,
): Promise<Result> {
  const program = pathToFileURL(await bundled(fileURLToPath(new URL('program.ts', import.meta.url))));
  const places: readonly Place[] = typeof wanted === 'number' ? Array(wanted).fill({}) : wanted;
  const hosts = places.flatMap(({ host }) => host ?? []);
  return new ProcessGroup({ hosts, hasOwnSources: true }).run(async (group) => {
    const processes = places.map(({ host = '127.0.0.1', folder = root }) =>
      group.start<Calls>(program, { host, args: [folder, host] }),
    );
    await Promise.all(processes.map((process) => process.call('load')));
    return use(processes, group);
  });
}
