// Consul's HTTP API. docs/agent/consul.md lists its routes and the differences.

import type { HttpDeps } from '../../deps.js';
import type { AddRoute } from '../../dispatch.js';
import { addAgentReads } from './agent-reads.js';
import { Catalog } from './catalog.js';
import { addLeftOut } from './left-out.js';
import { addCatalogReads } from './reads.js';
import { addWrites } from './writes.js';

export function addConsulRoutes(add: AddRoute, deps: HttpDeps): void {
  let created: Catalog | undefined;
  // An agent without clients of Consul keeps no catalog.
  const catalog = () => {
    created ??= new Catalog(deps);
    return created;
  };
  addCatalogReads(add, deps, catalog);
  addAgentReads(add, deps, catalog);
  addWrites(add, deps);
  addLeftOut(add, deps, catalog);
}
