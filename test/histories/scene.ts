// The state of a running history that all families share: the group, its faults, the story and the failures.

import { AssertionError } from 'node:assert';
import type { SimulatedNetwork, VirtualRuntime } from '../../src/testing/index.ts';
import { type CutOptions, type Repair, SimulatedGroup } from '../support/simulated-group.ts';
import { faultOf } from './faults.ts';
import type { History } from './history.ts';

/** Gets each line of the story, and the details between them. */
export type Print = (line: string) => void;

/** Each family adds its hosts and its model. */
export abstract class Scene<Played extends History = History, Host = never> {
  readonly history: Played;
  readonly group: SimulatedGroup;
  /** Options of every node. */
  readonly secret: { readonly secret?: Uint8Array };
  readonly runtime: VirtualRuntime;
  readonly network: SimulatedNetwork;
  /** `exact` counts the checks in which the model allowed only one outcome, and `prompt` those in which it demanded a notice. */
  readonly counts = { checks: 0, exact: 0, prompt: 0 };
  /** What has happened, for people. */
  readonly story: string[] = [];
  /** The line of the story with the first failure of each kind. A kind is one broken promise. */
  readonly failures = new Map<string, string>();
  readonly #changes = new Set<Promise<unknown>>();
  readonly #startedAt: number;
  readonly #print: Print | undefined;

  constructor(history: Played, print?: Print) {
    this.history = history;
    this.#print = print;
    const latencyMs = (random: () => number) => 2 + 6 * random();
    const { cut: _cut, pause: _pause, slow: _slow, hasSecret, ...ofNetwork } = history.conditions ?? {};
    this.secret = hasSecret ? { secret: new Uint8Array(32).fill(1) } : {};
    this.group = new SimulatedGroup(history.seed, this.secret, { latencyMs, ...ofNetwork });
    this.runtime = this.group.runtime;
    this.network = this.group.network;
    this.#startedAt = this.now;
  }

  get now(): number {
    return this.runtime.now();
  }

  get isTraced(): boolean {
    return this.#print !== undefined;
  }

  sleep(ms: number): Promise<void> {
    return this.runtime.sleep(ms);
  }

  cutOff(hosts: readonly string[], options?: CutOptions): Repair {
    return faultOf('cut', this.history.conditions?.cut)(this.group, hosts, options);
  }

  pause(host: string): Repair {
    return faultOf('pause', this.history.conditions?.pause)(this.group, host);
  }

  slowDown(host: string, roundTripMs: number): Repair {
    return faultOf('slow', this.history.conditions?.slow)(this.group, host, roundTripMs);
  }

  /** Lets a change of the group run beside the next steps. */
  during(change: () => Promise<unknown>): void {
    const running = this.guarded(change).finally(() => this.#changes.delete(running));
    this.#changes.add(running);
  }

  async endOfChanges(): Promise<void> {
    while (this.#changes.size > 0) await Promise.all(this.#changes);
  }

  /** Records a rejection as a failure. */
  guarded(run: () => Promise<unknown>, host?: Host): Promise<unknown> {
    return run().catch((error) => {
      if (error instanceof AssertionError) this.fail('assertion', host, error.message);
      else this.fail('exception', host, error.stack);
    });
  }

  count(isExact: boolean, isPrompt = false): void {
    this.counts.checks++;
    if (isExact) this.counts.exact++;
    if (isPrompt) this.counts.prompt++;
  }

  fail(kind: string, host: Host | undefined, text: string): void {
    if (this.failures.has(kind)) return this.trace(host, `wrong again, ${kind}: ${text}`);
    this.note(host, `WRONG, ${kind}: ${text}`);
    this.failures.set(kind, this.story.at(-1) as string);
  }

  note(host: Host | undefined, text: string): void {
    const line = this.#lineOf(host, text);
    this.story.push(line);
    this.#print?.(line);
  }

  /** Tells a detail, which is no part of the story. */
  trace(host: Host | undefined, text: string): void {
    this.#print?.(this.#lineOf(host, text).replace(/(?<=\d) /, '     | '));
  }

  /** A time as the story gives it. */
  secondsOf(at: number): string {
    return ((at - this.#startedAt) / 1_000).toFixed(3);
  }

  /** What the story calls a host. */
  protected abstract nameOf(host: Host): string;

  #lineOf(host: Host | undefined, text: string): string {
    return `${this.secondsOf(this.now).padStart(8)} ${host === undefined ? 'all' : this.nameOf(host)}: ${text}`;
  }
}
