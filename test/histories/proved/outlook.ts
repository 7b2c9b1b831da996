// What one process can count on: since when each node responds to it, and which quorum and age it must ask for.
// `model.ts` defines the terms.

import type { Host, ProvedScene } from './scene.js';

export class Outlook {
  readonly #scene: ProvedScene;
  readonly #host: Host;
  /** The nodes that may still be running, as far as the process can know. */
  readonly #known = new Set<Host>();
  /** Both are empty while the process is not healthy. */
  readonly #respondsSince = new Map<Host, number>();
  readonly #oldSince = new Map<Host, number>();
  #quorum: number;
  #quorumFellAt = 0;
  /** Since when the process has known that the group fits its own quorum. */
  #fitsSince: number;

  constructor(scene: ProvedScene, host: Host) {
    this.#scene = scene;
    this.#host = host;
    this.#quorum = host.quorum;
    this.#fitsSince = host.startedAt;
  }

  update(): void {
    const { reach, listeners, now } = this.#scene;
    this.#updateKnown(listeners);
    const known = [this.#host, ...this.#known];
    const maxLeaseMs = Math.max(...known.map((node) => node.maxLeaseMs));
    const mayHaveGrown = this.#known.size >= 2 * this.#host.quorum;
    const larger = known.map((node) => node.quorum).filter((one) => one > this.#host.quorum);
    if (mayHaveGrown || (this.#host.isClientOnly && larger.length === 0)) this.#fitsSince = now;
    const raisedBy = now - this.#fitsSince <= maxLeaseMs ? Math.ceil(larger.length / 2) : 0;
    const quorum = Math.min(this.#host.quorum + raisedBy, Math.max(this.#host.quorum, ...larger));
    if (quorum < this.#quorum) this.#quorumFellAt = now;
    this.#quorum = quorum;
    const responding = reach.isHealthy(this.#host)
      ? listeners.filter((node) => reach.isHealthy(node) && reach.areConnected(this.#host, node))
      : [];
    const old = responding.filter(({ startedAt }) => now - startedAt >= maxLeaseMs);
    keepOnly(this.#respondsSince, responding, now);
    keepOnly(this.#oldSince, old, now);
  }

  /** Since when one quorum of nodes of any age has responded. `Infinity` if none does. */
  get quorumSince(): number {
    return this.#sinceOfQuorum([...this.#respondsSince.values()]);
  }

  /** Since when one quorum of old nodes has responded, counting each node from `freeSince` at the earliest. */
  oldQuorumSince(freeSince: (node: Host) => number): number {
    return this.#sinceOfQuorum([...this.#oldSince].map(([node, since]) => Math.max(since, freeSince(node))));
  }

  #sinceOfQuorum(times: number[]): number {
    return Math.max(this.#quorumFellAt, times.sort((a, b) => a - b)[this.#quorum - 1] ?? Infinity);
  }

  #updateKnown(listeners: readonly Host[]): void {
    const hears = (node: Host) => this.#scene.reach.areConnected(this.#host, node);
    for (const node of listeners) this.#known.add(node);
    for (const node of this.#known) {
      if (node.state !== 'exited') continue;
      const isReplaced = listeners.some((other) => other.address === node.address && hears(other));
      if (isReplaced || node.goodbyeHeardBy?.includes(this.#host)) this.#known.delete(node);
    }
  }
}

function keepOnly(since: Map<Host, number>, nodes: readonly Host[], now: number): void {
  for (const node of since.keys()) if (!nodes.includes(node)) since.delete(node);
  for (const node of nodes) if (!since.has(node)) since.set(node, now);
}
