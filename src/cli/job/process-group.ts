// A program and its children, in a process group that does not outlive this process.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { DisgoverError, quote } from '../../base/errors.js';
import { exitCodes } from '../output/exit-codes.js';

/**
 * No handler runs at SIGKILL, but the system closes the pipes of a killed process. So a shell reads the id of the
 * group from a pipe, and kills the group when that pipe closes. It ignores the signals that ask it to exit.
 */
const GUARD = 'trap "" HUP INT TERM; read group || exit; read nothing; kill -s KILL -- "-$group"';
/** Only a parent is told when a process exits, so the rest of the group is polled. */
const POLL_MS = 20;

export class ProcessGroup {
  /** Absent unless the group is running. The system may reuse the id afterwards. */
  #id: number | undefined;
  #hasGotSigterm = false;

  /**
   * Runs the program, and then stops the children that it has left, within `leftoverMs`. Resolves to the program's
   * exit code, as a shell reports it.
   * @throws DisgoverError `ERR_FILE_UNREADABLE` if it cannot be started.
   */
  async run(program: string, args: readonly string[], leftoverMs: number): Promise<number> {
    // The guard has a group of its own, so a signal to this process's group spares it.
    const guard = spawn('/bin/sh', ['-c', GUARD, 'disgover-claim-guard'], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    if (guard.pid === undefined) throw notStarted('/bin/sh', (await once(guard, 'error'))[0]);
    try {
      const child = spawn(program, args, { detached: true, stdio: 'inherit' });
      if (child.pid === undefined) throw notStarted(program, (await once(child, 'error'))[0]);
      this.#id = child.pid;
      guard.stdin.write(`${child.pid}\n`);
      const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
      await this.stop(leftoverMs);
      return code ?? exitCodes.signal + constants.signals[signal];
    } finally {
      this.#id = undefined;
      guard.kill('SIGKILL');
    }
  }

  /** Returns whether any process has got the signal. */
  signal(signal: NodeJS.Signals | 0): boolean {
    this.#hasGotSigterm ||= signal === 'SIGTERM';
    try {
      return this.#id !== undefined && process.kill(-this.#id, signal);
    } catch {
      return false;
    }
  }

  /** Sends SIGTERM, and SIGKILL to all that still runs after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    const killAt = performance.now() + graceMs;
    // Many programs abandon their cleanup at a second SIGTERM.
    if (!this.#hasGotSigterm) this.signal('SIGTERM');
    while (performance.now() + POLL_MS < killAt && this.signal(0)) await setTimeout(POLL_MS);
    this.signal('SIGKILL');
  }
}

function notStarted(program: string, cause: NodeJS.ErrnoException): DisgoverError {
  return new DisgoverError('FILE_UNREADABLE', `${quote(program)} cannot be started: ${cause.code}`, {
    cause,
  });
}
