// The processes that are measured, as the bench has them: started, asked, killed, stopped, started again at the same ports.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Contact } from '../../support/built/disgover.js';
import { freePort } from '../../support/free-port.js';
import { Child } from '../../support/processes/child.js';
import type { Calls } from './program.js';

/** A call that takes longer has failed: finds and registrations give up after 10 s by themselves. */
const PATIENCE_MS = 120_000;

/** How often a host that stands in for another asks whether it lives. */
export const WATCH_MS = 500;

export class Host {
  readonly ports: readonly number[];
  #child: Child | undefined;
  /** Those of its nodes. None while it is not up. */
  contacts: readonly Contact[] = [];

  private constructor(ports: readonly number[]) {
    this.ports = ports;
  }

  static async at(nodes: number): Promise<Host> {
    const ports: number[] = [];
    while (ports.length < nodes) ports.push(await freePort());
    return new Host(ports);
  }

  get isUp(): boolean {
    return this.contacts.length > 0;
  }

  /** The address at which others join. */
  get seed(): string {
    return `tcp://127.0.0.1:${this.ports[0]}`;
  }

  /** `file`: with more seeds. */
  async start(seeds: readonly string[], file?: string): Promise<void> {
    this.#child = new Child(new URL('program.ts', import.meta.url));
    this.contacts = await this.call('start', { ports: this.ports, seeds, ...(file && { file }) });
  }

  /** @throws Error with what the call threw, or how the process ended. */
  call<Name extends keyof Calls>(
    name: Name,
    given: Parameters<Calls[Name]>[0],
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    return (this.#child as Child).ask({ name, given }, PATIENCE_MS);
  }

  /** Sends SIGKILL, as the system does when memory runs out. */
  kill(): void {
    this.contacts = [];
    this.#child?.end();
  }

  /** Stops the process. Resolves when it goes on: after the time, or within a second of the end of the bench. */
  async stop(seconds: number): Promise<void> {
    const stopped = String(this.#child?.pid);
    const isOver = `[ $i -ge ${seconds} ] || ! kill -0 ${process.pid}`;
    const script = `kill -STOP ${stopped}; i=0; until ${isOver}; do sleep 1; i=$((i+1)); done; kill -CONT ${stopped}`;
    // A group of its own: what interrupts the bench does not reach it.
    await once(spawn('sh', ['-c', script], { stdio: 'ignore', detached: true }), 'exit');
  }
}

/** All up, and seeds of each other. */
export async function startHosts(count: number, nodes: number): Promise<readonly Host[]> {
  const hosts = await Promise.all(Array.from({ length: count }, () => Host.at(nodes)));
  try {
    for (const host of hosts) await host.start(hosts.map(({ seed }) => seed));
    return hosts;
  } catch (fault) {
    for (const host of hosts) host.kill();
    throw fault;
  }
}
