// The settings of a host, from environment variables. A missing or malformed one stops the start.

import { BlockList, isIPv6 } from 'node:net';
import { seedsOfEnvironment } from 'disgover/bootstrap';

export type Config = ReturnType<typeof readConfig>;

export function readConfig(env: NodeJS.ProcessEnv) {
  function required(name: string): string {
    if (!env[name]) throw new Error(`${name} must be set`);
    return env[name];
  }
  function integer(name: string, fallback: number, least = 0): number {
    if (!/^\d*$/.test(env[name] ?? '')) throw new Error(`${name} must be a whole number, got ${env[name]}`);
    const value = Number(env[name] || fallback);
    if (value < least) throw new Error(`${name} must be at least ${least}, got ${value}`);
    return value;
  }

  const ip = required('HOST_IP');
  const port = integer('PORT', 8080);
  const leaseMs = integer('LEASE_MS', 10_000);
  // With separate listening nodes, hosts do not count for the quorum, so their number is free.
  const isClientOnly = Boolean(env.LISTENING_NODES);
  if (isClientOnly && env.HOSTS) throw new Error('set either HOSTS or LISTENING_NODES');
  const sizeName = isClientOnly ? 'LISTENING_NODES' : 'HOSTS';
  const nodes = integer(sizeName, 5, 1);
  const majority = Math.floor(nodes / 2) + 1;
  // Five hosts with a quorum of four survive one failure, and leave room for two more hosts in a deploy.
  const quorum = isClientOnly ? integer('QUORUM', majority, majority) : integer('QUORUM', 4);
  if (quorum > nodes) throw new Error(`QUORUM must be at most the ${nodes} ${sizeName}, got ${quorum}`);
  return {
    ip,
    port,
    url: `http://${isIPv6(ip) ? `[${ip}]` : ip}:${port}`,
    nodePort: integer('NODE_PORT', 6742),
    adminPort: integer('ADMIN_PORT', 9464),
    group: required('GROUP'),
    secretFile: required('SECRET_FILE'),
    seeds: seedsOfEnvironment({ DISGOVER_SEEDS: required('SEEDS') }),
    isClientOnly,
    /** How many hosts start together. Client-only hosts wait for their quorum instead. */
    hosts: isClientOnly ? undefined : nodes,
    quorum,
    leaseMs,
    // With the quorum, this rules out two owners. 0 turns it off, so that a host for development need not wait.
    maxLeaseMs: integer('MAX_LEASE_MS', leaseMs),
    trustProxy: isInSubnets(env.TRUSTED_PROXIES?.match(/[^\s,]+/g) ?? []),
    // If the host closed an idle connection before the load balancer does, a request could get 502.
    keepAliveMs: integer('KEEP_ALIVE_MS', 620_000, 5_000),
    databaseUrl: env.DATABASE_URL,
    databaseTimeoutMs: integer('DATABASE_TIMEOUT_MS', 5_000, 1),
    shutdownDelayMs: integer('SHUTDOWN_DELAY_MS', 5_000),
    logLevel: env.LOG_LEVEL || 'info',
  };
}

function isInSubnets(subnets: readonly string[]): (address: string) => boolean {
  const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4');
  const list = new BlockList();
  for (const subnet of subnets) {
    const [, address, bits] = /^(.+)\/(\d+)$/.exec(subnet) ?? [];
    if (!address) throw new Error(`TRUSTED_PROXIES must list subnets such as 10.0.1.0/24, got ${subnet}`);
    list.addSubnet(address, Number(bits), familyOf(address));
  }
  return (address) => list.check(address, familyOf(address));
}
