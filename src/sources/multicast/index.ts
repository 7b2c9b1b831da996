// Seeds that are heard on the local network, by UDP multicast or broadcast. Node only.

import { endpoint } from '../../base/address/host.js';
import type { BootstrapSource } from '../../base/contracts/bootstrap-source.js';
import { SeedNews } from '../seed-news.js';
import { Beacon } from './beacon.js';
import { type MulticastOptions, resolveTarget } from './options.js';

export type { MulticastOptions } from './options.js';

/** The time for first answers, before the source names an empty list. */
const FIRST_ANSWERS_MS = 300;
const NOBODY =
  'no other node is heard: check that all have the same address, port, group and secret, and that the network passes multicast';

/**
 * The nodes of the group that are heard. Each announces its address when it starts, when its addresses or interfaces change, and every `intervalMs`.
 * It answers questions, and says goodbye. Packets stay on the wire. In a group with a secret they are sealed with it, and expire. Without a secret
 * they are believed as far as seeds are: the node at the address has to prove its id.
 * @throws DisgoverError `ERR_BAD_SOURCE`, `ERR_BAD_MULTICAST_GROUP`. Its seeds: `ERR_MULTICAST_FAILED`.
 */
export function multicast(source: string | MulticastOptions): BootstrapSource {
  const target = resolveTarget(source);
  return {
    name: `multicast ${endpoint(target.address, target.port)}`,
    async *seeds(signal, node) {
      const beacon = new Beacon(target, node);
      const news = new SeedNews();
      try {
        await beacon.open();
        await beacon.news(signal, FIRST_ANSWERS_MS);
        while (!signal.aborted) {
          const update = news.of(beacon.seeds(), [], NOBODY);
          if (update !== undefined) yield update;
          await beacon.news(signal, target.intervalMs);
        }
      } finally {
        await beacon.close();
      }
    },
  };
}
