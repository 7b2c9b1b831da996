// For programs that must be told where to listen, and for tests that come back to a port after its listener has closed.
//
// No other test takes such a port while it is unused. The ports lie below those that systems hand out by themselves, and
// each process draws them from blocks of its own. It reserves a block by binding the block's first port until it exits.

import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

const FIRST_PORT = 15_000;
const BLOCK_SIZE = 100;
const BLOCKS = 170;

const unused: number[] = [];
/** Concurrent calls share one reservation. */
let reserving: Promise<void> | undefined;

/** A port of the loopback that is free, for TCP and UDP. */
export async function freePort(): Promise<number> {
  for (let tried = 0; tried < BLOCKS * BLOCK_SIZE; tried++) {
    const port = unused.shift();
    if (port === undefined) {
      reserving ??= reserve(randomInt(BLOCKS)).finally(() => (reserving = undefined));
      await reserving;
    } else if (await isFree(port)) return port;
  }
  throw new Error('no port is free');
}

/** Adds the ports of a block to `unused`, unless it is reserved already. */
async function reserve(block: number): Promise<void> {
  const first = FIRST_PORT + block * BLOCK_SIZE;
  const socket = createSocket('udp4');
  try {
    await once(socket.bind(first, '127.0.0.1'), 'listening');
  } catch {
    socket.close();
    return;
  }
  socket.unref();
  for (let port = first + 1; port < first + BLOCK_SIZE; port++) unused.push(port);
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  const socket = createSocket('udp4');
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening');
    await once(socket.bind(port, '127.0.0.1'), 'listening');
    return true;
  } catch {
    return false;
  } finally {
    socket.close();
    if (server.listening) await once(server.close(), 'close');
  }
}
