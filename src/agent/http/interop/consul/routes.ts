// Consul's HTTP API. docs/CONSUL.md lists its routes and the differences.

import { Hono } from 'hono';
import type { HttpParts } from '../../parts.js';
import { addAgentReads } from './agent-reads.js';
import { Catalog } from './catalog.js';
import { addLeftOut } from './left-out.js';
import { addCatalogReads } from './reads.js';
import type { Routes } from './request.js';
import { addWrites } from './writes.js';

export function consulRoutes(parts: HttpParts): Hono {
  const routes: Routes = new Hono();
  let created: Catalog | undefined;
  // An agent without clients of Consul keeps no catalog.
  const catalog = () => {
    created ??= new Catalog(parts);
    return created;
  };
  addCatalogReads(routes, parts, catalog);
  addAgentReads(routes, parts, catalog);
  addWrites(routes, parts);
  addLeftOut(routes, parts, catalog);
  return routes as unknown as Hono;
}
