// How the network of a history fails. All families of histories share this.

import { type DialFailure, SeededRandom } from '../../src/testing/index.js';

/** Options of `SimulatedNetwork`. A saved history without them has silent cuts, and closed ports that refuse. */
export interface Conditions {
  /** Never `refused`: behind a firewall that rejects, only the option `quorum` promises one owner. */
  readonly cuts: Exclude<DialFailure, 'refused'>;
  readonly closedPorts: DialFailure;
  readonly idleTimeoutMs?: number;
}

/** The round trips of a slow node: 0.25 to 5 s. */
export const slowRoundTripsMs = Array.from({ length: 20 }, (_, i) => 250 * (i + 1));

const unclear = ['silent', 'error', 'hang-up'] as const;

/** In half of the networks, an exited node looks like one that is cut off. A third drop idle links. */
export function conditionsOf(seed: number): Conditions {
  const random = new SeededRandom(seed + 0.25e9);
  const cuts = unclear[random.integer(unclear.length)] as Conditions['cuts'];
  const closedPorts = random.integer(2) === 0 ? 'refused' : cuts;
  return { cuts, closedPorts, ...(random.integer(3) === 0 && { idleTimeoutMs: 70_000 }) };
}

/** For the title of a history. */
export function traitsOf(conditions: Conditions | undefined): string[] {
  if (conditions === undefined) return [];
  const { cuts, closedPorts, idleTimeoutMs } = conditions;
  return [`cuts: ${cuts}`, `closed ports: ${closedPorts}`, ...(idleTimeoutMs ? ['NAT'] : [])];
}

/** The hosts that are slow at present, each with the time that it adds to a round trip. */
export class SlowHosts extends Map<string, number> {
  oneWayMs(from: string, to: string): number {
    return this.size === 0 ? 0 : Math.max(this.get(from) ?? 0, this.get(to) ?? 0) / 2;
  }
}
