// The route of the metrics for Prometheus.

import { Hono } from 'hono';
import type { AgentParts } from '../../parts.js';

export function metricsRoutes({ metrics }: AgentParts): Hono {
  const routes = new Hono();
  routes.get(
    '/metrics',
    async () => new Response(await metrics.text(), { headers: { 'Content-Type': metrics.type } }),
  );
  return routes;
}
