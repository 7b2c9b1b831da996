// Waits for the application's HTTP server to listen. The application must call `listen` before the node
// starts or in the same turn of the event loop. A bind to an IP address completes within that turn.
import cluster from 'node:cluster';
import { once } from 'node:events';
import type { Server } from 'node:http';
import { clearImmediate, setImmediate } from 'node:timers';
import { DisgoverError } from '../../src/plugin.js';
import { closed } from '../sockets/open-sockets.js';

export class SharedServer {
  readonly #givenUp = new AbortController();
  /** @throws DisgoverError `ERR_ADDRESS_NOT_AVAILABLE`, `ERR_BAD_OPTION`, `ERR_CLOSED`. */
  readonly listening: Promise<void>;

  /** Starts watching at once, because the server may fail in this turn. */
  constructor(server: Server) {
    this.listening = server.listening ? Promise.resolve() : this.#watch(server);
    this.listening.catch(() => undefined); // awaited later
  }

  /** Stops waiting. */
  close(): void {
    this.#givenUp.abort(closed());
  }

  async #watch(server: Server): Promise<void> {
    const { signal } = this.#givenUp;
    // Give up after this turn: the application may never call `listen`.
    const turn = setImmediate(() => this.#givenUp.abort(notListening()));
    try {
      // Leaves no listener on a server that outlives this transport.
      await once(server, 'listening', { signal });
    } catch (cause) {
      throw signal.aborted ? signal.reason : notAvailable(cause as NodeJS.ErrnoException);
    } finally {
      clearImmediate(turn);
    }
  }
}

/**
 * Warns if the port of a listening server belongs to the primary of `node:cluster`. It is no error, because
 * a worker cannot tell whether another worker listens at that port too.
 */
export function warnIfWorkersShare(server: Server): void {
  // Node.js has no public way to tell. A handle from the primary gets a `close` of its own, with either
  // scheduling policy, while the handle of an exclusive server inherits it.
  const { _handle: handle } = server as { readonly _handle?: unknown };
  if (!cluster.isWorker || !Object.hasOwn(Object(handle), 'close')) return;
  process.emitWarning(
    'ws: server: the workers of node:cluster or pm2 can share its port, so dials of this node may reach ' +
      'another worker, and a name may get several owners. Use ws() without server, or listen at a port ' +
      "of this worker's own with exclusive: true",
    { type: 'DisgoverWarning', code: 'ERR_ADDRESS_IN_USE' },
  );
}

function notListening(): DisgoverError {
  return new DisgoverError(
    'BAD_OPTION',
    "ws: server: it does not listen: call its listen(), and wait for 'listening', before the node starts",
  );
}

function notAvailable(cause: NodeJS.ErrnoException): DisgoverError {
  return new DisgoverError('ADDRESS_NOT_AVAILABLE', `the shared server: ${cause.code ?? cause.message}`, {
    cause,
  });
}
