// The processes of `finds` and their faults. It tells which processes have reached each other.

import { setTimeout as sleep } from 'node:timers/promises';
import { Child } from '../../support/processes/child.js';
import { Firewall, type Side } from '../../support/processes/firewall.js';
import type { Calls, Start, Type } from './program.js';

/** The default of `maxAgeMs`. */
export const PROMISE_MS = 30_000;
const SEEDS = 2;
/** Longer than the longest pause and a call together. */
const CALL_MS = 120_000;

/** What a restart keeps. */
export interface Place extends Side {
  readonly slot: number;
  readonly types: readonly Type[];
}

export interface Process {
  readonly place: Place;
  readonly key: number;
  readonly child: Child;
  startedAt: number;
  killedAt: number;
  /** The end of the last pause; `Infinity` during one. */
  resumedAt: number;
}

type Common = Pick<Start, 'folder' | 'k'>;

export class Group {
  readonly places: readonly Place[];
  readonly firewall: Firewall;
  readonly story: string[] = [];
  readonly counts = { kills: 0, pauses: 0, partitions: 0 };
  readonly #common: Common;
  readonly #processes: Process[] = [];
  readonly #partitions: { readonly side: readonly Place[]; healedAt: number }[] = [];

  /** The seeds and every tenth node have both transports. */
  constructor(size: number, common: Common) {
    this.#common = common;
    this.places = Array.from({ length: size }, (_, slot) => ({
      slot,
      gid: 50_000 + slot,
      host: `127.0.1.${slot + 1}`,
      types: slot < SEEDS || slot % 10 === 0 ? ['tcp', 'ws'] : [slot % 2 === 0 ? 'tcp' : 'ws'],
    }));
    this.firewall = new Firewall(this.places);
  }

  get running(): Process[] {
    return this.#processes.filter(
      (one) => one.startedAt < Infinity && one.killedAt === Infinity && one.resumedAt < Infinity,
    );
  }

  /** How each process has ended that was not killed. */
  get crashes(): string[] {
    return this.#processes.flatMap(({ place, child, killedAt }) =>
      killedAt === Infinity && child.ending !== undefined ? `node ${place.slot} ${child.ending}` : [],
    );
  }

  note(text: string): void {
    this.story.push(`${(performance.now() / 1_000).toFixed(3)} ${text}`);
  }

  call<Name extends keyof Calls>({ child }: Process, call: Name, given: Parameters<Calls[Name]>[0]) {
    return child.ask<Awaited<ReturnType<Calls[Name]>>>({ call, given }, CALL_MS);
  }

  async start(place: Place, key = this.#processes.length): Promise<Process> {
    const { gid, host, types, slot } = place;
    const child = new Child(new URL('program.ts', import.meta.url), [], gid);
    const started = { place, key, child, startedAt: Infinity, killedAt: Infinity, resumedAt: -Infinity };
    this.#processes.push(started);
    const seedHosts = this.places.slice(0, SEEDS).flatMap((seed) => (seed === place ? [] : seed.host));
    await this.call(started, 'start', { ...this.#common, host, types, seedHosts, key });
    started.startedAt = performance.now();
    this.note(`node ${slot} (${types.join('+')}) has started with key ${key}`);
    return started;
  }

  kill(victim: Process): void {
    this.counts.kills++;
    this.note(`node ${victim.place.slot} is killed`);
    victim.child.end();
    victim.killedAt = performance.now();
  }

  async pause(victim: Process, ms: number): Promise<void> {
    this.counts.pauses++;
    this.note(`node ${victim.place.slot} is paused for ${ms} ms`);
    victim.resumedAt = Infinity;
    victim.child.signal('SIGSTOP');
    await sleep(ms);
    victim.child.signal('SIGCONT');
    victim.resumedAt = performance.now();
  }

  /** Does nothing during another partition. */
  async partition(side: readonly Place[], ms: number): Promise<void> {
    if (this.#partitions.at(-1)?.healedAt === Infinity) return;
    this.counts.partitions++;
    this.note(`nodes ${side.map(({ slot }) => slot)} are cut off for ${ms} ms`);
    const partition = { side, healedAt: Infinity };
    this.#partitions.push(partition);
    const others = this.places.filter((place) => !side.includes(place));
    this.firewall.cut(side, others);
    this.firewall.cut(others, side);
    await sleep(ms);
    this.firewall.heal();
    partition.healedAt = performance.now();
  }

  /** Whether both have run on one side from 30 s before `from` until now, with a bridge if they need one. */
  haveReached(a: Process, b: Process, from: number): boolean {
    const since = from - PROMISE_MS;
    const hasRun = (one: Process) =>
      Math.max(one.startedAt, one.resumedAt) <= since && one.killedAt === Infinity;
    const cuts = this.#partitions.filter(({ healedAt }) => healedAt > since);
    const isBeside = (one: Process) =>
      hasRun(one) && cuts.every(({ side }) => side.includes(one.place) === side.includes(a.place));
    if (!hasRun(a) || !isBeside(b)) return false;
    if (a.place.types.some((type) => b.place.types.includes(type))) return true;
    return this.#processes.some((one) => one.place.types.length > 1 && isBeside(one));
  }

  end(): void {
    for (const { child } of this.#processes) child.end();
  }
}
