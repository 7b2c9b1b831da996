// The real processes of `peers.ts`: three etcd servers, a Consul server, three nodes that only hold, and four readers.

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Contact } from '../../test/support/built/disgover.ts';
import { EtcdServers } from '../../test/support/etcd-servers.ts';
import { Child } from '../../test/support/processes/child.ts';
import { UsageError } from '../../test/support/runs/usage-error.ts';
import { startConsul } from '../lib/consul.ts';
import type { Timed } from './found-registry.ts';
import type { Calls, System } from './program.ts';

const SERVERS = 3;
const READERS_LISTEN = [true, true, false, false];
const PATIENCE_MS = 120_000;

export type Process = Child<Calls>;

export class Site implements AsyncDisposable {
  readonly #started = new AsyncDisposableStack();
  readonly #secret = randomBytes(32).toString('base64');
  readonly #seeds: Contact[] = [];
  readonly #readers: Process[] = [];
  #servers = { etcd: '', consul: '' };

  async start(): Promise<void> {
    const consul = await startConsul();
    if (consul === undefined) throw new UsageError('--what peers needs consul');
    this.#started.defer(() => consul.end());
    const etcd = await EtcdServers.start(SERVERS, [], { isRelayed: false });
    this.#started.defer(() => etcd.close());
    this.#servers = { etcd: etcd.endpoints[await etcd.leader()] as string, consul: consul.http };
    for (let i = 0; i < SERVERS; i++) await this.add();
    for (const listen of READERS_LISTEN) this.#readers.push(await this.add(listen));
    await this.tellReaders('read');
  }

  async add(listen = true): Promise<Process> {
    const child = new Child<Calls>(new URL('program.ts', import.meta.url));
    this.#started.defer(() => child.end());
    const setting = { ...this.#servers, secret: this.#secret, seeds: this.#seeds, listen };
    const contact = await child.call('start', setting);
    if (this.#seeds.length < SERVERS) this.#seeds.push(contact);
    return child;
  }

  async tellReaders(call: 'read' | 'use' | 'drop', name?: string): Promise<void> {
    await Promise.all(this.#readers.map((reader) => reader.call(call, name)));
  }

  async time(timed: Timed | undefined): Promise<void> {
    await Promise.all(this.#readers.map((reader) => reader.call('time', timed)));
  }

  /** The machine's time since which all readers have this value, or `undefined` if one has another. */
  async seenSince(system: System, name: string, value: string | undefined): Promise<number | undefined> {
    const seen = await Promise.all(this.#readers.map((reader) => reader.call('seen', { system, name })));
    if (!seen.every((one) => one && one.value === value)) return undefined;
    return Math.max(...seen.map((one) => one?.since as number));
  }

  /** Waits for `seenSince`. The readers note the time themselves, so the pauses add nothing to it. */
  async whenSeen(system: System, name: string, value: string | undefined, pauseMs: number): Promise<number> {
    for (let waitedMs = 0; waitedMs < PATIENCE_MS; waitedMs += pauseMs) {
      await sleep(pauseMs);
      const since = await this.seenSince(system, name, value);
      if (since !== undefined) return since;
    }
    throw new Error(`${system}: a reader has not seen ${name} become ${value}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#started.disposeAsync();
  }
}
