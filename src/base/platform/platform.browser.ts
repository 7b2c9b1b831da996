// What a browser has in place of Node's own modules. The twin for Node is platform.ts, which describes each part.

export * from './crypto.browser.js';
export { mayHoldProxy } from './may-hold-proxy.browser.js';
export { sha256 } from './sha256.browser.js';
export { warn } from './warn.browser.js';

export const isPage = true;
