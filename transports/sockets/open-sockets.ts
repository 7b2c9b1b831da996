// Tracks all sockets of a transport, so that `close` can end them.

import type { Socket } from 'node:net';
import { DisgoverError, type Link } from '../../src/plugin.js';
import { makeRoomFor } from './idle-sockets.js';

export class OpenSockets {
  /** Each socket with its link, once it has one. Bounded by the engine's dials and sessions. */
  readonly #links = new Map<Socket, Link | undefined>();

  /** One listener serves all sockets, because a closure for each costs memory (bench: `costs`). */
  readonly #onClose: (this: Socket) => void;

  constructor() {
    const links = this.#links;
    this.#onClose = function () {
      links.delete(this);
    };
  }

  add(socket: Socket, link?: Link): void {
    this.#links.set(socket, link);
    socket.on('close', this.#onClose);
    // An error without a listener would end the process.
    socket.on('error', ignore);
    if (link !== undefined) makeRoomFor(socket);
  }

  /** From now on, `end` closes the link instead of destroying the socket. */
  carries(socket: Socket, link: Link): void {
    this.#links.set(socket, link);
    makeRoomFor(socket);
  }

  /** Stops tracking a TCP socket, because the TLS socket on top of it is tracked instead. */
  leave(socket: Socket): void {
    this.#links.delete(socket);
  }

  /** Closes all sockets, and resolves when they are closed. */
  async end(): Promise<void> {
    const ends = [...this.#links].map(([socket, link]) => {
      const end = new Promise((resolve) => socket.once('close', resolve));
      if (link) link.close({ code: 'CLOSED' });
      else socket.destroy();
      return end;
    });
    await Promise.all(ends);
  }
}

function ignore(): void {}

/** The error of a closed transport. */
export function closed(): DisgoverError {
  return new DisgoverError('CLOSED', 'the transport is closed');
}
