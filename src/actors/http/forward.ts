// One attempt to forward a request or an upgrade to another host.
//
// Invariant: the client's stream stays unread until that host has accepted the request. So after a refusal, another
// host or a local actor gets the whole request. A body that has already arrived in full is sent as a copy. Any other
// waits until the host has answered with the status 102.

import type { ClientRequest, IncomingMessage, OutgoingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError } from '../../base/errors.js';
import { microtask } from '../../base/microtask.js';
import { withResolvers } from '../../base/runtime/with-resolvers.js';
import {
  bodyBytes,
  EXPECT,
  isMisdirected,
  type Purpose,
  requestHeaders,
  responseHeaders,
} from './headers.js';
import { type Incoming, IncomingUpgrade } from './incoming.js';
import type { Exchange, RemoteHost } from './remote-host.js';

export interface Target {
  readonly name: string;
  readonly owner: Contact;
  readonly host: RemoteHost;
  readonly purpose: Purpose;
}

/** A request that the other host has accepted. */
export interface Accepted {
  /** Resolves when both the request and its response have been passed on, or cannot be. */
  readonly ended: Promise<void>;
}

/** A server of Node.js buffers this much of a body, even if nobody reads it. */
const SMALL_BODY_BYTES = 16 * 1_024;

/**
 * Resolves when the host's response has begun. The result is `undefined` if the host does not have the actor.
 * @throws DisgoverError `ERR_LINK_LOST` if an actor may have seen the request; otherwise as `connect`.
 */
export function forward(incoming: Incoming, target: Target): Promise<Accepted | undefined> {
  const { name, owner, host, purpose } = target;
  const outgoing = send(incoming, host, purpose);
  // An actor that stops reading a large body blocks the connection, so no other request may use it.
  if (bodyBytes(incoming.request) > SMALL_BODY_BYTES) outgoing.once('close', () => outgoing.socket?.end());
  return new Promise((resolve, reject) => {
    let answer: IncomingMessage | undefined;
    let abandon: () => unknown = () => outgoing.destroy(new Error('it is unresponsive'));
    const exchange: Exchange = { name, owner, abandon: () => abandon() };
    const { promise: ended, resolve: onEnded } = withResolvers<void>();
    const end = () => {
      host.remove(exchange);
      if (!answer?.complete || !outgoing.writableEnded) outgoing.destroy();
      onEnded();
    };
    host.add(exchange);
    void incoming.closed.then(() => {
      // An actor may respond first, and read the body afterwards.
      const isStillUploading = answer?.complete && !outgoing.writableEnded && !outgoing.destroyed;
      if (isStillUploading) afterUpload(incoming.request, outgoing, end);
      else end();
    });
    outgoing.on('error', (cause) => {
      host.remove(exchange);
      reject(
        outgoing.socket ? new DisgoverError('LINK_LOST', `${host.url}: ${cause.message}`, { cause }) : cause,
      );
    });
    outgoing.once('response', (response) => {
      answer = response;
      abandon = whenStalled(response, incoming);
      if (isMisdirected(response)) response.once('close', end).resume();
      else relay(response, incoming);
      resolve(isMisdirected(response) ? undefined : { ended });
    });
    outgoing.once('upgrade', (response, socket, head) => {
      answer = response;
      abandon = () => incoming.destroy();
      if (incoming instanceof IncomingUpgrade) tunnel(incoming, response, socket, head);
      else for (const connection of [socket, incoming]) connection.destroy();
      resolve({ ended });
    });
  });
}

/** Calls `done` when the body is sent, or cannot be. A client may leave once its whole body has arrived here. */
function afterUpload(request: IncomingMessage, outgoing: ClientRequest, done: () => void): void {
  const { socket } = request;
  const abort = () => request.complete || outgoing.destroy();
  // The server's `keepAliveTimeout` now applies, but a slow actor makes the connection look idle. Node.js keeps it
  // open if the request has this listener. The actor's own server still times out a client that stops sending.
  const restartTimeout = () => socket.setTimeout(socket.timeout ?? 0);
  request.on('timeout', restartTimeout);
  socket.once('close', abort);
  outgoing.once('close', () => {
    request.off('timeout', restartTimeout);
    socket.off('close', abort);
    done();
  });
  if (socket.destroyed) abort();
}

