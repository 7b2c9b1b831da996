// The limits of the control plane. They are not in src/base/limits.ts, so that other nodes do not load them.

/** Names that end in `Bytes` are sizes, all others are counts. */
export const controlLimits = /* @__PURE__ */ Object.freeze({
  /** The limit on keys in one commit. etcd's default limit is 128. */
  changeKeys: 100,
  /** The changes that a SQLite file keeps. A reader that is further behind gets all keys again. */
  changes: 10_000,
  /** Largest log entry. etcd's default limit for a request is 1.5 MiB. */
  entryBytes: 65_536,
  /** Largest entry of orders. Those of 10,000 members take about 80 KB. */
  ordersBytes: 262_144,
  /** The highest epoch. The numbers of rows must stay below 2^53. */
  epochs: 32_767,
  /** The entries that compaction keeps for lagging readers, besides those still needed. About 300 B each. */
  entries: 10_000,
  /** The limit on waiting appends. */
  appends: 1_024,
});
