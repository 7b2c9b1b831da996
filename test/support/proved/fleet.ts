// Five simulated nodes, and the ways in which a deploy replaces them.

import { Disgover, memory } from '../built/disgover.js';
import { ID_OF_KEY, SimulatedGroup, type StartOptions } from '../simulated-group.js';

export const LEASE_MS = 5_000;
export const NODES = 5;
export const PROVED = { build: { Disgover, memory }, maxLeaseMs: LEASE_MS };

/**
 * `restart` keeps the address, and `replace` takes a new one. `reboot` keeps the id too, and the machine is unreachable in
 * between. `surge` starts the new node before it closes the old one.
 */
export const STYLES = ['restart', 'reboot', 'replace', 'surge'] as const;
export type Style = (typeof STYLES)[number];

const ONE_WAY_MS = 5;
const MAX_DOWNTIME_MS = 3_000;
const PROBE_MS = 100;
const MAX_PROBES = 1_200;

export class Fleet {
  readonly group: SimulatedGroup;
  /** The hosts of the listening nodes. */
  readonly hosts: string[] = [];
  readonly #style: Style;
  #hostCount = 0;

  /** The default quorum allows a sixth node, and leaves no spare while one is down. */
  constructor(seed: number, style: Style, quorum = 4) {
    const logger = { debug() {}, info() {}, warn() {}, error() {} };
    const options = { ...(style !== 'reboot' && ID_OF_KEY), quorum, logger };
    this.group = new SimulatedGroup(seed, options, { latencyMs: ONE_WAY_MS });
    this.#style = style;
  }

  get nodes(): Disgover[] {
    return this.hosts.map((host) => this.group.get(host));
  }

  async start(options: StartOptions): Promise<void> {
    while (this.hosts.length < NODES) await this.#add(options);
    await this.group.runtime.sleep(30_000);
  }

  /** Resolves to the new node, once it is ready. */
  async replace(host: string, options: StartOptions): Promise<Disgover> {
    const { runtime } = this.group;
    const early = this.#style === 'surge' ? await this.#whenReady(await this.#add(options)) : undefined;
    this.hosts.splice(this.hosts.indexOf(host), 1);
    await this.group.take(host).close();
    if (early !== undefined) return early;
    // The goodbyes arrive before the machine goes down.
    await runtime.sleep(2 * ONE_WAY_MS);
    this.group.kill(host, { silent: this.#style === 'reboot' });
    await runtime.sleep(runtime.integer(MAX_DOWNTIME_MS));
    return this.#whenReady(await this.#add(options, this.#style === 'replace' ? undefined : host));
  }

  async #add(options: StartOptions, host = `node-${this.#hostCount++}`): Promise<Disgover> {
    const node = await this.group.start(host, this.hosts, options);
    this.hosts.push(host);
    return node;
  }

  async #whenReady(node: Disgover): Promise<Disgover> {
    for (let i = 0; i < MAX_PROBES; i++) {
      if (node.snapshot().warnings.every(({ condition }) => condition !== 'young')) return node;
      await this.group.runtime.sleep(PROBE_MS);
    }
    throw new Error('a new node has not become ready');
  }
}
