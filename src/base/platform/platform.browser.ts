// The browser version of platform.ts.

export * from './crypto.browser.js';
export { mayHoldProxy } from './may-hold-proxy.browser.js';
export { sha256 } from './sha256.browser.js';
export { warn } from './warn.browser.js';

export const isPage = true;
