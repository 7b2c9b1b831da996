// A production host: `node --import tsx main.ts`. "A production setup" in docs/OPERATIONS.md explains its settings.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadSecrets } from 'disgover/key-file';
import { tcp } from 'disgover/transports/tcp';
import { pino } from 'pino';
import { collectDefaultMetrics } from 'prom-client';
import { handle, nameOf } from './app.js';
import { readConfig } from './config.js';
import { startHost } from './host.js';

const config = readConfig(process.env);
const logger = pino({ level: config.logLevel });
process.on('uncaughtExceptionMonitor', (err) => logger.fatal({ err }, 'host crashed'));
const stopRequested = new Promise((resolve) => process.on('SIGTERM', resolve).once('SIGINT', resolve));

const { node, rooms, registry, isReady, drain } = await startHost(config, logger, {
  transport: tcp({ host: config.ip, port: config.nodePort }),
  secret: await loadSecrets(config.secretFile, { onWarning: ({ message }) => logger.warn(message) }),
});
collectDefaultMetrics({ register: registry });

const server = createServer((request, response) => handle(rooms.actorOf(request), response));
rooms.attach(server, nameOf);
await once(server.listen(config.port, config.ip), 'listening');

// Probes and metrics have their own port, which the load balancer does not expose.
const admin = createServer(async ({ url }, response) => {
  if (url === '/metrics')
    response.setHeader('content-type', registry.contentType).end(await registry.metrics());
  else if (url === '/ready') response.writeHead(isReady() ? 200 : 503).end();
  else response.writeHead(url === '/live' ? 200 : 404).end();
});
await once(admin.listen(config.adminPort, config.ip), 'listening');
logger.info({ url: config.url, node: node.id }, 'host started');

logger.info({ signal: await stopRequested }, 'host stopping');
// Requests keep arriving until the load balancer has dropped this host. Forwarding them needs the node, so it closes last.
await Promise.all([drain(), sleep(config.shutdownDelayMs)]);
setTimeout(() => server.closeAllConnections(), 10_000).unref(); // for requests that never end
await once(server.close(), 'close');
admin.close().closeAllConnections();
await node.close();
logger.info('host stopped');
