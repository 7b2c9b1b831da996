// The processes of one history at the proved level.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { type Disgover, DisgoverError, Identity, idOf } from '../../../src/index.js';
import { type Choose, oneIn } from '../../support/choose.js';
import type { HostProcess } from '../../support/host-process.js';
import type { CutOptions, Repair } from '../../support/simulated-group.js';
import { hostAttested } from '../../support/unattested.js';
import { type Print, Scene } from '../scene.js';
import { withFloatingAddress } from './floating-address.js';
import type { ProvedHistory } from './history.js';
import { JOBS, Model } from './model.js';
import { noClaims, type Program, type ProgramOf } from './programs.js';
import { Reach } from './reach.js';

export const ADDRESSES = [...'abcdefghijklmnopqrstu'];
/** A client-only host has a stand-in for an address, which begins with this. */
export const CLIENT = 'client';
const DISTANT_MS = { least: 20, most: 150 };
/** The extremes that the promise allows. */
const CLOCK_RATES = [0.951, 1.049];

/** What a restart may keep. */
export interface Place {
  readonly address: string;
  /** Faults of the network hit machines. A machine is named after its address, unless that has moved to it. */
  readonly machine?: string;
  readonly key?: string;
}

/** Values that differ from the settings of the group. */
export interface Mistake {
  readonly quorum?: number;
  readonly maxLeaseMs?: number;
}

export interface Host extends Required<Place> {
  readonly name: string;
  readonly id: string;
  readonly process: HostProcess;
  readonly quorum: number;
  readonly maxLeaseMs: number;
  readonly leaseMs: number;
  readonly isClientOnly: boolean;
  /** The fault that has started the process also ends it, so no other fault may replace it. */
  readonly isDoomed: boolean;
  readonly startedAt: number;
  state: 'runs' | 'closes' | 'exited';
  /** The processes that were connected to it while it closed. */
  goodbyeHeardBy?: readonly Host[];
  /** Absent while the node starts. */
  started?: {
    readonly at: number;
    readonly node: Disgover;
    readonly program: Program;
    readonly jobs: readonly string[];
  };
}

export class ProvedScene extends Scene<ProvedHistory, Host> {
  readonly model: Model = new Model(this);
  readonly reach: Reach = new Reach(this);
  /** The `maxLeaseMs` at the beginning. */
  readonly leaseMs: number;
  /** The processes that have not exited. */
  hosts: readonly Host[] = [];
  /** What the next process starts with. */
  readonly settings: { quorum: number; maxLeaseMs: number; leasesMs: readonly number[] };
  /** The addresses at which a node listens when there is no fault. They are the seeds. */
  addresses: readonly string[];
  readonly #programOf: ProgramOf;
  readonly #machinesByAddress = new Map<string, string>();
  #started = 0;
  #newAddresses = 0;

  constructor(history: ProvedHistory, programOf: ProgramOf, print?: Print) {
    super(history, print);
    this.#programOf = programOf;
    this.addresses = ADDRESSES.slice(0, history.nodes);
    const { quorum = Math.floor(history.nodes / 2) + 1, leaseMs = 5_000 } = history;
    this.leaseMs = leaseMs;
    this.settings = { quorum, maxLeaseMs: leaseMs, leasesMs: [leaseMs, leaseMs, 0.6 * leaseMs] };
    const { least, most } = DISTANT_MS;
    if (history.isDistant) this.network.latencyMs = (random) => least + (most - least) * random();
  }

  get listeners(): Host[] {
    return this.hosts.filter(({ isClientOnly }) => !isClientOnly);
  }

  newAddress(prefix: string): string {
    return `${prefix}-${++this.#newAddresses}-`;
  }

  override cutOff(machines: readonly string[], options?: CutOptions): Repair {
    return this.reach.withCut(super.cutOff(machines, options), machines, options);
  }

  override pause(machine: string): Repair {
    const resume = super.pause(machine);
    // A stopped machine also cuts off a process that replaces the paused one.
    return this.history.conditions?.pause === 'stopped-machine'
      ? this.reach.withCut(resume, [machine])
      : resume;
  }

  override slowDown(machine: string, roundTripMs: number): Repair {
    return this.reach.withDelay(super.slowDown(machine, roundTripMs), machine, roundTripMs);
  }

  hasItsAddress({ address, machine }: Host): boolean {
    return this.#machinesByAddress.get(address) === machine;
  }

