// A request or an upgrade that the application has passed in, behind one interface.

import { type IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Runtime } from '../../base/contracts/runtime.js';
import type { Connection } from '../calls.js';

export interface Incoming extends Connection {
  readonly request: IncomingMessage;
  /** For an upgrade, it is the refusal, and closes the socket. */
  readonly response: ServerResponse;
  /** Resolves when the response has ended, or the connection has closed. */
  readonly closed: Promise<unknown>;
}

/** How long a client gets to close its side of a socket. What it has sent until then still reaches the actor. */
const CLOSE_MS = 250;
const UNAVAILABLE = 'HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 0\r\n\r\n';

/** An `EventSource` reconnects after a closed connection, but never after an error status. */
export function isEventSource({ method, headers }: IncomingMessage): boolean {
  return method === 'GET' && headers.accept === 'text/event-stream';
}

/** After the response, Node.js no longer tells a request that its client has left. A reader would wait for ever. */
function failWithSocket(request: IncomingMessage, socket: Socket): void {
  const fail = () => request.complete || request.destroy();
  if (socket.destroyed) return void fail();
  socket.once('close', fail);
  request.once('close', () => socket.off('close', fail));
}

export class IncomingRequest implements Incoming {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly closed: Promise<unknown>;
  /** Kept here, because `request.socket` becomes null if a handler leaves a `for await` over the body. */
  readonly #socket: Socket;

  constructor(request: IncomingMessage, response: ServerResponse) {
    this.request = request;
    this.response = response;
    const { socket } = request;
    this.#socket = socket;
    this.closed = new Promise((resolve) => {
      if (response.destroyed) return resolve(undefined);
      response.once('close', () => {
        if (!request.complete && !request.destroyed) failWithSocket(request, socket);
        resolve(undefined);
      });
      // A pipelined response has no socket yet, and gets no event if the connection closes before its turn.
      if (response.socket !== null) return;
      const close = () => response.destroy().emit('close');
      socket.once('close', close);
      response.once('socket', () => socket.off('close', close));
    });
  }

  /** The stream of an `EventSource` has no end. Without its headers, a proxy would turn the close into an error. */
  end(): void {
    if (!isEventSource(this.request)) return;
    if (this.response.headersSent) this.response.write('', 'latin1');
    this.#socket.destroySoon();
  }

  destroy(): void {
    this.response.destroy();
    // A response that has ended no longer has the socket, but the body may still be arriving.
    if (this.response.writableEnded && !this.request.complete) this.request.destroy();
  }
}

export class IncomingUpgrade implements Incoming {
  readonly request: IncomingMessage;
  readonly socket: Socket;
  readonly head: Uint8Array;
  readonly closed: Promise<unknown>;
  readonly #runtime: Runtime;
  readonly #writtenBefore: number;
  #response: ServerResponse | undefined;

  constructor(request: IncomingMessage, socket: Socket, head: Uint8Array, runtime: Runtime) {
    this.request = request;
    this.socket = socket;
    this.head = head;
    this.#runtime = runtime;
    this.#writtenBefore = socket.bytesWritten;
    // The server has removed its listener. Without one, a reset would end the process.
    socket.on('error', () => {});
    this.closed = new Promise((resolve) =>
      socket.destroyed ? resolve(undefined) : socket.once('close', resolve),
    );
    // If the client leaves before the handshake, the server keeps its own side of the socket open.
    const closeIfUnanswered = () => this.isAnswered || this.destroy();
    if (socket.readableEnded) this.destroy();
    else socket.once('end', closeIfUnanswered);
  }

  /** Whether the handshake has begun, so that no other response can follow. */
  get isAnswered(): boolean {
    return this.socket.bytesWritten > this.#writtenBefore;
  }

  get response(): ServerResponse {
    if (this.#response !== undefined) return this.#response;
    const response = new ServerResponse(this.request);
    response.shouldKeepAlive = false;
    response.assignSocket(this.socket);
    this.socket.on('drain', () => response.emit('drain'));
    this.#response = response.once('finish', () => this.socket.destroySoon());
    return response;
  }

  /** An upgrade that still waits gets a status, so that a proxy or the client tries another host. */
  end(): void {
    if (!this.isAnswered && this.socket.writable) this.socket.write(UNAVAILABLE);
    this.socket.end();
    this.#runtime.setTimer(CLOSE_MS, () => this.destroy());
  }

  destroy(): void {
    this.socket.destroy();
  }
}
