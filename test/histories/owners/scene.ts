// The state of one history while it runs: its processes and their network, the model, the story and the failures.

import { createHash } from 'node:crypto';
import { lastWriteWins } from '../../../arbiters/last-write-wins.js';
import { signed } from '../../../arbiters/signed.js';
import type { Timer } from '../../../src/base/contracts/runtime.js';
import { Disgover, type DisgoverOptions, Identity, idOf, type Runtime } from '../../../src/index.js';
import { SimulatedNetwork, type SimulatedProcess, VirtualRuntime } from '../../../src/testing/index.js';
import { memory } from '../../../transports/memory/index.js';
import { backlogged, hostAttested } from '../../support/unattested.js';
import type { Print } from '../agents/scene.js';
import { SlowHosts } from '../conditions.js';
import { type Absence, absencesOf, type Claim, type Host, isRunning, positionOf } from './facts.js';
import { type History, K, lateNames, names } from './history.js';
import { Model, REJOIN_MS } from './model.js';

const PORT = 7000;
const SEEDS = 3;
const SKEW_MS = 2_000;
/** A host calls for this long into a cut. Later calls could end after its side has become a group of its own. */
const CALLS_IN_CUT_MS = 8_000;
/** After a cut of up to this length, it calls again at once. */
const SHORT_CUT_MS = 15_000;

/** More addresses than a history uses. A cut also applies to the nodes that start during it. */
const addresses = Array.from({ length: 500 }, (_, i) => `127.1.${i >> 7}.${1 + (i & 127)}`);
const keyOfNames = new Identity(new Uint8Array(32).fill(7));

/** What a restart or a deploy may keep. */
export interface Place {
  readonly address: string;
  readonly key: number;
  readonly isClientOnly: boolean;
}

export interface Machine extends Host, Place {
  readonly process: SimulatedProcess;
  readonly seeds: readonly Machine[];
  /** The names for which a call runs. A process makes one call for a name at a time. */
  readonly calling: Set<string>;
  /** Set when the node has started. */
  node: Disgover;
  /** Whether a step is about to stop it, so that no other step does. */
  isLeaving: boolean;
  /** How long the machine has been suspended. Its monotonic clock lacks that time. */
  sleptMs: number;
}

/** A won claim, and what its owner can do with it. */
export interface Actor {
  readonly claim: Claim;
  readonly machine: Machine;
  readonly lost: AbortSignal;
  stillOwns(): boolean;
  update(): Promise<unknown>;
  release(): Promise<boolean>;
}

export class Scene {
  readonly history: History;
  readonly runtime: VirtualRuntime;
  readonly network: SimulatedNetwork;
  readonly model: Model;
  /** Every process that has ever begun to start. */
  readonly machines: Machine[] = [];
  /** The actors that run. */
  readonly actors = new Set<Actor>();
  /** The changes and the calls that have not ended. The call of a killed process never ends. */
  readonly changes = new Set<Promise<unknown>>();
  readonly calls = new Map<Promise<unknown>, Machine>();
  /** The addresses at which new connections hang. */
  readonly backlogged = new Set<string>();
  readonly slowHosts = new SlowHosts();
  /** The names whose owners the last change has hit. Rivals prefer them. */
  hotNames: readonly string[] = names;
  /** `exact` counts the checks in which a promise allowed only one outcome. */
  readonly counts = { checks: 0, exact: 0 };
  /** What has happened, for people. */
  readonly story: string[] = [];
  /** The line of the story with the first failure of each kind. A kind is one broken promise. */
  readonly failures = new Map<string, string>();
  readonly #startedAt: number;
  readonly #print: Print | undefined;
  #places = 0;
  #values = 0;

  constructor(history: History, print?: Print) {
    const { seed, replicas, hasSkew } = history;
    this.history = history;
    this.#print = print;
    this.runtime = new VirtualRuntime({ seed });
    this.network = new SimulatedNetwork(this.runtime, {
      latencyMs: (random, ...ends) => 2 + 6 * random() + this.slowHosts.oneWayMs(...ends),
      ...history.conditions,
    });
    this.model = new Model({ k: K, replicas, hasSkew }, [...names, ...lateNames], () => this.now);
    this.#startedAt = this.now;
  }

