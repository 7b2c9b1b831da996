import { isLoopback as isLoopbackHost } from '../base/address/host.js';

/** Whether the address is on this host only. */
export function isLoopback({ host = '' }: { readonly host?: string }): boolean {
  return isLoopbackHost(host);
}
