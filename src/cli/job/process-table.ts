// Lists the processes of this machine.

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

export interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** The process group where the system does not tell the session. */
  readonly session: number;
  /** Tells the process from a later one with the same id. */
  readonly startedAt: string;
  /** It has exited, and its parent has not collected it yet. */
  readonly isZombie: boolean;
}

/** Empty if the system does not tell. */
export function listProcesses(): ProcessEntry[] {
  try {
    return process.platform === 'linux' ? listInProc() : listByPs();
  } catch {
    return [];
  }
}

/** The fields of `/proc/PID/stat`, numbered as in proc(5). `undefined` if the process is gone. */
function statOf(pid: number): ((field: number) => string) | undefined {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // The second field is the program's name in parentheses, which may hold any character.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    return (field) => fields[field - 3] ?? '';
  } catch {
    return undefined;
  }
}

function listInProc(): ProcessEntry[] {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.flatMap((pid) => {
    const stat = statOf(pid);
    if (stat === undefined) return [];
    const [parent, group, session] = [4, 5, 6].map((field) => Number(stat(field))) as [
      number,
      number,
      number,
    ];
    // A process whose first thread has exited is shown as a zombie, although its other threads run.
    return {
      pid,
      parent,
      group,
      session,
      startedAt: stat(22),
      isZombie: stat(3) === 'Z' && Number(stat(20)) <= 1,
    };
  });
}

export function listByPs(): ProcessEntry[] {
  const columns = ['pid', 'ppid', 'pgid', 'stat', 'lstart'].flatMap((name) => ['-o', `${name}=`]);
  const text = execFileSync('/bin/ps', ['-A', ...columns], {
    encoding: 'latin1',
    env: {},
    maxBuffer: 2 ** 26,
  });
  return Array.from(
    text.matchAll(/^ *(\d+) +(\d+) +(\d+) +(\S+) +(.*)$/gm),
    ([, pid, parent, group, state, startedAt = '']) => ({
      ...{ pid: Number(pid), parent: Number(parent), group: Number(group), session: Number(group) },
      ...{ startedAt, isZombie: state?.startsWith('Z') === true },
    }),
  );
}

/** On Linux: the number of the signal that has killed a zombie, or 0 if none has. `undefined` while the process runs. */
export function fatalSignalOf(pid: number): number | undefined {
  const stat = statOf(pid);
  if (stat === undefined) return 0;
  return stat(3) === 'Z' ? Number(stat(52)) & 0x7f : undefined;
}
