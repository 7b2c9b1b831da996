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
  /**
   * A node that was cut off for this long republishes its registrations, because others have given up on it.
   */
  outageMs: 10_000,
  /**
   * How long we still treat a node as joining after we have sent it the replicas that it should hold. Other
   * nodes may still be sending theirs.
   */
  settlingMs: 10_000,
  /** The total time that `close` waits for unresponsive nodes. It is well within the default `timeoutMs`. */
  closeSilenceMs: 1_500,

  // Hosts
  /** How long a holder remembers that a host is unresponsive. Must not exceed a claim's wait for that host. */
  silentHostMs: limits.claimDeadMs,
  /**
   * How long a holder remembers that a host is unresponsive, when a find asks for a fresh result. Must not exceed
   * the shortest time that a claim can wait for a host (the minimum of its option `deadAfterMs`).
   */
  minSilentHostMs: 1_000,
  /** The grace period in which a restarted host can register its ids again. A claim's deadline allows for it. */
  restartGraceMs: 10_000,
  /**
   * How long a host and a holder keep trying to reach each other. They can stop then, because a node that was cut
   * off for longer notices that by itself, and republishes its registrations.
   */
  retryWindowMs: 180_000,
  /**
   * The pause before a host retries an announce that a holder missed. Several retries fit
   * into the 30 seconds by which a find may be out of date.
   */
  redeliveryMs: 5_000,

  /**
   * The interval between probes of an unresponsive host. It equals the shortest request timeout, so each probe
   * is still in flight when the next one starts.
   */
  probeMs: limits.requestFloorMs,
  /**
   * A holder votes for a claim by reserving the id. If the claimant is unresponsive for this long, another
   * claimant can get the reservation. So a claim cannot win with votes that took longer than this to collect.
   */
  reservedMs: 5_000,

  // Watches
  pollMs,
  /** A watcher loses its subscriptions after missing five polls. */
  watchLeaseMs: 5 * pollMs,
});
