// Agents of Serf, as `serf agent` runs them by default. What an agent sees is read in its log.

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { freePort } from '../../test/support/free-port.js';
import type { MeasuredCluster, MemberProcess } from './measure.js';

const EVENTS = { alive: 'EventMemberJoin', dead: 'EventMemberFailed', left: 'EventMemberLeave' } as const;

class Agent implements MemberProcess {
  readonly seed: string;
  readonly #rpc: string;
  readonly #child: ChildProcess;
  // What was seen: as many as there are events in the bench.
  readonly #seen: { readonly event: string; readonly at: number }[] = [];

  constructor(name: string, seed: string, rpc: string) {
    this.seed = seed;
    this.#rpc = rpc;
    const args = ['agent', `-node=${name}`, `-bind=${seed}`, `-rpc-addr=${rpc}`, '-log-level=info'];
    this.#child = spawn('serf', args, { stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.on('data', (text: Buffer) => {
        const events = String(text).match(/EventMember\w+/g) ?? [];
        for (const event of events) this.#seen.push({ event, at: Date.now() });
      });
  }

  get pid(): number {
    return this.#child.pid as number;
  }

  async ready(): Promise<void> {
    await this.sees(1, 'alive');
  }

  async join(seeds: readonly string[]): Promise<void> {
    if (seeds.length === 0) return;
    const joining = spawn('serf', ['join', `-rpc-addr=${this.#rpc}`, ...seeds], { stdio: 'ignore' });
    await new Promise((resolve) => joining.once('exit', resolve));
  }

  async sees(count: number, state: keyof typeof EVENTS): Promise<number> {
    for (;;) {
      const seen = this.#seen.filter(({ event }) => event === EVENTS[state])[count - 1];
      if (seen !== undefined) return seen.at;
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
  }

  async leave(): Promise<void> {
    this.#child.kill('SIGINT');
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}

export const hasSerf = spawnSync('serf', ['version']).status === 0;

let agents = 0;

export const serfCluster: MeasuredCluster = {
  name: 'serf',
  async start() {
    const [port, rpcPort] = [await freePort(), await freePort()];
    const agent = new Agent(`s${++agents}`, `127.0.0.1:${port}`, `127.0.0.1:${rpcPort}`);
    await agent.ready();
    return agent;
  },
};
