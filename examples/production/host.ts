// The node, its actors and the singleton job. The caller supplies the transport, so a test can run this in virtual time.

import { Disgover, type DisgoverOptions } from 'disgover';
import { actors } from 'disgover/actors';
import type { Logger } from 'pino';
import { Registry } from 'prom-client';
import { activate, runJob } from './app.js';
import type { Config } from './config.js';
import { addGauges, nodeMetrics } from './metrics.js';

const JOB = 'report';

export async function startHost(config: Config, logger: Logger, nodeOptions: DisgoverOptions) {
  const { group, seeds, quorum, leaseMs, maxLeaseMs, url, trustProxy } = config;
  const registry = new Registry();
  // There is no `identity`: each process gets a new key, so that old and new ones can overlap in a deploy.
  const node = await Disgover.start({
    group,
    requireIdentity: true,
    seeds,
    expect: config.hosts,
    quorum,
    ...(maxLeaseMs > 0 && { maxLeaseMs }),
    logger,
    metrics: nodeMetrics(registry),
    ...nodeOptions,
  });

  const rooms = actors(node, { prefix: 'room/', url, leaseMs, trustProxy, activate });
  // These lines tell where an actor runs, and why it has moved. Remove them if actors start too often for your log.
  rooms.on('activated', ({ name }) => logger.info({ actor: name }, 'actor started'));
  rooms.on('deactivated', ({ name, reason }) => logger.info({ actor: name, reason }, 'actor stopped'));

  const draining = new AbortController();
  let isJobRunning = false;
  async function runJobWhileOwner(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const { lost, stillOwns, release } = await node.claim({ name: JOB }, { wait: true, leaseMs, signal });
      isJobRunning = true;
      logger.info({ job: JOB }, 'job started');
      await runJob(AbortSignal.any([lost, signal]), stillOwns, logger);
      isJobRunning = false;
      logger.info({ job: JOB, err: lost.reason }, 'job stopped');
      await release();
    }
  }
  const job = runJobWhileOwner(draining.signal).catch((error) => {
    if (error !== draining.signal.reason) throw error;
  });

  addGauges(registry, node, rooms, () => isJobRunning);
  // A young node does not count for new claims yet, so a deploy must not stop the next host.
  const mustWait = () =>
    node.snapshot().warnings.some(({ condition }) => condition === 'belowQuorum' || condition === 'young');
  return {
    node,
    rooms,
    registry,
    isReady: () => !draining.signal.aborted && node.state === 'joined' && !mustWait(),
    /** Leaves the actors and the job to other hosts. Requests are forwarded until the node closes. */
    async drain(): Promise<void> {
      draining.abort();
      await Promise.all([rooms.drain(), job]);
    },
  };
}