  /** Starts a process, without waiting for its node. Half of the processes keep the id of their predecessor. */
  start(
    { address, machine = address, key: formerKey }: Place,
    choose: Choose,
    { isDoomed = false, ...mistake }: Mistake & { readonly isDoomed?: boolean } = {},
  ): Host {
    const { group, history, settings } = this;
    const name = `${address}${this.#started++}`;
    const key = formerKey !== undefined && oneIn(choose, 2) ? formerKey : name;
    const secret = createHash('sha256').update(`${history.seed} ${key}`).digest();
    const isClientOnly = address.startsWith(CLIENT);
    // Signatures take much of the time of a history, so only the node that needs a key has one.
    const identity = isClientOnly ? new Identity(secret) : undefined;
    const id = identity?.id ?? idOf(`${history.seed} ${key}`);
    const [leaseMs, rate] = [choose(settings.leasesMs), choose(history.hasDrift ? CLOCK_RATES : [1])];
    const { quorum, maxLeaseMs } = { ...settings, ...mistake };
    group.clockRates.set(machine, rate);
    const process = group.processOf(machine);
    const host: Host = {
      address,
      machine,
      key,
      name,
      id,
      process,
      quorum,
      maxLeaseMs,
      leaseMs,
      isClientOnly,
      isDoomed,
      startedAt: this.now,
      state: 'runs',
    };
    this.hosts = [...this.hosts, host];
    this.#machinesByAddress.set(address, machine);
    this.note(
      host,
      `starts as ${key}: quorum ${quorum}, lease ${leaseMs} of ${maxLeaseMs}, clock rate ${rate}`,
    );
    const largestQuorum = Math.max(...this.listeners.map((one) => one.quorum), quorum);
    assert(this.listeners.length < 2 * largestQuorum, 'the history has more nodes than the promise allows');
    void this.guarded(() => this.#run(host, identity), host);
    return host;
  }

  kill(host: Host, options?: { readonly silent: boolean }): void {
    if (host.state === 'exited') return;
    if (host.state === 'runs') this.note(host, options?.silent ? 'vanishes' : 'is killed');
    host.state = 'exited';
    this.hosts = this.hosts.filter((other) => other !== host);
    this.group.kill(host.machine, options);
  }

  async close(host: Host): Promise<void> {
    this.note(host, 'closes');
    host.state = 'closes';
    const isConnected = (other: Host) => this.reach.areConnected(host, other);
    const connected = this.hosts.filter(isConnected);
    await host.started?.program.close();
    // Its last frames are still under way.
    await this.sleep(this.history.isDistant ? 2 * DISTANT_MS.most : 20);
    host.goodbyeHeardBy = connected.filter(isConnected);
    this.kill(host);
  }

  /** Waits like the program of the host: longer if that is paused, and for ever if it exits. */
  sleepAt({ process }: Host, ms: number): Promise<void> {
    return new Promise((resolve) => process.setTimer(ms, resolve));
  }

  /** Awaits a call that may reject during a fault. A `DisgoverError` is only traced, and any other error fails the history. */
  async mayFail(host: Host, call: Promise<unknown>): Promise<void> {
    await call.catch((error) => {
      if (error instanceof DisgoverError) this.trace(host, `a call fails: ${error.message}`);
      else this.fail('exception', host, error.stack);
    });
  }

  protected nameOf({ name }: Host): string {
    return name;
  }

  async #run(host: Host, identity: Identity | undefined): Promise<void> {
    const { address, machine, id, quorum, maxLeaseMs, isClientOnly } = host;
    const plain = this.group.transportOf(machine, { listen: !isClientOnly });
    const log = (_fields: object, message: string) => this.trace(host, `logs: ${message}`);
    const seeds = this.addresses.filter((other) => other !== address);
    const node = await this.group.start(machine, seeds, {
      ...(identity ? { identity } : { id }),
      transport: withFloatingAddress(hostAttested(plain), address, this.#machinesByAddress),
      replicas: this.history.replicas,
      quorum,
      maxLeaseMs,
      logger: { debug() {}, info() {}, warn: log, error: log },
    });
    const claims = isClientOnly || !this.history.onlyClientsClaim;
    const program = (claims ? this.#programOf : noClaims)(this, host, node);
    // Each listening host leaves one job to the others, so that some nodes know a name only as its holders.
    const jobs = JOBS.filter((_, i) => claims && i !== ADDRESSES.indexOf(address) % JOBS.length);
    host.started = { at: this.now, node, program, jobs };
    const standBy = async (job: string) => {
      while (host.state === 'runs') await program.standBy(job);
    };
    await Promise.all(jobs.map(standBy)).catch((error) => {
      // The holders refuse the claims of a node that they cannot dial, which ends even a claim that waits.
      const isRefused = error.code === 'ERR_DIAL_FAILED' && !this.hasItsAddress(host);
      if (host.state === 'runs' && !isRefused) throw error;
    });
  }
}
