// The limits of a cluster. They are not in src/base/limits.ts, so that other nodes do not load them.

export const clusterLimits = /* @__PURE__ */ Object.freeze({
  // Directory of a cluster
  /** A member adds no rows above `rows`. Concurrent adds can exceed that, so it accepts up to `rowsMost`. */
  rows: 100_000,
  rowsMost: 200_000,
  /** Ended rows are kept, so that a returning member needs only the changes. */
  endedRows: 100_000,
  endedMs: 24 * 3_600_000,
  /** Tombstones of agents' rows. The oldest is evicted first. */
  rowTombstones: 50_000,
  rowTombstoneMs: 30 * 24 * 3_600_000,
  /** Agents that are no longer members. Their rows are kept, so that a delete or a move still ends them. */
  retiredOrigins: 256,
  /** The longest time for which the rows of an agent that has left stay listed. */
  graceMs: 3_600_000,
  /** The text that explains a row's health status, in UTF-16 units: at most 240 B. */
  reasonLength: 80,
  /** Changes, and lists of one service, that are kept for slow readers. A slower one gets the whole list. */
  feedChanges: 10_000,
  serviceLists: 64,
  /** Ended services whose last change number is kept. */
  endedServices: 10_000,
  /** Contacts scanned for one page (30 ms). With a selective filter the page may be short. */
  contactsReadForPage: 10_000,

  // Members of a cluster
  /** Includes former members of the last day: 300 B each, plus their contacts. */
  members: 32_768,
  /** Membership updates in the gossip queue. */
  memberNews: 1_024,
  /** In one message: the member list's hashes for anti-entropy, and the members that confirm a suspicion. */
  memberGroups: 256,
  suspecting: 3,
  /** Clusters that a control plane names as its predecessors. Their ids must fit into a member's HELLO. */
  formerClusters: 8,
});
