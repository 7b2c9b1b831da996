// Refuses the options of `startAgent` and `agent.reload` that an agent would ignore.

import { badOption, badValue } from '../base/option-checks.js';
import { checkOptionNames } from '../base/option-names.js';
import type { AgentOptions } from './agent.js';
import type { HttpOptions } from './http/options.js';

// These are records, so that the compiler notices a missing name.
const OPTIONS = Object.keys({
  ...{ node: 1, name: 1, roles: 1, tags: 1, prefer: 1, requires: 1, needs: 1, automatic: 1 },
  ...{ requireControl: 1, probeMs: 1, compareMs: 1, beaconMs: 1, dataDir: 1, graceMs: 1 },
  ...{ control: 1, joins: 1, permissions: 1, readers: 1, orders: 1 },
  ...{ checkNetworks: 1, services: 1, onReload: 1, http: 1, dns: 1 },
} satisfies Record<keyof AgentOptions, number>);
const HTTP_OPTIONS = Object.keys({
  ...{ host: 1, port: 1, tokens: 1, insecure: 1, tls: 1, allowedHosts: 1, allowedOrigins: 1, limits: 1 },
} satisfies Record<keyof HttpOptions, number>);

/** The node, the DNS server and the services check their own options. @throws DisgoverError `ERR_BAD_OPTION`. */
export function checkAgentOptions(where: string, options: AgentOptions): void {
  checkOptionNames(where, options, OPTIONS);
  const { http, dns, joins = 'rule' } = options;
  checkOptionNames(`${where}: http`, http, HTTP_OPTIONS);
  for (const token of http.tokens ?? [])
    checkOptionNames(`${where}: http.tokens`, token, ['token', 'scopes']);
  for (const address of dns?.alsoAt ?? [])
    checkOptionNames(`${where}: dns.alsoAt`, address, ['host', 'port']);
  if (joins !== 'rule' && joins !== 'manual') throw badValue(`${where}: joins`, '"rule" or "manual"', joins);
  const { control, readers, permissions, orders } = options;
  const needsController =
    joins === 'manual' || readers || Object.keys({ ...permissions, ...orders }).length > 0;
  if (needsController && control === undefined)
    throw badOption(`${where}: only a controller uses joins, readers, permissions and orders: set control`);
}
