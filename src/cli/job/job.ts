// A program and all that it starts. None of it outlives this process.

import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { JOB_VARIABLE, JobProcesses } from './job-processes.js';
import { notStarted, runProgram } from './program.js';

export class Job {
  readonly #guard: ChildProcess;
  readonly #id: string;
  /** Absent unless the job is running. The system may reuse its ids afterwards. */
  #processes: JobProcesses | undefined;
  /** What was asked for while the program was being started. Bounded by the signals of that moment. */
  #deferred: (() => void)[] | undefined = [];
  #hasGotSigterm = false;

  private constructor(guard: ChildProcess, id: string) {
    this.#guard = guard;
    this.#id = id;
  }

  /** Resolves when the guard is ready. Call `close` in the end. @throws DisgoverError `ERR_FILE_UNREADABLE`. */
  static prepare(): Promise<Job> {
    // The guard has a session of its own, so a signal to our group spares it. The options of Node.js are meant for the job.
    const script = fileURLToPath(new URL('./guard-worker.js', import.meta.url));
    const id = randomUUID();
    const guard = spawn(process.execPath, [...process.execArgv, script, id], {
      detached: true,
      stdio: ['pipe', 'pipe', 'ignore'],
      env: { ...process.env, NODE_OPTIONS: undefined },
    });
    return new Promise((resolve, reject) => {
      guard.stdout?.once('data', () => resolve(new Job(guard, id)));
      guard.stdin?.on('error', () => {});
      guard.once('error', ({ code }: NodeJS.ErrnoException) => reject(notStarted(script, code)));
      guard.once('exit', (code, signal) => reject(notStarted(script, signal ?? `exit code ${code}`)));
    });
  }

  /**
   * Runs the program, and then stops the processes that it has left, within `leftoverMs`. Resolves to the program's
   * exit code. @throws as `runProgram`.
   */
  async run(program: string, args: readonly string[], leftoverMs: number): Promise<number> {
    const env = { ...process.env, [JOB_VARIABLE]: this.#id };
    const exitCode = await runProgram({ program, args, env }, (pid) => {
      const tellGuard = (line: string) => this.#guard.stdin?.write(`${line}\n`);
      tellGuard(String(pid));
      this.#processes = new JobProcesses(pid, { onFound: tellGuard });
      const deferred = this.#deferred ?? [];
      this.#deferred = undefined;
      for (const call of deferred) call();
    });
    await this.stop(leftoverMs);
    return exitCode;
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#deferred !== undefined) return void this.#deferred.push(() => this.signal(signal));
    this.#hasGotSigterm ||= signal === 'SIGTERM';
    this.#processes?.signal(signal);
  }

  /** Sends SIGTERM, and SIGKILL to all that still runs after `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    if (this.#deferred !== undefined) return void this.#deferred.push(() => void this.stop(graceMs));
    // Many programs abandon their cleanup at a second SIGTERM.
    if (!this.#hasGotSigterm) this.signal('SIGTERM');
    await this.#processes?.untilGone(0, graceMs);
    await this.#processes?.kill();
  }

  close(): void {
    this.#processes = undefined;
    this.#guard.kill('SIGKILL');
  }
}