  get now(): number {
    return this.runtime.now();
  }

  get running(): Machine[] {
    return this.machines.filter(isRunning);
  }

  /** The processes that no change has hit at present. */
  get undisturbed(): Machine[] {
    return this.running.filter((one) => !one.isLeaving && absencesOf(one, this.now).length === 0);
  }

  /** The processes whose programs can make a call now. */
  get callers(): Machine[] {
    const isFarIntoCut = ({ type, from, to }: Absence) =>
      type === 'cut' && (to === Infinity ? this.now - from > CALLS_IN_CUT_MS : to - from > SHORT_CUT_MS);
    return this.running.filter(
      (one) => !one.process.isPaused && !absencesOf(one, this.now - REJOIN_MS).some(isFarIntoCut),
    );
  }

  actorsAt(machines: readonly Machine[]): Actor[] {
    return [...this.actors].filter(({ machine }) => machines.includes(machine));
  }

  newValue(): number {
    return ++this.#values;
  }

  /** An address and a key that no process has had. */
  newPlace(): Place {
    const key = this.#places++;
    return {
      address: addresses[key] as string,
      key,
      isClientOnly: this.history.hasDialOnly && key % 4 === 3,
    };
  }

  /** Signatures take much of the time of a history, so most nodes have only an id. */
  hasKey({ key, isClientOnly }: Place): boolean {
    return this.history.arbiter === 'signed' || isClientOnly || key % 8 === 1;
  }

  async start(place: Place, options?: Partial<DisgoverOptions>): Promise<Machine> {
    const { network, history } = this;
    const { address: host, key, isClientOnly } = place;
    const secret = createHash('sha256').update(`${history.seed} ${key}`).digest();
    const identity = this.hasKey(place) ? new Identity(secret) : undefined;
    const id = identity?.id ?? idOf(`node ${history.seed} ${key}`);
    network.restart(host);
    const machine = {
      slot: this.machines.length,
      address: host,
      key,
      isClientOnly,
      position: positionOf(Buffer.from(id, 'base64')),
      absences: [] as Absence[],
      beganAt: this.now,
      startedAt: Infinity,
      stoppedAt: Infinity,
      hasCrashed: false,
      isLeaving: false,
      sleptMs: 0,
      process: network.startProcess(host),
      seeds: this.#seedsFor(place) as readonly Machine[],
      calling: new Set(),
    } as Machine;
    this.machines.push(machine);
    this.model.hosts.push(machine);
    this.model.onChange();
    this.trace(machine, `starts at ${host} with the id ${id}${isClientOnly ? ', and only dials' : ''}`);
    machine.node = await Disgover.start({
      ...(identity ? { identity } : { id }),
      ...this.#optionsOf(machine),
      ...options,
    });
    machine.startedAt = this.now;
    this.trace(machine, `is ${machine.node.state}`);
    return machine;
  }

  /** Gives the nodes seeds that still run, as a name in DNS would. The last node keeps its old ones. */
  renewSeeds(): void {
    for (const machine of this.running) {
      // Nodes that start together were given each other as seeds.
      const hasLiveSeeds = !this.history.startsTogether && machine.seeds.every(isRunning);
      if (machine.process.isPaused || hasLiveSeeds) continue;
      const seeds = this.#seedsFor(machine);
      if (seeds.length > 0) machine.node.setSeeds(seeds.map(urlOf));
    }
  }

  /** Drops all frames between the group and the others. Returns the function that heals the cut. */
  cut(group: readonly Machine[]): () => void {
    const inside = group.map(({ address }) => address);
    const outside = addresses.filter((address) => !inside.includes(address));
    return this.network.partition(inside, outside);
  }

  /** Lets a change run beside the next steps. */
  during(change: () => Promise<unknown>): void {
    const running = this.#guarded(change).finally(() => this.changes.delete(running));
    this.changes.add(running);
  }

