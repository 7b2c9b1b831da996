// Three instance processes, and their restarts.

import { setTimeout as sleep } from 'node:timers/promises';
import { Child } from '../../test/support/processes/child.js';
import type { Start } from './instance.js';

export const LABELS = ['a', 'b', 'c'];
const TIMEOUT_MS = 60_000;

/** From the signal until this process has seen the end, by `performance.now()`. */
export interface Kill {
  readonly from: number;
  to: number;
}

export class Instances {
  readonly kills: Kill[] = [];
  readonly #children = new Map<string, Child>();
  readonly #start: Omit<Start, 'label'>;

  constructor(start: Omit<Start, 'label'>) {
    this.#start = start;
  }

  async start(label: string): Promise<void> {
    const child = new Child(new URL('instance.ts', import.meta.url));
    this.#children.set(label, child);
    await child.ask({ ...this.#start, label }, TIMEOUT_MS);
  }

  /** Restarts the instances in turn, and lets all three serve for `pauseMs` before each restart. */
  async restart(signals: readonly NodeJS.Signals[], pauseMs: number): Promise<void> {
    for (const [i, signal] of signals.entries()) {
      await sleep(pauseMs);
      const label = LABELS[i % LABELS.length] as string;
      const child = this.#children.get(label) as Child;
      const kill = { from: performance.now(), to: Number.POSITIVE_INFINITY };
      if (signal === 'SIGKILL') this.kills.push(kill);
      process.kill(child.pid, signal);
      await child.ask({}, TIMEOUT_MS).catch(({ message }: Error) => {
        if (!message.startsWith('ended')) throw new Error(`${label} does not end at ${signal}`);
      });
      kill.to = performance.now();
      await this.start(label);
    }
    await sleep(pauseMs);
  }

  end(): void {
    for (const child of this.#children.values()) child.end();
  }
}
