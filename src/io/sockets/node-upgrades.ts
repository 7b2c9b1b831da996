// A node's WebSocket transport may share the server of actors. This tells them which upgrades are the node's.

import type { IncomingMessage, Server } from 'node:http';

/** The path at which each listener for `upgrade` serves a node. */
const paths = new WeakMap<object, string>();

export function markNodeListener(listener: object, path: string): void {
  paths.set(listener, path);
}

/** The listener of the node that the upgrade is for, if it is for one. */
export function nodeListenerOf(server: Server, { url, headers }: IncomingMessage) {
  if (!headers['sec-websocket-protocol']?.includes('disgover.')) return undefined;
  return server.listeners('upgrade').find((listener) => paths.get(listener) === url);
}