  /** Lets a call run beside the next steps. */
  call(machine: Machine, run: () => Promise<unknown>): void {
    const running = this.#guarded(run).finally(() => this.calls.delete(running));
    this.calls.set(running, machine);
  }

  count(isExact: boolean): void {
    this.counts.checks++;
    if (isExact) this.counts.exact++;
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

  describe({ name, value, host, wonAt, leaseMs, ttlMs }: Claim): string {
    const terms = `${leaseMs ? `, leaseMs ${leaseMs}` : ''}${ttlMs ? `, ttlMs ${ttlMs}` : ''}`;
    const holders = this.model.holdersOf(name).map(({ slot }) => slot);
    return `${name} ${value} (node ${host.slot}, since ${this.#secondsOf(wonAt)}${terms}, holders now ${holders})`;
  }

  #guarded(run: () => Promise<unknown>): Promise<unknown> {
    return run().catch((error) => this.fail('exception', undefined, error.stack));
  }

  #secondsOf(at: number): string {
    return ((at - this.#startedAt) / 1_000).toFixed(3);
  }

  #lineOf(host: Host | undefined, text: string): string {
    return `${this.#secondsOf(this.now).padStart(8)} ${host ? `node ${host.slot}` : 'all'}: ${text}`;
  }

  #seedsFor({ key }: Place): Machine[] {
    const present = this.running.filter(
      (one) => !one.isClientOnly && one.key !== key && absencesOf(one, this.now).length === 0,
    );
    const staying = present.filter(({ isLeaving }) => !isLeaving);
    return (staying.length > 0 ? staying : present).slice(0, SEEDS);
  }

  #optionsOf(machine: Machine): DisgoverOptions {
    const { arbiter, replicas, hasSkew, mayBeAlone } = this.history;
    const { address: host, isClientOnly, process, slot } = machine;
    const plain = memory({ network: this.network, host, port: PORT, listen: !isClientOnly });
    // As with TCP, a peer that accepts a link cannot tell whether its other end listens.
    const inner = backlogged(hostAttested(plain), () => this.backlogged.has(host));
    const aheadMs = hasSkew && slot % 4 === 1 ? SKEW_MS : 0;
    const runtime: Runtime = {
      now: () => process.now() - machine.sleptMs,
      wallClock: () => process.now() + aheadMs,
      setTimer: (ms, run) => timerOf(machine, ms, run),
      randomBytes: (count) => process.randomBytes(count),
    };
    const log = (_fields: object, message: string) => this.trace(machine, `logs: ${message}`);
    return {
      transport: {
        name: inner.name,
        listen: (onLink) => inner.listen(onLink),
        // A crashed process still reacts to its broken links, and must not dial when its host is back.
        dial: (...given) => (machine.hasCrashed ? new Promise(() => {}) : inner.dial(...given)),
        close: () => inner.close(),
      },
      seeds: machine.seeds.map(urlOf),
      k: K,
      replicas,
      runtime,
      logger: { debug() {}, info() {}, warn: log, error: log },
      ...(mayBeAlone && { expect: 1 }),
      ...(arbiter === 'signed' && signed({ identity: keyOfNames })),
      ...(arbiter === 'last-write-wins' && lastWriteWins()),
    };
  }
}

/** A timer that stands still while its machine sleeps. */
function timerOf(machine: Machine, ms: number, run: () => void): Timer {
  let { sleptMs } = machine;
  const onDue = () => {
    const leftMs = machine.sleptMs - sleptMs;
    sleptMs = machine.sleptMs;
    const earlyMs = dueAt + leftMs - machine.process.now();
    dueAt += leftMs;
    if (leftMs > 0 && earlyMs > 0) timer = machine.process.setTimer(earlyMs, onDue);
    else run();
  };
  let dueAt = machine.process.now() + ms;
  let timer = machine.process.setTimer(ms, onDue);
  return { cancel: () => timer.cancel() };
}

export const urlOf = ({ address }: Place) => `memory://${address}:${PORT}`;
