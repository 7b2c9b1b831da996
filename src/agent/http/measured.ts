// Records the duration of each request by route, until the end of the answer.

import type { IncomingMessage, RequestListener } from 'node:http';
import type { Hono } from 'hono';
import type { AgentParts } from '../parts.js';

export function measured(
  front: RequestListener,
  app: Hono,
  { metrics, runtime }: Pick<AgentParts, 'metrics' | 'runtime'>,
): RequestListener {
  return (incoming, outgoing) => {
    const from = runtime.now();
    outgoing.once('close', () => {
      const route = routeOf(app, incoming);
      const { method = '' } = incoming;
      metrics.answered({ method, route, status: outgoing.statusCode, ms: runtime.now() - from });
    });
    front(incoming, outgoing);
  };
}

/** The pattern of the route. Unknown paths count as `none`, so that clients cannot add metrics. */
function routeOf({ router }: Hono, { method = '', url = '' }: IncomingMessage): string {
  const handlers = router.match(method === 'HEAD' ? 'GET' : method, url.replace(/\?.*$/s, ''))[0];
  const [, matched] = handlers.at(-1)?.[0] ?? [];
  return matched?.path.replace(/\{.*\}$/, '') ?? 'none';
}
