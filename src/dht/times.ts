// The durations that all nodes must agree on, and how they depend on each other. A duration that only tunes
// one algorithm stays in that algorithm's file. `limits.ts` has the defaults of options.

import { limits } from '../base/limits.js';

/** The longest time that a holder keeps a watcher's poll open, and how often it pings the hosts of watched ids. */
const pollMs = 3_000;

export const times = Object.freeze({
  // Nodes
  /**
   * How long a node counts as a holder or a voter after it has stopped answering. The smaller side of a partition
   * decides nothing for this long, and then continues as a separate group.
   */
  silentNodeMs: 30_000,
  /** After an outage of this length, other nodes have given up on this one. It republishes all its contacts. */
  outageMs: 10_000,
  /** How long a node still counts as joining after we send it its share, since other nodes may still be sending. */
  settlingMs: 10_000,
  /** The total time that `close` waits for unresponsive nodes. It is well within the default `timeoutMs`. */
  closeSilenceMs: 1_500,

  // Hosts
  /** How long a holder remembers that a host is unresponsive. Must not exceed a claim's wait for that host. */
  silentHostMs: limits.claimDeadMs,
  /** Replaces `silentHostMs` for fresh reads. Must not exceed the minimum `deadAfterMs`. */
  silentHostLeastMs: 1_000,
  /** The grace period in which a restarted host can register its ids again. A claim's deadline allows for it. */
  startingMs: 10_000,
  /** How long a host and a holder try to reach each other. A node that is away for longer notices that itself. */
  awayMs: 180_000,
  /** The pause before a host retries an announce that a holder missed. Several retries fit into `maxAgeMs`. */
  redeliveryMs: 5_000,

  // Claims
  /** The pause between probes of an unresponsive host. No probe times out sooner, so one is always in flight. */
  probeMs: limits.requestFloorMs,
  /**
   * A claimant that is unresponsive for this long loses its reservation. So a ballot that takes longer does
   * not count.
   */
  reservedMs: 5_000,

  // Watches
  pollMs,
  /** A watcher loses its subscriptions after missing five polls. */
  watchLeaseMs: 5 * pollMs,
});
