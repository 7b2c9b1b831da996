// The settings of a host, from environment variables. A missing or malformed one stops the start.

import { BlockList, isIPv6 } from 'node:net';

export type Config = ReturnType<typeof readConfig>;

export function readConfig(env: NodeJS.ProcessEnv) {
  function required(name: string, advice = ''): string {
    if (!env[name]) throw new Error(`${name} must be set${advice}`);
    return env[name];
  }
  function integer(name: string, fallback: number, least = 0): number {
    if (!/^\d*$/.test(env[name] ?? '')) throw new Error(`${name} must be a whole number, got ${env[name]}`);
    const value = Number(env[name] || fallback);
    if (value < least) throw new Error(`${name} must be at least ${least}, got ${value}`);
    return value;
  }
  function flag(name: string): boolean {
    if (!/^(true|false|)$/.test(env[name] ?? ''))
      throw new Error(`${name} must be true or false, got ${env[name]}`);
    return env[name] === 'true';
  }

  const ip = required('HOST_IP');
  const port = integer('PORT', 8080);
  const leaseMs = integer('LEASE_MS', 10_000);
  const keepers = required('KEEPERS', ' to the addresses of three keepers, or to "self" for development');
  return {
    ip,
    listenIp: flag('ALL_ADDRESSES') ? undefined : ip,
    port,
    url: `http://${isIPv6(ip) ? `[${ip}]` : ip}:${port}`,
    nodePort: integer('NODE_PORT', 6742),
    adminPort: integer('ADMIN_PORT', 9464),
    group: required('GROUP'),
    secretFile: required('SECRET_FILE'),
    // A host whose address is in the list is a keeper itself.
    keepers: keepers === 'self' ? ('self' as const) : listOf(keepers),
    isClientOnly: flag('CLIENT_ONLY'),
    leaseMs,
    maxLeaseMs: integer('MAX_LEASE_MS', leaseMs, leaseMs),
    trustProxy: isInSubnets(listOf(env.TRUSTED_PROXIES)),
    // If the host closed an idle connection before the load balancer does, a request could get 502.
    keepAliveMs: integer('KEEP_ALIVE_MS', 620_000, 5_000),
    databaseUrl: env.DATABASE_URL,
    databasePoolSize: integer('DATABASE_POOL_SIZE', 5, 1),
    databaseTimeoutMs: integer('DATABASE_TIMEOUT_MS', 5_000, 1),
    shutdownDelayMs: integer('SHUTDOWN_DELAY_MS', 5_000),
    logLevel: env.LOG_LEVEL || 'info',
  };
}

function listOf(text = ''): string[] {
  return text.match(/[^\s,]+/g) ?? [];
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
