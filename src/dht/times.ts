// The times on which nodes rely in each other, and how they depend on one another. Times that only tune one
// algorithm stay in its file. `limits.ts` has the defaults of options.

import { limits } from '../base/limits.js';

/** A holder answers a watcher's poll after this time, and pings the hosts of watched ids as often. */
const pollMs = 3_000;

export const times = Object.freeze({
  // Nodes
  /**
   * How long a node counts as a holder or a voter after it has stopped answering. The smaller side of a partition
   * decides nothing for this long, and is then a group of its own.
   */
  silentNodeMs: 30_000,
  /** After an outage of this length, other nodes have given up on this one. It republishes all its contacts. */
  outageMs: 10_000,
  /** For this long after it has got its share, a joining node may still lack that of other nodes. */
  settlingMs: 10_000,
  /** All silent nodes together delay `close` by this much. It is well within the default `timeoutMs`. */
  closeSilenceMs: 1_500,

  // Hosts
  /** How long a holder remembers that a host is silent. No longer than a claim waits for that host. */
  silentHostMs: limits.claimDeadMs,
  /** How long it does so for a reader that wants the latest news. No longer than the least `deadAfterMs`. */
  silentHostLeastMs: 1_000,
  /** For this long, a new process may yet register its predecessor's ids. A claim's deadline allows for that. */
  startingMs: 10_000,
  /** How long a host and a holder try to reach each other. A node that is away for longer notices that itself. */
  awayMs: 180_000,
  /** The pause before a host repeats an announce that a holder has missed. Several fit into a copy's `maxAgeMs`. */
  redeliveryMs: 5_000,

  // Claims
  /** The pause between two probes of a silent host. One is always under way, since none fails sooner. */
  probeMs: limits.requestFloorMs,
  /** A claimant that is silent for this long loses its reservation. So a ballot that takes longer does not count. */
  reservedMs: 5_000,

  // Watches
  pollMs,
  /** A watcher that has missed five polls has gone. */
  watchLeaseMs: 5 * pollMs,
});
