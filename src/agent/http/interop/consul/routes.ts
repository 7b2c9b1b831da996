// Consul's HTTP API. docs/CONSUL.md lists its routes and the differences.

import type { AddRoute } from '../../dispatch.js';
import type { HttpParts } from '../../parts.js';
import { addAgentReads } from './agent-reads.js';
import { Catalog } from './catalog.js';
import { addLeftOut } from './left-out.js';
import { addCatalogReads } from './reads.js';
import { addWrites } from './writes.js';

export function addConsulRoutes(add: AddRoute, parts: HttpParts): void {
  let created: Catalog | undefined;
  // An agent without clients of Consul keeps no catalog.
  const catalog = () => {
    created ??= new Catalog(parts);
    return created;
  };
  addCatalogReads(add, parts, catalog);
  addAgentReads(add, parts, catalog);
  addWrites(add, parts);
  addLeftOut(add, parts, catalog);
}
