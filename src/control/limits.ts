// The limits of the control plane. They are separate from src/base/limits.ts, so that nodes without a control plane do not load them.

/** Names that end in `Bytes` are sizes, all others are counts. */
export const controlLimits = /* @__PURE__ */ Object.freeze({
  /** Most keys in one commit. etcd's default limit is 128. */
  changeKeys: 100,
  /** Changes that a SQLite file keeps for readers that were away. After more changes, readers get all keys again. */
  changes: 10_000,
  /** Largest log entry. etcd's default limit for a request is 1.5 MiB. */
  entryBytes: 65_536,
  /** Largest entry of orders. Those of 10,000 members take about 80 KB. */
  ordersBytes: 262_144,
  /** The highest epoch. The numbers of rows must stay below 2^53. */
  epochs: 32_767,
  /** Log entries that compaction keeps for readers that were away, in addition to those of the current members. About 300 B each. */
  entries: 10_000,
  /** Most waiting appends. */
  appends: 1_024,
});
