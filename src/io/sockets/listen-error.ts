// Explains why a server cannot listen at an address.

import { DisgoverError } from '../../base/errors.js';

const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program listens there, such as an agent: name a free port',
  EADDRNOTAVAIL: 'this host has no such address',
  EACCES: 'permission denied: ports below 1024 need root',
};

/** Returns `ERR_ADDRESS_IN_USE` or `ERR_ADDRESS_NOT_AVAILABLE`. `address` is for the message. */
export function listenError(cause: NodeJS.ErrnoException, address: string): DisgoverError {
  const { code = cause.message } = cause;
  const fault = code === 'EADDRINUSE' ? 'ADDRESS_IN_USE' : 'ADDRESS_NOT_AVAILABLE';
  return new DisgoverError(fault, `${address}: ${reasons[code] ?? code}`, { cause });
}
