// All that Node and browsers do differently. The twin for browsers is platform.browser.ts.

export * from './crypto.js';
export { mayHoldProxy } from './may-hold-proxy.js';
export { sha256 } from './sha256.js';
export { warn } from './warn.js';

/** A page lives for minutes and can open few connections: by default it remembers no nodes beyond its table, and fills no buckets. */
export const isPage = false;
