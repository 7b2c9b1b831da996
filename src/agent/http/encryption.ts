// HTTPS for the agent's interface. Certificates are checked and renewed as those of links are.

import type { RequestListener, ServerOptions } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Socket } from 'node:net';
import { checkTls } from '../../../transports/sockets/check-tls.js';
import type { TlsOptions } from '../../../transports/sockets/tls-options.js';
import type { Connections } from './guards/connections.js';
import type { LogRefusal } from './guards/over-limit.js';

/** @throws as `checkTls`. */
export function serverTls(tls: TlsOptions) {
  // Unlike the nodes of links, many clients still lack TLS 1.3.
  return { ...checkTls('http', tls, { listens: true }).server, minVersion: 'TLSv1.2' } as const;
}

/** The demand for certificates of clients changes only at a restart. Until then, its authority stays too. */
export function renewalOf(running: TlsOptions, changed: TlsOptions): TlsOptions {
  if (!changed.requestCert === !running.requestCert) return changed;
  return { ...changed, requestCert: running.requestCert, ca: running.ca } as TlsOptions;
}

/** A connection counts from its first byte on, and its requests arrive at the socket that TLS puts around it. */
export function createSecureServer(
  tls: TlsOptions,
  options: ServerOptions,
  handle: RequestListener,
  connections: Connections,
  logRefusal: LogRefusal,
): Server {
  // Bounded by the connections.
  const handshakes = new Map<string, Socket>();
  const keyOf = ({ remoteAddress, remotePort, localAddress }: Socket) =>
    `${remoteAddress} ${remotePort} ${localAddress}`;
  const server = createServer({ ...options, ...serverTls(tls) }, handle);
  server.on('connection', (duplex) => {
    const [socket, key] = [duplex as Socket, keyOf(duplex as Socket)];
    handshakes.set(key, socket);
    socket.once('close', () => handshakes.get(key) === socket && handshakes.delete(key));
  });
  server.prependListener('secureConnection', (secure) => {
    const socket = handshakes.get(keyOf(secure));
    handshakes.delete(keyOf(secure));
    if (socket !== undefined) connections.move(socket, secure);
    secure.allowHalfOpen = true;
  });
  server.prependListener(
    'tlsClientError',
    ({ code }: NodeJS.ErrnoException, { authorizationError, remoteAddress }) => {
      if (!authorizationError && code !== 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE') return;
      const setting = 'http.client_ca_file';
      const detail = `the client has no certificate that ${setting} accepts (${authorizationError ?? 'it has sent none'})`;
      logRefusal({ code: 'TLS_FAILED', detail, setting }, remoteAddress);
    },
  );
  return server;
}
