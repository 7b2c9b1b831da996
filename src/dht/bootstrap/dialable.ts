// Validates an address from the application, so that a typo throws at once and is not retried forever.

import { checkHost, checkPort } from '../../base/address/host.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { DialTarget } from '../../net/session/dial-policy.js';

/** Transports whose hosts are IP addresses or DNS names. Other transports have their own host syntax. */
export const overSockets: ReadonlySet<string> = new Set(['tcp', 'ws']);

/**
 * Returns the target if at least one address is valid. Invalid ones may come from a remote node's contact.
 * @throws DisgoverError `ERR_BAD_HOST`, `ERR_BAD_PORT`.
 */
export function checkDialable<Target extends DialTarget>(target: Target): Target {
  let fault: unknown;
  for (const { type, host, port } of addressesOf(target)) {
    if (!overSockets.has(type)) return target;
    try {
      checkHost(host);
      checkPort(port);
      return target;
    } catch (thrown) {
      fault ??= thrown;
    }
  }
  if (fault === undefined) return target;
  throw fault;
}
