// Opens connections to the HTTP servers of other hosts, only at addresses that the node may dial.

import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { DialGuard } from '../../base/contracts/transport.js';
import { DisgoverError, shown } from '../../base/errors.js';
import { guardedLookup } from '../../io/sockets/guarded-lookup.js';

export interface Origin {
  readonly url: string;
  readonly host: string;
  readonly port: number;
  readonly isSecure: boolean;
}

const CONNECT_MS = 2_000;

/** `whose` names the URL in the message. @throws DisgoverError `ERR_BAD_URL`. */
export function originOf(url: unknown, whose: string): Origin {
  const parsed = typeof url === 'string' && URL.canParse(url) ? new URL(url) : undefined;
  if (parsed === undefined || !/^https?:$/.test(parsed.protocol) || parsed.href !== `${parsed.origin}/`)
    throw new DisgoverError('BAD_URL', `${whose} must be like "http://10.0.0.7:8080", got ${shown(url)}`);
  const isSecure = parsed.protocol === 'https:';
  const port = Number(parsed.port || (isSecure ? 443 : 80));
  return { url: parsed.origin, host: parsed.hostname.replace(/^\[|\]$/g, ''), port, isSecure };
}

/** The addresses of a host name are checked when it is resolved. @throws the guard's error. */
export function checkOrigin({ host, port }: Origin, guard: DialGuard): void {
  if (isIP(host) === 0) guard.checkName(host);
  else guard.checkAddress(host, port);
}

/** @throws DisgoverError `ERR_DIAL_FAILED`, `ERR_TLS_FAILED`; the guard's error. */
export function connect(origin: Origin, guard: DialGuard, tls: object): Promise<Socket> {
  return new Promise((resolve, reject) => {
    checkOrigin(origin, guard);
    const { url, host, port, isSecure } = origin;
    const options = { host, port, lookup: guardedLookup(guard, port), timeout: CONNECT_MS };
    const socket = isSecure
      ? connectTls({ ...(isIP(host) === 0 && { servername: host }), ...tls, ...options })
      : connectTcp(options);
    const onTimeout = () =>
      socket.destroy(new DisgoverError('DIAL_FAILED', `${url}: no connection in ${CONNECT_MS} ms`));
    const onError = (cause: NodeJS.ErrnoException) => {
      // The codes of the system have the form ECONNRESET, and those of OpenSSL have underscores.
      const code = isSecure && !/^E[A-Z]+$/.test(cause.code ?? '') ? 'TLS_FAILED' : 'DIAL_FAILED';
      reject(
        cause instanceof DisgoverError ? cause : new DisgoverError(code, `${url}: ${cause.code}`, { cause }),
      );
    };
    socket.on('timeout', onTimeout).on('error', onError);
    socket.once(isSecure ? 'secureConnect' : 'connect', () =>
      resolve(socket.off('timeout', onTimeout).setTimeout(0).setNoDelay(true)),
    );
  });
}
