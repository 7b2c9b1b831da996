// Everything that differs between Node and browsers. Browsers use platform.browser.ts.

export * from './crypto.js';
export { mayHoldProxy } from './may-hold-proxy.js';
export { sha256 } from './sha256.js';
export { warn } from './warn.js';

/** A page is short-lived and has few connections. By default it keeps no hints and does not fill buckets. */
export const isPage = false;
