// Five listening nodes, and client-only hosts of actors that come and go. It notes each actor that runs twice or is lost.

import { createHash } from 'node:crypto';
import type { Actors, actors } from '../../src/actors/index.js';
import type { Identity } from '../../src/base/identity/identity.js';
import { Kind } from '../../src/base/wire/layout.js';
import { ID_OF_KEY, SimulatedGroup, type StartOptions } from '../../test/support/simulated-group.js';

export const LEASE_MS = 5_000;
export const ONE_WAY_MS = 5;
const LISTENING = 5;
/** How long an actor takes to save its state. */
const SAVE_MS = 50;
const PROBE_MS = 100;
const MAX_PROBES = 1_200;
const MAX_DOWNTIME_MS = 3_000;
/** A load balancer still sends calls to a host for this long after its drain has begun. */
const BALANCER_LAG_MS = 2_000;

/** The exports of the built package, or of the sources. */
export type Package = NonNullable<StartOptions['build']> & {
  readonly actors: typeof actors;
  readonly Identity: typeof Identity;
};

export interface Host {
  readonly name: string;
  readonly rooms: Actors<Activation, { host: string }>;
  /** The calls that have entered the site at this host. */
  readonly calls: Set<Promise<unknown>>;
  hasVanished: boolean;
}

interface Activation {
  readonly signal: AbortSignal;
}

export class Site {
  readonly group: SimulatedGroup;
  /** The hosts whose servers are open, by name. */
  readonly hosts = new Map<string, Host>();
  /** The hosts to which the load balancer sends calls. */
  readonly balanced = new Set<Host>();
  readonly counts = { activated: 0, twice: 0, lost: 0 };
  readonly #package: Package;
  /** The current machine of each listening node. */
  readonly #listening: string[] = [];
  /** The last activation of each name, until its `deactivate` has returned. */
  readonly #running = new Map<string, Activation>();
  #machines = 0;

  constructor(build: Package, seed: number) {
    const logger = { debug() {}, info() {}, warn() {}, error() {} };
    const options = { build, quorum: 3, maxLeaseMs: LEASE_MS, logger };
    this.group = new SimulatedGroup(seed, options, { latencyMs: ONE_WAY_MS });
    this.#package = build;
  }

  async start(): Promise<void> {
    for (let i = 0; i < LISTENING; i++) await this.#startListening(i);
    await this.group.runtime.sleep(30_000);
  }

  /** One at a time. Each keeps its key, and gets a new address. */
  async restartListening(): Promise<void> {
    const { runtime } = this.group;
    for (const [i, machine] of [...this.#listening].entries()) {
      await this.group.take(machine).close();
      // The goodbyes arrive before the machine goes down.
      await runtime.sleep(2 * ONE_WAY_MS);
      this.group.kill(machine, { silent: true });
      await runtime.sleep(runtime.integer(MAX_DOWNTIME_MS));
      await this.#whenReady(await this.#startListening(i));
    }
  }

  /** The host starts one actor for itself, so that it has a lease to renew. */
  async addHost(): Promise<void> {
    const name = `host-${this.#machines++}`;
    const node = await this.group.start(name, this.#listening, { ...ID_OF_KEY, listen: false });
    const rooms = this.#package.actors<Activation, { host: string }>(node, {
      prefix: 'room/',
      data: { host: name },
      idleMs: Infinity,
      activate: (room, { signal }) => this.#activate(room, { signal }),
      deactivate: async (activation, { name: room, reason }) => {
        if (reason !== 'lost') await this.group.runtime.sleep(SAVE_MS);
        if (reason === 'lost' && !host.hasVanished) this.counts.lost++;
        if (this.#running.get(room) === activation) this.#running.delete(room);
      },
    });
    const host: Host = { name, rooms, calls: new Set(), hasVanished: false };
    this.hosts.set(name, host);
    await this.#whenReady(rooms);
    await rooms.locate(name);
    this.balanced.add(host);
  }

  async removeHost(host: Host): Promise<void> {
    await Promise.all([host.rooms.drain(), this.group.runtime.sleep(BALANCER_LAG_MS)]);
    this.balanced.delete(host);
    await Promise.all(host.calls);
    this.hosts.delete(host.name);
    await this.group.take(host.name).close();
  }

  /** The process keeps running, so that it could still be an owner. */
  vanish(host: Host): void {
    host.hasVanished = true;
    this.balanced.delete(host);
    this.hosts.delete(host.name);
    this.group.cutOff(host.name);
  }

  /** All requests that the running nodes have sent so far. */
  get requests(): number {
    const sent = [...this.group.byName.keys()].map((name) => this.group.network.trafficOf(name).byKind);
    return sent.reduce((sum, byKind) => sum + (byKind[Kind.ping] ?? 0) + (byKind[Kind.findNode] ?? 0), 0);
  }

  #activate(room: string, activation: Activation): Activation {
    if (this.#running.get(room)?.signal.aborted === false) this.counts.twice++;
    this.#running.set(room, activation);
    this.counts.activated++;
    return activation;
  }

  async #startListening(i: number) {
    const machine = `node-${this.#machines++}`;
    const key = createHash('sha256').update(`${this.group.runtime.seed} ${i}`).digest();
    const seeds = this.#listening.filter((_, other) => other !== i);
    const node = await this.group.start(machine, seeds, { identity: new this.#package.Identity(key) });
    this.#listening[i] = machine;
    return node;
  }

  async #whenReady(probed: { readiness(): { readonly isReady: boolean } }): Promise<void> {
    for (let i = 0; !probed.readiness().isReady; i++) {
      if (i === MAX_PROBES) throw new Error('a new process has not become ready');
      await this.group.runtime.sleep(PROBE_MS);
    }
  }
}
