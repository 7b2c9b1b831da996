// All routes of the HTTP interface.

import { addPageRoutes } from '../page/routes.js';
import { withList } from '../readiness.js';
import { reply } from './answer.js';
import type { Call } from './call.js';
import type { HttpDeps } from './deps.js';
import { Dispatcher } from './dispatch.js';
import { addConsulRoutes } from './interop/consul/routes.js';
import { eurekaApps } from './interop/eureka.js';
import { exportRoutes } from './interop/exports.js';
import { registryRoutes } from './interop/registry.js';
import { openApiRoute } from './openapi.js';
import type { Route } from './route.js';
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

export function makeApp(deps: HttpDeps): Dispatcher {
  const { metrics } = deps;
  const app = new Dispatcher(deps);
  for (const { method, path, run, query = {}, readsList } of table) {
    const answer = (call: Call) => run(call, deps);
    app.add(method, path, readsList ? (call) => withList(deps, () => answer(call)) : answer, query);
  }
  app.add('GET', '/eureka/apps', () => withList(deps, () => eurekaApps(deps)));
  addConsulRoutes(app.add, deps);
  app.add('GET', '/metrics', async () => reply(await metrics.text(), { 'Content-Type': metrics.type }));
  addPageRoutes(app.add);
  return app;
}
