// The state of one history while it runs: its processes, their actors and the model.

import { createHash } from 'node:crypto';
import { lastWriteWins } from '../../../arbiters/last-write-wins.js';
import { signed } from '../../../arbiters/signed.js';
import { type Disgover, type DisgoverOptions, Identity, idOf } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import type { HostProcess } from '../../support/host-process.js';
import { backlogged, hostAttested } from '../../support/unattested.js';
import { watchPeerRecords } from '../peer-records.js';
import { type Print, Scene } from '../scene.js';
import { type Absence, absencesOf, type Claim, type Host, isRunning, positionOf } from './facts.js';
import { K, lateNames, names, type OwnerHistory } from './history.js';
import { Model, REJOIN_MS } from './model.js';

const PORT = 7000;
const SEEDS = 3;
const SKEW_MS = 2_000;
/** A host calls for this long into a cut. Later calls could end after its side has become a group of its own. */
const CALLS_IN_CUT_MS = 8_000;
/** After a cut of up to this length, it calls again at once. */
const SHORT_CUT_MS = 15_000;

/** More addresses than a history uses. */
const addresses = Array.from({ length: 500 }, (_, i) => `127.1.${i >> 7}.${1 + (i & 127)}`);
const keyOfNames = new Identity(new Uint8Array(32).fill(7));

/** What a restart or a deploy may keep. */
export interface Place {
  readonly address: string;
  readonly key: number;
  readonly isClientOnly: boolean;
}

export interface Machine extends Host, Place {
  readonly process: HostProcess;
  readonly seeds: readonly Machine[];
  /** The names for which a call runs. A process makes one call for a name at a time. */
  readonly calling: Set<string>;
  /** Set when the node has started. */
  node: Disgover;
  /** Whether a step is about to stop it, so that no other step does. */
  isLeaving: boolean;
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

export class OwnerScene extends Scene<OwnerHistory, Host> {
  readonly model: Model;
  /** Every process that has ever begun to start. */
  readonly machines: Machine[] = [];
  /** The actors that run. */
  readonly actors = new Set<Actor>();
  /** The calls that have not ended. */
  readonly calls = new Map<Promise<unknown>, Machine>();
  /** The addresses at which new connections hang. */
  readonly backlogged = new Set<string>();
  /** The names whose owners the last change has hit. Rivals prefer them. */
  hotNames: readonly string[] = names;
  #places = 0;
  #values = 0;

  constructor(history: OwnerHistory, print?: Print) {
    super(history, print);
    const { replicas, hasSkew, conditions } = history;
    const hidesExits = (conditions?.closedPorts ?? 'refused') !== 'refused';
    this.model = new Model({ k: K, replicas, hasSkew, hidesExits }, [...names, ...lateNames], () => this.now);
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
    const { group, history } = this;
    const { address: host, key, isClientOnly } = place;
    const secret = createHash('sha256').update(`${history.seed} ${key}`).digest();
    const identity = this.hasKey(place) ? new Identity(secret) : undefined;
    const id = identity?.id ?? idOf(`node ${history.seed} ${key}`);
    group.clockOffsets.set(host, history.hasSkew && this.machines.length % 4 === 1 ? SKEW_MS : 0);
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
      process: group.processOf(host),
      seeds: this.#seedsFor(place) as readonly Machine[],
      calling: new Set(),
    } as Machine;
    this.machines.push(machine);
    this.model.hosts.push(machine);
    this.model.onChange();
    this.trace(machine, `starts at ${host} with the id ${id}${isClientOnly ? ', and only dials' : ''}`);
    machine.node = await group.start(host, [], {
      ...(identity ? { identity } : { id }),
      ...this.#optionsOf(machine),
      ...options,
    });
    machine.startedAt = this.now;
    watchPeerRecords<Machine>(this, machine, this.machines);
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

  /** Lets a call run beside the next steps. */
  call(machine: Machine, run: () => Promise<unknown>): void {
    const running = this.guarded(run).finally(() => this.calls.delete(running));
    this.calls.set(running, machine);
  }

  describe({ name, value, host, wonAt, leaseMs, ttlMs }: Claim): string {
    const terms = `${leaseMs ? `, leaseMs ${leaseMs}` : ''}${ttlMs ? `, ttlMs ${ttlMs}` : ''}`;
    const holders = this.model.holdersOf(name).map(({ slot }) => slot);
    return `${name} ${value} (node ${host.slot}, since ${this.secondsOf(wonAt)}${terms}, holders now ${holders})`;
  }

  protected nameOf({ slot }: Host): string {
    return `node ${slot}`;
  }

  #seedsFor({ key }: Place): Machine[] {
    const present = this.running.filter(
      (one) => !one.isClientOnly && one.key !== key && absencesOf(one, this.now).length === 0,
    );
    const staying = present.filter(({ isLeaving }) => !isLeaving);
    return (staying.length > 0 ? staying : present).slice(0, SEEDS);
  }

  #optionsOf(machine: Machine): DisgoverOptions {
    const { arbiter, replicas, mayBeAlone } = this.history;
    const { address: host, isClientOnly } = machine;
    const plain = memory({ network: this.network, host, port: PORT, listen: !isClientOnly });
    const log = (_fields: object, message: string) => this.trace(machine, `logs: ${message}`);
    return {
      // As with TCP, a peer that accepts a link cannot tell whether its other end listens.
      transport: backlogged(hostAttested(plain), () => this.backlogged.has(host)),
      seeds: machine.seeds.map(urlOf),
      k: K,
      replicas,
      logger: { debug() {}, info() {}, warn: log, error: log },
      ...(mayBeAlone && { expect: 1 }),
      ...(arbiter === 'signed' && signed({ identity: keyOfNames })),
      ...(arbiter === 'last-write-wins' && lastWriteWins()),
    };
  }
}

export const addressesOf = (places: readonly Place[]) => places.map(({ address }) => address);
export const urlOf = ({ address }: Place) => `memory://${address}:${PORT}`;
