// An upgrade that the application has passed in.
//
// An upgrade may have a body, as when Java's HttpClient offers h2c with a POST. Node.js 26 parses that body, and passes
// a stream for the bytes after it. Earlier versions leave the body in the socket. Either way, the upgrade is forwarded
// only when its body has arrived, since nothing else may be sent before the actor has agreed to switch protocols.

import { type IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Runtime } from '../../base/contracts/runtime.js';
import { DisgoverError } from '../../base/errors.js';
import type { Abortable } from '../../base/runtime/abort.js';
import { sleep } from '../../base/runtime/sleep.js';
import type { Standing } from '../calls.js';
import { Body, bufferOf, PREFETCHED_BYTES } from './body.js';
import { gateInput } from './gate-input.js';
import { type Incoming, RequestParts } from './incoming.js';

/** How long a client gets to close its side of a socket. What it has sent until then still reaches the actor. */
const CLOSE_MS = 250;
const BODY_POLL_MS = 10;

/** On Node.js 26, the socket of an upgrade with a body is a plain stream, without the method of this name. */
export function destroySoon(socket: Duplex): void {
  if ('destroySoon' in socket) (socket as Socket).destroySoon();
  else socket.end(() => socket.destroy());
}

export class IncomingUpgrade extends RequestParts implements Incoming {
  readonly isEndless = true;
  readonly hasOpenExpectation = false;
  readonly socket: Duplex;
  readonly closed: Promise<unknown>;
  /** Responds to the handshake, if that is still open at `end`. */
  refuse: ((incoming: Incoming) => void) | undefined;
  /** The bytes after the request that the server has already read. */
  readonly #firstBytes: Uint8Array;
  /** Whether the server has left any body in the socket. */
  readonly #isBodyRaw: boolean;
  readonly #runtime: Runtime;
  readonly #writtenBefore: number;
  #response: ServerResponse | undefined;

  constructor(request: IncomingMessage, socket: Duplex, firstBytes: Uint8Array, runtime: Runtime) {
    super(request);
    this.socket = socket;
    this.#firstBytes = firstBytes;
    this.#isBodyRaw = request.complete && request.readableLength === 0;
    this.#runtime = runtime;
    this.#writtenBefore = this.connection.bytesWritten;
    // The server has removed its listener. Without one, a reset would end the process.
    for (const stream of new Set([socket, this.connection])) stream.on('error', () => {});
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
    return this.connection.bytesWritten > this.#writtenBefore;
  }

  get response(): ServerResponse {
    if (this.#response !== undefined) return this.#response;
    if (this.isAnswered) throw new Error('the handshake has begun');
    const response = new ServerResponse(this.request);
    response.shouldKeepAlive = false;
    response.assignSocket(this.socket as Socket);
    this.socket.on('drain', () => response.emit('drain'));
    this.#response = response.once('finish', () => destroySoon(this.socket));
    return response;
  }

  /** An upgrade that still waits gets a status, so that a proxy or the client tries another host. */
  end(): void {
    if (!this.isAnswered && this.socket.writable) this.refuse?.(this);
    this.socket.end();
    this.#runtime.setTimer(CLOSE_MS, () => this.destroy());
  }

  destroy(): void {
    this.socket.destroy();
  }

  gateInput(standing: () => Standing): void {
    gateInput(this.socket, standing);
  }

  /** Resolves when the body has arrived, or the signal aborts. @throws DisgoverError `ERR_BODY_TOO_LARGE`. */
  async awaitBody(body: Body, signal: Abortable): Promise<void> {
    body.prefetch();
    while (!body.isComplete && !signal.aborted) {
      const isEndUnknown = this.#isBodyRaw && this.head.codings !== undefined;
      if (isEndUnknown || body.bytes >= PREFETCHED_BYTES)
        throw new DisgoverError(
          'BODY_TOO_LARGE',
          'the body of an upgrade must have a length of at most 1 MiB',
        );
      await sleep(this.#runtime, BODY_POLL_MS, signal);
    }
  }

  /** The body, which must have arrived. It stays unread. */
  copyOfBody(): Buffer {
    if (!this.#isBodyRaw) return Buffer.concat(bufferOf(this.request));
    return Buffer.concat([this.#firstBytes, ...bufferOf(this.socket)], this.head.bodyBytes);
  }

  /** Passes on all that the client sends after its request. */
  pipeTo(remote: Socket): void {
    const rawBytes = this.#isBodyRaw ? this.head.bodyBytes : 0;
    this.releaseBody();
    if (rawBytes > this.#firstBytes.length) this.socket.read(rawBytes - this.#firstBytes.length);
    remote.write(this.#firstBytes.subarray(rawBytes));
    this.socket.pipe(remote);
  }

  protected override createBody(): Body {
    if (!this.#isBodyRaw) return super.createBody();
    const { socket, head } = this;
    const isComplete = () => this.#firstBytes.length + socket.readableLength >= head.bodyBytes;
    return new Body({ stream: socket, isComplete, pull: () => socket._read(0) });
  }
}
