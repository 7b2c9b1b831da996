// Three processes that keep one log, and clients of them that note what they ask and are answered.

import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { SeededRandom } from '../../../src/testing/seeded-random.js';
import { bundled } from '../../support/bundled.js';
import { Child } from '../../support/processes/child.js';
import type { Operation } from './operations.js';
import type { Calls, Store } from './program.js';

/** Longer than any call waits by itself, and than a process takes to start on a busy machine. */
const PATIENCE_MS = 60_000;
const LOOK_MS = 20;
const COUNT = 3;
const PROGRAM = fileURLToPath(new URL('program.ts', import.meta.url));

export class Controllers {
  readonly #store: Store;
  readonly #children: Child[] = [];
  /** Places of those that are killed, and not started again yet. */
  readonly #gone = new Set<number>();
  readonly operations: Operation[] = [];
  readonly #end = new AbortController();
  readonly #clients: Promise<void>[] = [];

  private constructor(store: Store) {
    this.#store = store;
  }

  /** Resolves when one of them leads. */
  static async start(store: Store): Promise<Controllers> {
    const controllers = new Controllers(store);
    await Promise.all(Array.from({ length: COUNT }, (_, i) => controllers.startOne(i)));
    await controllers.leader();
    return controllers;
  }

  async startOne(i: number): Promise<void> {
    const child = new Child(pathToFileURL(await bundled(PROGRAM)));
    this.#children[i] = child;
    await child.ask({ name: 'start', given: { name: `controller ${i}`, store: this.#store } }, PATIENCE_MS);
    this.#gone.delete(i);
  }

  /** @throws Error with what the call threw, or how the process ended. */
  ask<Name extends keyof Calls>(
    i: number,
    name: Name,
    given?: Parameters<Calls[Name]>[0],
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    return (this.#children[i] as Child).ask({ name, given }, PATIENCE_MS);
  }

  kill(i: number): void {
    this.#gone.add(i);
    this.#children[i]?.end();
  }

  signal(i: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    process.kill((this.#children[i] as Child).pid, signal);
  }

  /** Resolves to one that leads. `but`: one that is gone, or stopped. */
  async leader(but?: number): Promise<number> {
    const others = [...Array(COUNT).keys()].filter((i) => i !== but);
    for (const until = performance.now() + 60_000; performance.now() < until; await sleep(LOOK_MS)) {
      const states = await Promise.all(others.map((i) => this.ask(i, 'status')));
      const leader = others[states.findIndex(({ isLeader }) => isLeader)];
      if (leader !== undefined) return leader;
    }
    throw new Error('no controller leads after a minute');
  }

  /** Resolves to the milliseconds until all are in the state. */
  async until(state: 'normal' | 'degraded'): Promise<number> {
    const from = performance.now();
    for (; performance.now() < from + 60_000; await sleep(LOOK_MS)) {
      const states = await Promise.all(this.#children.map((_child, i) => this.ask(i, 'status')));
      if (states.every((one) => one.state === state)) return performance.now() - from;
    }
    return Number.NaN;
  }

  /** Each asks one controller after the other, until `settle`. A third of what they ask is reads. */
  addClients(count: number, seed: number, pauseMs = 0): void {
    for (let client = 0; client < count; client++)
      this.#clients.push(this.#run(client, new SeededRandom(seed + client), pauseMs));
  }

  /** The clients end, and the log is read. */
  async settle(): Promise<Awaited<ReturnType<Calls['all']>>> {
    this.#end.abort();
    await Promise.all(this.#clients);
    for (const until = performance.now() + 60_000; ; ) {
      try {
        return await this.ask(await this.leader(), 'all');
      } catch (fault) {
        if (performance.now() > until) throw fault;
      }
    }
  }

  close(): void {
    for (const child of this.#children) child.end();
  }

  async #run(client: number, random: SeededRandom, pauseMs: number): Promise<void> {
    let known = 0;
    let at = client % COUNT;
    for (let count = 0; !this.#end.signal.aborted; count++) {
      if (pauseMs > 0) await sleep(random.integer(2 * pauseMs));
      while (this.#gone.has(at)) at = (at + 1) % COUNT;
      const from = performance.now();
      const value = random.integer(3) === 0 ? undefined : `${client}-${count}`;
      try {
        const number =
          value === undefined
            ? await this.ask(at, 'read', { known })
            : await this.ask(at, 'append', { value });
        this.operations.push({ from, to: performance.now(), number, ...(value !== undefined && { value }) });
        known = number ?? known;
        // Readers go around, so that they meet controllers that are behind.
        if (value === undefined) at = random.integer(COUNT);
      } catch (fault) {
        const wasRefused = /NOT_LEADER/.test((fault as Error).message);
        if (value !== undefined && !wasRefused) this.operations.push({ from, to: performance.now(), value });
        at = (at + 1) % COUNT;
        await sleep(LOOK_MS);
      }
    }
  }
}
