// The reading part of Consul's HTTP API, with its blocking queries.

import type { ServerResponse } from 'node:http';
import type { HttpBindings } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import { DisgoverError, quote } from '../../../../base/errors.js';
import { randomFraction } from '../../../../base/runtime/random.js';
import { version } from '../../../version.js';
import { json } from '../../answer.js';
import { callerOf } from '../../guards/guard.js';
import { longJson } from '../../long-list.js';
import type { HttpParts } from '../../parts.js';
import { waited } from '../../waited.js';
import { serviceInstances } from '../service-instances.js';
import { parseGoDuration } from './go-duration.js';
import {
  catalogOf,
  checkOf,
  DATACENTER,
  healthOf,
  inState,
  type Listed,
  listed,
  nodeOf,
  nodesOf,
  tagsOf,
} from './shapes.js';

type Asked = Context<{ Bindings: HttpBindings }>;
/** `headers` has the index from before the list is written, so the next query misses no change. */
type Answer = (headers: Readonly<Record<string, string>>) => Response | Promise<Response>;

const WAIT_MS = 300_000;
/** Largest random share that is added to the wait. It spreads out clients that started together. */
const WAIT_JITTER = 1 / 16;

export function consulReads(parts: HttpParts): Hono {
  const { cluster } = parts;
  const { services } = cluster;
  const routes = new Hono<{ Bindings: HttpBindings }>();
  const me = () => nodeOf(cluster.me);
  /** `name`: the service that the query is about. Default: all services. */
  const read = async (asked: Asked, answer: Answer, name?: string): Promise<Response> => {
    const { req } = asked;
    const error = req.path === '/v1/agent/self' ? undefined : parts.whyNotReady();
    if (error !== undefined) throw error;
    for (const unknown of ['filter', 'node-meta'])
      if (req.query(unknown)) throw new DisgoverError('BAD_QUERY', `${unknown} is not supported`);
    const datacenter = req.query('dc') || DATACENTER;
    if (datacenter !== DATACENTER)
      throw new DisgoverError('BAD_QUERY', `dc must be ${DATACENTER}, got ${quote(datacenter)}`);
    if (req.query('index') === String(services.number(name))) await nextChange(asked, parts, name);
    return answer({
      'X-Consul-Index': String(Math.max(1, services.number(name))),
      'X-Consul-KnownLeader': 'true',
      'X-Consul-LastContact': '0',
    });
  };
  const list = (asked: Asked, shape: (listed: Listed) => object, service: string) => {
    const tags = asked.req.queries('tag');
    const write = (one: Listed) => JSON.stringify(shape(one));
    return read(asked, (headers) => longJson(listed(parts, service, tags), write, { headers }), service);
  };

  routes.get('/v1/health/service/:name', (asked) => list(asked, healthOf, asked.req.param('name')));
  routes.get('/v1/catalog/service/:name', (asked) => list(asked, catalogOf, asked.req.param('name')));
  routes.get('/v1/health/state/:state', (asked) => {
    const write = (one: Listed) => JSON.stringify(checkOf(one));
    return read(asked, (headers) => longJson(inState(parts, asked.req.param('state')), write, { headers }));
  });
  routes.get('/v1/catalog/services', (asked) =>
    read(asked, async (headers) => json(await tagsOf(serviceInstances(parts)), headers)),
  );
  routes.get('/v1/catalog/nodes', (asked) => read(asked, (headers) => json(nodesOf(cluster), headers)));
  routes.get('/v1/catalog/datacenters', (asked) => read(asked, (headers) => json([DATACENTER], headers)));
  routes.get('/v1/status/leader', (asked) => read(asked, (headers) => json(me().Address, headers)));
  routes.get('/v1/status/peers', (asked) => read(asked, (headers) => json([me().Address], headers)));
  routes.get('/v1/agent/self', (asked) =>
    read(asked, (headers) => {
      const { Node, ID, Address, Meta } = me();
      const Config = { Datacenter: DATACENTER, NodeName: Node, NodeID: ID, Server: true, Version: version };
      return json({ Config, Member: { Name: Node, Addr: Address, Status: 1 }, Meta }, headers);
    }),
  );
  return routes as unknown as Hono;
}

/** Resolves at the next change, or when the waiting time is over. */
async function nextChange(
  { req, env }: Asked,
  { cluster: { services }, runtime, permits }: HttpParts,
  name: string | undefined,
): Promise<void> {
  const wait = req.query('wait') || undefined;
  const ms = wait === undefined ? WAIT_MS : parseGoDuration(wait);
  if (ms === undefined)
    throw new DisgoverError('BAD_QUERY', `wait must be a duration such as 30s, got ${quote(wait as string)}`);
  const release = permits.acquire(callerOf(env.incoming));
  const gone = new AbortController();
  (env.outgoing as ServerResponse).once('close', () => gone.abort());
  const after = services.number(name);
  const max = ms * (1 + WAIT_JITTER * randomFraction(runtime));
  await waited({ signal: gone.signal }, runtime, max || WAIT_MS, (signal) =>
    services.changed(after, { signal, ...(name !== undefined && { name }) }),
  ).finally(release);
}
