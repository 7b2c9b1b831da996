// A socket that exists before its address is known, for clients whose socket hook cannot wait.
//
// A `net.Socket` is destroyed by its first failed attempt, so it could not try a second endpoint. This stream stands in
// front of the socket that succeeds. It passes on no byte before then, and stays with that one connection until it
// closes, so a client's session never continues at another instance.
//
// It starts to connect at its first use. Most clients expect a socket that is connecting already, and write to it or
// wait for it. But `pg` asks for the socket in its constructor, and would miss any event before its own `connect()`.

import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Runtime, Timer } from '../base/contracts/runtime.js';
import { DisgoverError } from '../base/errors.js';
import { onAbort } from '../base/runtime/abort.js';

type Done = (error?: Error | null) => void;
type Open = (signal: AbortSignal) => Promise<Socket>;

const CONNECT_EVENTS: readonly unknown[] = ['connect', 'ready', 'secureConnect'];

export class DeferredSocket extends Duplex {
  readonly #open: Open;
  readonly #runtime: Runtime;
  readonly #signal: AbortSignal | undefined;
  readonly #opening = new AbortController();
  /** The last call of each of the four setters, for the socket to come. */
  readonly #settings = new Map<string, (socket: Socket) => void>();
  /** The timer of `setTimeout` while connecting. */
  #timer: Timer | undefined;
  #socket: Socket | undefined;
  /** The write or the end that waits for the connection. The stream queues any later ones. */
  #waiting: { run(socket: Socket): void; readonly done: Done } | undefined;
  #hasStarted = false;

  /** `signal` ends the attempts, and has no effect once the socket is connected. */
  constructor(open: Open, runtime: Runtime, signal: AbortSignal | undefined) {
    super({ allowHalfOpen: false });
    this.#open = open;
    this.#runtime = runtime;
    this.#signal = signal;
    this.on('newListener', (event) => {
      if (CONNECT_EVENTS.includes(event)) this.#start();
    });
  }

  get connecting(): boolean {
    return this.#socket === undefined && !this.destroyed;
  }

  get pending(): boolean {
    return this.#socket?.pending ?? true;
  }

  get readyState(): Socket['readyState'] {
    return this.connecting ? 'opening' : (this.#socket?.readyState ?? 'closed');
  }

  get remoteAddress(): string | undefined {
    return this.#socket?.remoteAddress;
  }

  get remoteFamily(): string | undefined {
    return this.#socket?.remoteFamily;
  }

  get remotePort(): number | undefined {
    return this.#socket?.remotePort;
  }

  get localAddress(): string | undefined {
    return this.#socket?.localAddress;
  }

  get localPort(): number | undefined {
    return this.#socket?.localPort;
  }

  get bytesRead(): number {
    return this.#socket?.bytesRead ?? 0;
  }

  get bytesWritten(): number {
    return this.#socket?.bytesWritten ?? 0;
  }

  address(): ReturnType<Socket['address']> {
    return this.#socket?.address() ?? {};
  }

  /** Ignores the address. `pg` calls this with its own host and port. */
  connect(...args: readonly unknown[]): this {
    const listener = args.at(-1);
    if (typeof listener === 'function') this.once('connect', listener as () => void);
    this.#start();
    return this;
  }

  setNoDelay(isOn?: boolean): this {
    return this.#set('noDelay', (socket) => socket.setNoDelay(isOn));
  }

  setKeepAlive(...args: Parameters<Socket['setKeepAlive']>): this {
    return this.#set('keepAlive', (socket) => socket.setKeepAlive(...args));
  }

  ref(): this {
    return this.#set('ref', (socket) => socket.ref());
  }

  unref(): this {
    return this.#set('ref', (socket) => socket.unref());
  }

  setTimeout(ms: number, listener?: () => void): this {
    if (listener !== undefined) this[ms === 0 ? 'off' : 'once']('timeout', listener);
    this.#timer?.cancel();
    if (this.connecting && ms > 0) this.#timer = this.#runtime.setTimer(ms, () => this.emit('timeout'));
    return this.#set('timeout', (socket) => socket.setTimeout(ms));
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  resetAndDestroy(): this {
    this.#socket?.resetAndDestroy();
    return this.destroy();
  }

  override _read(): void {
    this.#start();
    this.#socket?.resume();
  }

  override _writev(chunks: readonly { chunk: Buffer }[], done: Done): void {
    this.#whenConnected(done, (socket) => {
      socket.cork();
      for (const [i, { chunk }] of chunks.entries())
        socket.write(chunk, i === chunks.length - 1 ? done : undefined);
      socket.uncork();
    });
  }

  override _final(done: Done): void {
    this.#whenConnected(done, (socket) => socket.end(done));
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#timer?.cancel();
    this.#opening.abort();
    this.#waiting?.done(error ?? new DisgoverError('CLOSED', 'the socket was destroyed before it connected'));
    // `close` must wait for the real one. Otherwise it overtakes the error of a TLS socket that wraps this stream.
    if (this.#socket?.destroyed === false) this.#socket.destroy().once('close', () => done(error));
    else done(error);
  }

  #set(name: string, apply: (socket: Socket) => void): this {
    if (this.#socket === undefined) this.#settings.set(name, apply);
    else apply(this.#socket);
    return this;
  }

  #whenConnected(done: Done, run: (socket: Socket) => void): void {
    this.#start();
    if (this.#socket === undefined) this.#waiting = { run, done };
    else run(this.#socket);
  }

  #start(): void {
    if (this.#hasStarted || this.destroyed) return;
    this.#hasStarted = true;
    const removeAbort = onAbort(this.#signal, () => this.#opening.abort(this.#signal?.reason));
    void this.#open(this.#opening.signal)
      .finally(removeAbort)
      .then(
        (socket) => this.#adopt(socket),
        // A client that passes the socket through promises needs this turn of the event loop to add its listeners.
        (error) => this.#runtime.setTimer(0, () => this.destroy(error)),
      );
  }

  #adopt(socket: Socket): void {
    if (this.destroyed) {
      socket.destroy();
      return;
    }
    this.#socket = socket;
    this.#timer?.cancel();
    for (const apply of this.#settings.values()) apply(socket);
    // This stream ends the writing side, after its reader has had all data.
    socket.allowHalfOpen = true;
    socket.on('error', (error) => this.destroy(error));
    socket.on('timeout', () => this.emit('timeout'));
    socket.on('data', (chunk) => {
      if (!this.push(chunk)) socket.pause();
    });
    socket.on('end', () => {
      this.push(null);
      // Like a `net.Socket`, it closes even if nobody reads.
      this.read(0);
    });
    this.#waiting?.run(socket);
    this.#waiting = undefined;
    this.emit('connect');
    this.emit('ready');
    if ('encrypted' in socket) this.emit('secureConnect');
  }
}
