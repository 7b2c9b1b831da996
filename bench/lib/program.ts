// Another program that runs beside the bench.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { cpuMsOf } from '../../test/support/processes/processor-time.js';

export interface Program {
  /** Processor time that it has used, in milliseconds. */
  cpuMs(): number;
  end(): Promise<void>;
}

/** @throws Error `ENOENT` if it is not installed. */
export async function launch(name: string, args: readonly string[]): Promise<Program & { stdout: Readable }> {
  const child = spawn(name, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(child, 'spawn');
  const ended = once(child, 'exit');
  return {
    stdout: child.stdout,
    cpuMs: () => cpuMsOf(child.pid),
    async end() {
      child.kill('SIGKILL');
      await ended;
    },
  };
}