/** A host may have exited while the rest of its response waits in buffers for a slow client. That is still delivered. */
function whenStalled(answer: IncomingMessage, incoming: Incoming): () => void {
  let bytesRead = 0;
  return () => {
    if (answer.complete || answer.readableLength > 0) return;
    if (answer.socket.bytesRead === bytesRead) incoming.destroy();
    bytesRead = answer.socket.bytesRead;
  };
}

function send(incoming: Incoming, host: RemoteHost, purpose: Purpose): ClientRequest {
  const { request } = incoming;
  const headers = requestHeaders(request, purpose);
  // Express and Fastify may have rewritten `url`.
  const open = () =>
    host.request(request.method, (request as { originalUrl?: string }).originalUrl ?? request.url, headers);
  if (incoming instanceof IncomingUpgrade) {
    headers.push('connection', 'upgrade', 'upgrade', request.headers.upgrade ?? '');
    return open().end();
  }
  if (request.readableLength === bodyBytes(request)) return open().end(peek(request));
  headers.push(EXPECT, '102');
  const outgoing = open();
  const onInformation = ({ statusCode }: { statusCode: number }) => {
    if (statusCode === 102) pipeBody(request, outgoing.off('information', onInformation));
  };
  flushHeaders(outgoing.on('information', onInformation));
  return outgoing;
}

function pipeBody(request: IncomingMessage, outgoing: ClientRequest): void {
  const socket = outgoing.socket as Socket;
  // Node.js stops passing this event on when the response is complete, which may be before the body is.
  const onDrain = () => request.resume();
  socket.on('drain', onDrain);
  request.pipe(outgoing).once('close', () => {
    socket.off('drain', onDrain);
    // If the host has stopped reading, the rest of the body would block the client's next request.
    request.unpipe().resume();
  });
}

/** The method of this name would encode the headers as UTF-8, and so change their bytes. */
function flushHeaders(message: OutgoingMessage): void {
  message.write('', 'latin1');
}

/** The buffered bytes of the stream, which stay in it. */
function peek(request: IncomingMessage): Buffer | undefined {
  if (request.readableLength === 0) return undefined;
  const bytes: Buffer = request.read(request.readableLength);
  request.unshift(bytes);
  return bytes;
}

function relay(answer: IncomingMessage, incoming: Incoming): void {
  const { request, response } = incoming;
  try {
    response.writeHead(answer.statusCode as number, answer.statusMessage, responseHeaders(answer));
  } catch {
    // The status line is invalid, or the application has answered meanwhile.
    return incoming.destroy();
  }
  answer.on('error', () => incoming.destroy());
  const mayHaveBody = request.method !== 'HEAD' && answer.statusCode !== 204 && answer.statusCode !== 304;
  // A short body is parsed just after its headers, and then needs no pipe (bench: `rooms`).
  microtask(() => {
    const bytes = answer.readableLength;
    if (bytes > 0 && bytes === Number(answer.headers['content-length'])) response.end(answer.read());
    else answer.pipe(response);
    answer.resume();
    // A stream of events may send its headers long before its first event.
    if (bytes === 0 && mayHaveBody) flushHeaders(response);
  });
}

function tunnel(incoming: IncomingUpgrade, answer: IncomingMessage, remote: Socket, head: Buffer): void {
  const { socket } = incoming;
  const lines = answer.rawHeaders.map((text, i) => (i % 2 === 0 ? `${text}: ` : `${text}\r\n`));
  socket.write(`HTTP/1.1 101 ${answer.statusMessage}\r\n${lines.join('')}\r\n`, 'latin1');
  socket.write(head);
  remote.setTimeout(0).write(incoming.head);
  remote.on('error', () => {}).once('close', () => socket.destroySoon());
  void incoming.closed.then(() => remote.destroySoon());
  socket.pipe(remote).pipe(socket);
}
