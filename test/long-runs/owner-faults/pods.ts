// Does what Kubernetes does with the manifests of a group that scales: three agents listen, and four hosts are client-only.
//
// A new pod gets a new address, and that of a deleted pod is unresponsive. A process gets the seeds of the moment of its
// start, and never learns new ones, which is harder than with names in DNS.

import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentProcess } from '../../support/processes/agent-process.js';
import { CROWDED } from '../../support/processes/child.js';
import { machineTime } from '../../support/processes/machine-time.js';
import { loopbackHosts } from '../../support/processes/process-group.js';
import type { Repair } from '../../support/simulated-group.js';
import { eventually, GROUP, type Hosts, request, seedOf } from './hosts.js';

export const POD_ADDRESSES = loopbackHosts(60);
export const NODES = [0, 1, 2];
const HOSTS = 4;
const PROBE_MS = 500;

/** `restart`: the container starts again in its pod. `move`: the machine has vanished, and a new pod starts elsewhere. */
export type Return = 'restart' | 'move';

export class Pods {
  /** The hosts that the load balancer sends requests to. */
  ready: readonly string[] = [];
  /** Of a listening node, from SIGTERM to its exit. */
  longestStopMs = 0;
  readonly #hosts: Hosts;
  readonly #folder: string;
  /** The oldest is used first. */
  readonly #free: { readonly address: string; readonly repair?: Repair }[] = POD_ADDRESSES.map((address) => ({
    address,
  }));
  readonly #nodeAddresses = NODES.map(() => this.#newAddress());
  readonly #agents: AgentProcess[] = [];
  readonly #hostAddresses = new Set<string>();

  constructor(hosts: Hosts, folder: string) {
    this.#hosts = hosts;
    this.#folder = folder;
    hosts.seeds = this.#nodeAddresses;
  }

  get hostAddresses(): string[] {
    return [...this.#hostAddresses];
  }

  /** Starts all pods at once, and probes the hosts until the story ends. */
  async run<Result>(story: () => Promise<Result>): Promise<Result> {
    const probes = setInterval(async () => {
      const all = this.hostAddresses;
      const isReady = await Promise.all(all.map((host) => this.#hosts.isReady(host)));
      this.ready = all.filter((host, i) => isReady[i] && this.#hostAddresses.has(host));
    }, PROBE_MS);
    try {
      const hosts = Array.from({ length: HOSTS }, () => this.#startHost());
      await Promise.all([...hosts, ...NODES.map((node) => this.#startNode(node))]);
      return await story();
    } finally {
      clearInterval(probes);
    }
  }

  /** Does without `minReadySeconds`. */
  async deployNodes(): Promise<void> {
    for (const node of NODES) {
      const agent = this.#agents[node] as AgentProcess;
      const from = machineTime();
      await this.#hosts.group.shutDown(agent);
      this.longestStopMs = Math.max(this.longestStopMs, machineTime() - from);
      if (agent.process.exitCode !== 0)
        throw new Error(`a listening node has ended with ${agent.process.exitCode}`);
      await this.#bringBack(node, 'move');
    }
  }

  /** An old host stops once a new one is ready, and the next new one starts meanwhile. */
  async deployHosts(): Promise<void> {
    let stopped: Promise<void> | undefined;
    for (const old of this.hostAddresses) {
      await Promise.all([this.#startHost(), stopped]);
      // The load balancer learns of it from its next probe.
      stopped = this.#hosts.stop(old, 'shutDown').then(() => this.#deleteHost(old));
    }
    await stopped;
  }

  async killNode(node: number, how: Return): Promise<void> {
    await this.#hosts.group.kill(this.#agents[node] as AgentProcess);
    await this.#bringBack(node, how);
  }

  async killHost(host: string, how: Return): Promise<void> {
    await this.#hosts.stop(host, 'kill');
    if (how === 'move') this.#deleteHost(host);
    await this.#startHost(how === 'move' ? undefined : host);
  }

  async #bringBack(node: number, how: Return): Promise<void> {
    if (how === 'move') {
      this.#release(this.#nodeAddresses[node] as string);
      this.#nodeAddresses[node] = this.#newAddress();
    }
    await this.#startNode(node);
  }

  async #startNode(node: number): Promise<void> {
    const host = this.#nodeAddresses[node] as string;
    const flags = [
      ...this.#nodeAddresses.map((address) => `--seed=${seedOf(address)}`),
      ...[`--group=${GROUP}`, `--secret-file=${this.#hosts.secretFile}`, '--require-identity'],
      ...[
        '--quorum=2',
        '--max-lease=10s',
        `--data=${join(this.#folder, `node-${node}`)}`,
        `--name=node-${node}`,
        '--log-level=info',
      ],
    ];
    const stderr = openSync(join(this.#folder, `node-${node}.log`), 'a');
    const agent = await this.#hosts.group.startAgent(flags, {
      host,
      listen: seedOf(host),
      stderr,
      execArgv: CROWDED,
    });
    closeSync(stderr);
    this.#agents[node] = agent;
    await eventually(`node ${node} to be ready`, async () => (await request(`${agent.http}/v1/health`)).ok);
  }

  async #startHost(host = this.#newAddress()): Promise<void> {
    this.#hostAddresses.add(host);
    await this.#hosts.replace([host]);
    await this.#hosts.untilReady([host]);
    await sleep(PROBE_MS);
  }

  #deleteHost(host: string): void {
    this.#hostAddresses.delete(host);
    this.#release(host);
  }

  #release(address: string): void {
    this.#free.push({ address, repair: this.#hosts.group.cutOff(address) });
  }

  #newAddress(): string {
    const [next] = this.#free.splice(0, 1);
    if (next === undefined) throw new Error('no address is free');
    next.repair?.();
    return next.address;
  }
}
