// Limits the connections of one client.

import type { Socket } from 'node:net';
import { isLoopback } from '../../../base/address/host.js';

/** Closes connections above the limit. Loopback is exempt, because all local programs share it. */
export function connectionCounter(max: () => number): (socket: Socket) => void {
  // Bounded by the number of connections.
  const counts = new Map<string, number>();
  return (socket) => {
    const { remoteAddress: client } = socket;
    if (client === undefined || isLoopback(client)) return;
    const count = (counts.get(client) ?? 0) + 1;
    counts.set(client, count);
    socket.once('close', () => {
      const left = (counts.get(client) ?? 1) - 1;
      if (left === 0) counts.delete(client);
      else counts.set(client, left);
    });
    if (count > max()) socket.destroy();
  };
}
