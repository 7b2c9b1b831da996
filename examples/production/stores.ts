// The databases behind state.ts. A driver is loaded only if it is used, so install either `pg` or `ioredis`.

import type { Store } from './state.js';

export interface StoreOptions {
  /** For connecting, and for each call. A connection that is silent for this long is replaced. */
  readonly timeoutMs: number;
  /** A connection has failed. The store reconnects by itself. */
  onError(error: Error): void;
}

/** Rejects if the database cannot be reached, so that a deploy with a wrong URL stops at its first host. */
export async function openStore(url: string | undefined, options: StoreOptions): Promise<Store> {
  if (!url) return NO_DATABASE;
  if (/^postgres(ql)?:\/\//.test(url)) return openPostgres(url, options);
  if (/^rediss?:\/\//.test(url)) return openRedis(url, options);
  throw new Error('DATABASE_URL must begin with postgres://, redis:// or rediss://');
}

/** For development: a state lasts only as long as its actor. */
const NO_DATABASE: Store = {
  take: async () => null,
  hasToken: async () => true,
  write: async () => true,
  close: async () => {},
};

const SQL = {
  // Hosts that start together would collide without the lock. If the table exists, no right to create one is needed.
  create: `DO $$ BEGIN IF to_regclass('actor_state') IS NULL THEN
    PERFORM pg_advisory_xact_lock(hashtext('actor_state'));
    CREATE TABLE IF NOT EXISTS actor_state (key text PRIMARY KEY, token text NOT NULL, value json);
  END IF; END $$`,
  take: `INSERT INTO actor_state (key, token) VALUES ($1, $2)
    ON CONFLICT (key) DO UPDATE SET token = $2 RETURNING value::text`,
  hasToken: 'SELECT FROM actor_state WHERE key = $1 AND token = $2',
  write: 'UPDATE actor_state SET token = $3, value = $4 WHERE key = $1 AND token = $2',
};

async function openPostgres(url: string, { timeoutMs, onError }: StoreOptions): Promise<Store> {
  const { Pool } = await import('pg');
  // `pool.query` discards its connection after any error, so none to a dead machine stays in the pool.
  const pool = new Pool({
    connectionString: url,
    connectionTimeoutMillis: timeoutMs,
    query_timeout: timeoutMs,
  });
  // pg attaches its whole client to the error, which does not belong in a log.
  pool.on('error', ({ message }) => onError(new Error(message)));
  await pool.query(SQL.create);
  return {
    take: async (key, token) => (await pool.query(SQL.take, [key, token])).rows[0].value,
    hasToken: async (key, token) => (await pool.query(SQL.hasToken, [key, token])).rowCount === 1,
    write: async (key, token, next) =>
      (await pool.query(SQL.write, [key, token, next.token, next.json])).rowCount === 1,
    close: () => pool.end(),
  };
}

const LUA = {
  take: `redis.call('HSET', KEYS[1], 'token', ARGV[1])
    return redis.call('HGET', KEYS[1], 'value')`,
  write: `if redis.call('HGET', KEYS[1], 'token') ~= ARGV[1] then return 0 end
    redis.call('HSET', KEYS[1], 'token', ARGV[2], 'value', ARGV[3])
    return 1`,
};

async function openRedis(url: string, { timeoutMs, onError }: StoreOptions): Promise<Store> {
  const { Redis } = await import('ioredis');
  const redis = new Redis(url, {
    keyPrefix: 'actor_state:',
    lazyConnect: true,
    connectTimeout: timeoutMs,
    commandTimeout: timeoutMs,
    socketTimeout: timeoutMs,
    // By default, ioredis repeats commands after a reconnect. A saved write would then be reported as refused.
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
    retryStrategy: (attempt) => Math.min(attempt * 100, 1_000),
    reconnectOnError: ({ message }) => message.includes('READONLY'), // a failover has made this server a replica
  });
  // ioredis attaches the failed command to the error, which may contain the password.
  redis.on('error', ({ message }) => onError(new Error(message)));
  await redis.connect().catch((cause) => {
    redis.disconnect();
    throw new Error('cannot connect to the Redis server of DATABASE_URL', { cause });
  });
  return {
    take: (key, token) => redis.eval(LUA.take, 1, key, token) as Promise<string | null>,
    hasToken: async (key, token) => (await redis.hget(key, 'token')) === token,
    write: async (key, token, next) =>
      (await redis.eval(LUA.write, 1, key, token, next.token, next.json)) === 1,
    close: async () => redis.disconnect(),
  };
}
