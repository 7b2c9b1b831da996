// Five processes of the production example, each at its own address behind a firewall.

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Child, CROWDED } from '../../support/processes/child.js';
import { loopbackHosts, ProcessGroup } from '../../support/processes/process-group.js';
import type { Calls } from './program.js';

export const ADDRESSES = loopbackHosts(5);
const PROGRAM = new URL('./program.ts', import.meta.url);
const REQUEST_MS = 10_000;

export class Hosts {
  readonly group = new ProcessGroup({ hosts: ADDRESSES, hasOwnSources: true });
  readonly #children = new Map<string, Child<Calls>>();
  readonly #folder: string;
  readonly #env: Readonly<Record<string, string>>;
  starts = 0;

  /** `folder` gets the secret and the journals. */
  constructor(folder: string, env: Readonly<Record<string, string>>) {
    const SECRET_FILE = join(folder, 'secret');
    writeFileSync(SECRET_FILE, randomBytes(32).toString('base64'), { mode: 0o600 });
    const SEEDS = ADDRESSES.map((host) => `tcp://${host}:6742`).join();
    this.#folder = folder;
    this.#env = { GROUP: 'shop', SECRET_FILE, SEEDS, ...env };
  }

  /** @throws Error if the process has exited by itself. */
  at(host: string): Child<Calls> {
    const child = this.#children.get(host) as Child<Calls>;
    if (child.ending !== undefined) throw new Error(`${host} has ${child.ending}`);
    return child;
  }

  /**
   * Starts the hosts, and kills their former processes. The new ones are loaded first, so that even on a busy machine they
   * listen well within a lease of the kill.
   */
  async replace(hosts: readonly string[], afterKill: () => unknown = () => {}): Promise<void> {
    const next = hosts.map((host) => ({
      host,
      child: this.group.start<Calls>(PROGRAM, { host, nodeFlags: CROWDED }),
    }));
    await Promise.all(next.map(({ child }) => child.call('load')));
    const killed = hosts.map((host) => this.#children.has(host) && this.group.kill(this.at(host)));
    await Promise.all([...killed, afterKill()]);
    for (const { host, child } of next) {
      this.#children.set(host, child);
      await child.call('start', {
        journal: join(this.#folder, `${host}-${child.pid}.journal`),
        env: { ...this.#env, HOST_IP: host },
        waitsAfterPause: ++this.starts % 2 === 0,
      });
    }
  }

  isReady(host: string): Promise<boolean> {
    return succeeds(`http://${host}:9464/ready`);
  }

  visit(host: string, room: string): Promise<boolean> {
    return succeeds(`http://${host}:8080/rooms/${room}`);
  }
}

async function succeeds(url: string): Promise<boolean> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(REQUEST_MS) });
    await response.arrayBuffer();
    return response.ok;
  } catch {
    return false;
  }
}
