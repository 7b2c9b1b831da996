// Five hosts with `list-app.ts`, and their database behind a proxy that can delay writes.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { databases, startDatabase } from '../../support/databases.js';
import { type DelayingProxy, startDelayingProxy } from '../../support/delaying-proxy.js';
import { copyExample, databaseUrlOf } from '../../support/production-example.js';
import type { Parameters } from './flags.js';
import { ADDRESSES, Hosts } from './hosts.js';

export const LEASE_MS = 5_000;
const APP = fileURLToPath(new URL('./list-app.ts', import.meta.url));

export async function withListSite<Result>(
  driver: 'pg' | 'ioredis',
  given: Parameters,
  folder: string,
  story: (hosts: Hosts, proxy: DelayingProxy) => Promise<Result>,
): Promise<Result> {
  const example = join(folder, 'example');
  copyExample(example, `export * from ${JSON.stringify(APP)};`, [driver]);
  const database = await startDatabase(databases[driver]);
  const proxy = await startDelayingProxy(database.port);
  try {
    const env = {
      QUORUM: `${given.quorum}`,
      LEASE_MS: `${LEASE_MS}`,
      MAX_LEASE_MS: `${given.unproved ? 0 : LEASE_MS}`,
      SHUTDOWN_DELAY_MS: '500',
      DATABASE_URL: databaseUrlOf(driver, proxy.port),
      DATABASE_TIMEOUT_MS: '3000',
      UNFENCED: given.unfenced ? 'yes' : '',
    };
    const hosts = new Hosts(folder, env, example);
    return await hosts.group.run(async () => {
      await hosts.replace(ADDRESSES);
      await hosts.untilReady();
      return story(hosts, proxy);
    });
  } finally {
    proxy.close();
    await database.kill();
  }
}
