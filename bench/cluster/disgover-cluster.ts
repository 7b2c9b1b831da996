// Members of disgover, each in a process.

import { Child } from '../../test/support/processes/child.js';
import type { MeasuredCluster, MemberProcess } from './measure.js';
import type { Calls } from './member.js';

const PATIENCE_MS = 60_000;

class Member implements MemberProcess {
  readonly #child = new Child(new URL('member.ts', import.meta.url));
  seed: string | undefined;

  get pid(): number {
    return this.#child.pid;
  }

  async join(seeds: readonly string[]): Promise<void> {
    this.seed = (await this.#call('join', { seeds })).seed;
  }

  sees(count: number, state: 'alive' | 'dead' | 'left'): Promise<number> {
    return this.#call('sees', { count, state });
  }

  async leave(): Promise<void> {
    await this.#call('leave', undefined);
  }

  kill(): void {
    this.#child.end();
  }

  /** The process is up, and does nothing. */
  ready(): Promise<unknown> {
    return this.#child.ask({ name: 'ready' }, PATIENCE_MS).catch(() => {});
  }

  #call<Name extends keyof Calls>(name: Name, given: unknown): Promise<Awaited<ReturnType<Calls[Name]>>> {
    return this.#child.ask({ name, given }, PATIENCE_MS);
  }
}

export const disgoverCluster: MeasuredCluster = {
  name: 'disgover',
  async start() {
    const member = new Member();
    await member.ready();
    return member;
  },
};
