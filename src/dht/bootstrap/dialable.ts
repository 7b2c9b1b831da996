// Whether what the application names can be dialled at all: told at once, and not by a dial that fails for ever.

import { checkHost, checkPort } from '../../base/address/host.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { DialTarget } from '../../net/session/dial-policy.js';

/** Transports whose hosts are IP addresses and names. Other transports read their own hosts. */
export const overSockets: ReadonlySet<string> = new Set(['tcp', 'ws']);

/**
 * Returns the target. One good address is enough, since other nodes may have named the others.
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
