// A settled group with three replicas, whose processes can be paused, and the calls of their programs.

import { closestOf } from '../../src/base/id/closest-list.js';
import { keyOfId } from '../../src/base/id/key.js';
import {
  type ClaimOptions,
  type ClaimResult,
  type Disgover,
  Identity,
  idOf,
  type Transport,
} from '../../src/index.js';
import { memory } from '../../transports/memory/index.js';
import { type NodeOptions, SimulatedNodes, type StartOptions } from './simulated-nodes.js';
import { unattested } from './unattested.js';

export const namesOf = (count: number) => Array.from({ length: count }, (_, i) => `cart-${i}`);

/** The options of a node that has the key with this number. */
export const withKey = (key: number): StartOptions =>
  ({ id: undefined, identity: new Identity(new Uint8Array(32).fill(key)) }) as never;

export class OwnerNodes extends SimulatedNodes {
  hasNat = false;

  override start(name: string, seeds: readonly string[] = ['node-0'], options?: StartOptions) {
    const transport = this.hasNat ? { transport: this.behindNat(name) } : {};
    const all = { runtime: this.network.startProcess(name), ...transport, ...options };
    return super.start(name, seeds, all as StartOptions);
  }

  /** A transport whose links do not show where their other ends listen, so that holders must dial back. */
  behindNat(host: string): Transport {
    return unattested(memory({ network: this.network, host, port: 1 }));
  }

  /** Each claim has the name of its host as data. */
  claimAll(host: string, names: readonly string[], options?: ClaimOptions): Promise<ClaimResult[]> {
    return Promise.all(names.map((name) => this.get(host).claim({ name, data: host }, options)));
  }

  async claim(host: string, options?: ClaimOptions): Promise<ClaimResult> {
    return (await this.claimAll(host, namesOf(1), options))[0] as ClaimResult;
  }

  /** The distinct results of fresh finds: the owner's name, `undefined`, or the code of an error. */
  async ownersSeenBy(host: string, names: readonly string[] = namesOf(1)): Promise<unknown[]> {
    const find = (name: string) =>
      this.get(host)
        .find({ name }, { fresh: true })
        .then(
          (contact) => contact?.data,
          ({ code }) => code,
        );
    return [...new Set(await Promise.all(names.map(find)))];
  }

  /** The names of the nodes `from` up to below `to`. */
  range(from: number, to: number): string[] {
    return Array.from({ length: to - from }, (_, i) => `node-${from + i}`);
  }

  /** The hosts, the closest to the name of `claim` first. */
  byDistance(): string[] {
    const hosts = [...this.byName].map(([host, { id }]) => ({ host, key: keyOfId(id) }));
    return closestOf(keyOfId(idOf('cart-0')), hosts, hosts.length).map(({ host }) => host);
  }

  /** Returns the function that ends the cut. */
  cutOff(...hosts: string[]): () => void {
    const others = [...this.byName.keys()].filter((name) => !hosts.includes(name));
    return this.network.partition(hosts, others);
  }

  kill(host: string): void {
    this.network.crash(host);
    void this.take(host).close({ timeoutMs: 0 });
  }

  /** Removes a node from those that the end of the scenario closes. */
  take(host: string): Disgover {
    const node = this.get(host);
    this.byName.delete(host);
    return node;
  }

  /** The virtual time that the call takes. */
  async msOf(call: Promise<unknown>): Promise<number> {
    const from = this.runtime.now();
    await call;
    return this.runtime.now() - from;
  }
}

export function amongOwners(
  scenario: (nodes: OwnerNodes) => Promise<void>,
  {
    count = 24,
    hasNat = false,
    maxMs = 3_600_000,
    ...options
  }: NodeOptions & { count?: number; hasNat?: boolean; maxMs?: number } = {},
): Promise<void> {
  const nodes = new OwnerNodes(1, { replicas: 3, ...options }, { latencyMs: { min: 2, max: 8 } });
  nodes.hasNat = hasNat;
  return nodes.run(
    async () => {
      await nodes.startMany(count);
      await nodes.runtime.sleep(40_000);
      await scenario(nodes);
    },
    { maxMs },
  );
}

export const areMine = (claims: readonly ClaimResult[]) => [...new Set(claims.map(({ isMine }) => isMine))];
export const areLost = (claims: readonly ClaimResult[]) => [
  ...new Set(claims.map(({ lost }) => lost.aborted)),
];
