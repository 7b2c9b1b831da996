// Where counters and timings go: a few lines adapt any metrics library.

export interface Metrics {
  /** Adds one to the counter `name`; labels are few and of small range (`code`, `kind`), never ids. */
  increment(name: string, labels?: Readonly<Record<string, string>>): void;
  /** Milliseconds that something took: `request`, from the question to the peer's answer; `find`, however it ended. */
  timing?(name: 'request' | 'find', ms: number): void;
}
