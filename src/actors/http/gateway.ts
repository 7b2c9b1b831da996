// Lets a host without actors forward WebSockets, although its server has no listener for upgrades.
//
// Without such a listener, Node.js treats an upgrade as a plain request. A permanent listener would also catch the
// requests that merely offer h2c, as those of Java do, and the application must still get these with their bodies.
//
// Invariant: our listener is there only from the headers of a WebSocket handshake until its `upgrade` event.

import type { IncomingMessage, Server } from 'node:http';
import { ServerEvents } from '../../io/sockets/server-events.js';
import { Head } from './headers.js';

type Decision = (request: IncomingMessage, ...more: unknown[]) => unknown;

const gateways = new WeakSet<Server>();
const placeholder = () => {};

/** While `isGateway` holds, the server emits `upgrade` for each WebSocket. Call it after adding the interceptor. */
export function emitWebSockets(server: Server, isGateway: () => boolean): void {
  if (gateways.has(server)) return;
  gateways.add(server);
  beforeUpgradeDecision(server, (request) => {
    server.off('upgrade', placeholder);
    if (isWebSocket(request) && isGateway()) server.on('upgrade', placeholder);
  });
  ServerEvents.of(server).intercept((emit) => (event, ...given) => {
    if (event === 'upgrade') server.off('upgrade', placeholder);
    return emit(event, ...given);
  });
}

function beforeUpgradeDecision(
  server: Server & { shouldUpgradeCallback?: Decision },
  prepare: (request: IncomingMessage) => void,
): void {
  const prepared =
    (decide: Decision): Decision =>
    (request, ...more) => {
      prepare(request);
      return decide(request, ...more);
    };
  if (server.shouldUpgradeCallback !== undefined) {
    server.shouldUpgradeCallback = prepared(server.shouldUpgradeCallback.bind(server));
    return;
  }
  // Versions of Node.js without that option decide in this function of each connection's parser.
  for (const event of ['connection', 'secureConnection'])
    server.on(event, ({ parser }: { parser?: { onIncoming?: Decision } }) => {
      if (parser?.onIncoming) parser.onIncoming = prepared(parser.onIncoming.bind(parser));
    });
}

function isWebSocket({ method, headers, rawHeaders }: IncomingMessage): boolean {
  return (
    method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket' && new Head(rawHeaders).bodyBytes === 0
  );
}
