// The route of the metrics for Prometheus.

import { Hono } from 'hono';
import type { AgentParts } from '../../parts.js';
import { reply } from '../answer.js';

export function metricsRoutes({ metrics }: AgentParts): Hono {
  const routes = new Hono();
  routes.get('/metrics', async () => reply(await metrics.text(), { 'Content-Type': metrics.type }));
  return routes;
}
