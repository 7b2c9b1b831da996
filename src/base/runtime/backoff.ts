// Exponential backoff. Callers count their failures, and add jitter if they need it.

/** `firstMs`, doubled `doublings` times, but at most `maxMs`. */
export function backoffMs(firstMs: number, doublings: number, maxMs: number): number {
  return Math.min(firstMs * 2 ** doublings, maxMs);
}
