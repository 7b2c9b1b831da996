// Opens connections to the HTTP servers of other hosts, only at addresses that the node may dial.

import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { DialGuard } from '../../base/contracts/transport.js';
import { DisgoverError, shown } from '../../base/errors.js';
import { allowFirstRequest } from '../../io/sockets/first-request.js';
import { guardedLookup } from '../../io/sockets/guarded-lookup.js';

export interface Origin {
  readonly url: string;
  readonly host: string;
  readonly port: number;
  readonly isSecure: boolean;
}

/** A machine that has restarted has lost its connections without a word. It answers a probe of TCP with a reset. */
const PROBE_MS = 5_000;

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

export interface ConnectOptions {
  /** Absent for this host's own URL, which the application has given. */
  readonly guard: DialGuard | undefined;
  readonly tls: object;
  readonly timeoutMs: number;
}

/** @throws DisgoverError `ERR_DIAL_FAILED`, `ERR_TLS_FAILED`; the guard's error. */
export function connect(origin: Origin, { guard, tls, timeoutMs }: ConnectOptions): Promise<Socket> {
  return new Promise((resolve, reject) => {
    if (guard !== undefined) checkOrigin(origin, guard);
    const { url, host, port, isSecure } = origin;
    const options = { host, port, timeout: timeoutMs, ...(guard && { lookup: guardedLookup(guard, port) }) };
    const socket = isSecure
      ? connectTls({ ...(isIP(host) === 0 && { servername: host }), ...tls, ...options })
      : connectTcp(options);
    const onTimeout = () =>
      socket.destroy(new DisgoverError('DIAL_FAILED', `${url}: no connection in ${timeoutMs} ms`));
    const onError = (cause: NodeJS.ErrnoException) => {
      // The codes of the system have the form ECONNRESET, and those of OpenSSL have underscores.
      const code = isSecure && !/^E[A-Z]+$/.test(cause.code ?? '') ? 'TLS_FAILED' : 'DIAL_FAILED';
      reject(
        cause instanceof DisgoverError ? cause : new DisgoverError(code, `${url}: ${cause.code}`, { cause }),
      );
    };
    socket.on('timeout', onTimeout).on('error', onError);
    socket.once(isSecure ? 'secureConnect' : 'connect', () => {
      socket.off('timeout', onTimeout).setTimeout(0).setNoDelay(true).setKeepAlive(true, PROBE_MS);
      readOnAfterReset(socket);
      allowFirstRequest(socket);
      resolve(socket);
    });
  });
}

/**
 * A server may answer an upload early and close. The next write then fails, and Node.js would destroy the socket with
 * that answer unread. So such a write is dropped, and the socket closes when reading reaches the end.
 */
function readOnAfterReset(socket: Socket): void {
  type Done = (error?: NodeJS.ErrnoException | null) => void;
  const unlessReset =
    (done: Done): Done =>
    (error) =>
      done(error?.code === 'EPIPE' || error?.code === 'ECONNRESET' ? null : error);
  const { _write, _writev } = socket;
  socket._write = (chunk, encoding, done) => _write.call(socket, chunk, encoding, unlessReset(done));
  socket._writev = (chunks, done) => _writev?.call(socket, chunks, unlessReset(done));
}
