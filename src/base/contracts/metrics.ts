// Receives the node's counters and timings. A few lines adapt it to any metrics library.

export interface Metrics {
  /**
   * Adds one to the counter `name`. Labels have low cardinality (`code`, `kind`) and never hold ids. The counters of
   * actors also have a `scope`. It is separate, because some libraries reject a label that was not declared.
   */
  increment(
    name: string,
    labels?: Readonly<Record<string, string>>,
    scope?: { readonly prefix: string },
  ): void;
  /** Records a duration: of a `request` until the peer's answer, or of a `find` with any outcome. */
  timing?(name: 'request' | 'find', ms: number): void;
}
