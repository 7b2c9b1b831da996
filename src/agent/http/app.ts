// The HTTP application: all routes, and the answers to unknown paths, wrong methods and errors.

import { Hono } from 'hono';
import { DisgoverError, quote } from '../../base/errors.js';
import { whyOutside } from '../../cluster/twins/twins.js';
import { pageRoutes } from '../page/routes.js';
import { failure } from './answer.js';
import { consulRoutes } from './interop/consul/routes.js';
import { eurekaRoutes } from './interop/eureka.js';
import { exportRoutes } from './interop/exports.js';
import { metricsRoutes } from './interop/metrics.js';
import { registryRoutes } from './interop/registry.js';
import { openApiRoute } from './openapi.js';
import type { HttpParts } from './parts.js';
import { type Route, routesOf } from './route.js';
import { contactRoutes } from './routes/contacts.js';
import { controlRoutes } from './routes/control.js';
import { findRoutes } from './routes/finds.js';
import { healthRoutes } from './routes/health.js';
import { memberRoutes } from './routes/members.js';
import { orderRoutes } from './routes/orders.js';
import { serviceRoutes } from './routes/services.js';
import { stateRoutes } from './routes/state.js';
import { watchRoutes } from './routes/watch.js';

/** The routes that the OpenAPI document describes. */
export const table: readonly Route[] = [
  ...contactRoutes,
  ...healthRoutes,
  ...serviceRoutes,
  ...findRoutes,
  ...memberRoutes,
  ...stateRoutes,
  ...controlRoutes,
  ...orderRoutes,
  ...watchRoutes,
  ...registryRoutes,
  ...exportRoutes,
  openApiRoute(() => table),
];

const METHODS = ['GET', 'POST', 'PUT', 'DELETE'];

/** The routes have complete paths. `app.onError` answers what they throw. */
const groups: readonly ((parts: HttpParts) => Hono)[] = [
  (parts) => routesOf(table, parts),
  eurekaRoutes,
  consulRoutes,
  metricsRoutes,
  pageRoutes,
];

export function makeApp(parts: HttpParts): Hono {
  const app = new Hono();
  for (const group of groups) app.route('/', group(parts));
  app.notFound(({ req }) => {
    const allowed = METHODS.filter((method) => app.router.match(method, req.path)[0].length > 0);
    if (allowed.length === 0)
      return failure(
        new DisgoverError('NOT_FOUND', `there is no ${quote(req.path)}; /v1/openapi.json has all paths`),
      );
    const detail = `${req.method}: this path takes ${allowed.join(', ')}`;
    return failure(new DisgoverError('METHOD_NOT_ALLOWED', detail), {
      headers: { Allow: allowed.join(', ') },
    });
  });
  app.onError((error) => {
    const cause = error instanceof DisgoverError && error.fault === 'NO_NODES' && whyOutside(parts.cluster);
    return failure(cause ? new DisgoverError('NOT_READY', cause) : error, parts);
  });
  return app;
}
