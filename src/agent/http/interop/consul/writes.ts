// The writing part of Consul's HTTP API: clients register services and report the results of checks.

import type { HttpBindings } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import { DisgoverError, quote } from '../../../../base/errors.js';
import type { Contact } from '../../../../index.js';
import type { AgentParts } from '../../../parts.js';
import { consulId } from '../../../registry/consul-id.js';
import { bytesOf, readObject } from '../../body.js';
import { callerOf } from '../../guards/guard.js';
import { readDefinition } from './service-definition.js';

type Asked = Context<{ Bindings: HttpBindings }>;

/** Consul's name for the only check of a service. */
const CHECK_OF_SERVICE = /^service:(.+)$/s;

export function consulWrites({ node, registry }: AgentParts): Hono {
  const routes = new Hono<{ Bindings: HttpBindings }>();
  routes.put('/v1/agent/service/register', async (asked) => {
    const { incoming } = asked.env;
    const { id, name, data, check } = readDefinition(readObject(bytesOf(incoming)));
    const contact = { id: consulId(node.id, id), service: name, data };
    const { authorize } = rightsOf(asked);
    authorize(contact);
    await registry.put(contact, {
      check: check && { ...check, id: `service:${id}` },
      authorize,
      isHeartbeat: false,
      from: incoming.socket.remoteAddress,
    });
    return new Response(null);
  });
  routes.put('/v1/agent/service/deregister/:id', (asked) =>
    answer(asked, registry.release(consulId(node.id, asked.req.param('id')), rightsOf(asked))),
  );
  routes.put('/v1/agent/check/:state{pass|warn|fail}/:check', (asked) => {
    const { state, check } = asked.req.param();
    const id = consulId(node.id, CHECK_OF_SERVICE.exec(check)?.[1] ?? '');
    const status = state === 'pass' ? 'passing' : state === 'warn' ? 'warning' : 'critical';
    const output = asked.req.query('note') || `the service has reported "${state}"`;
    return answer(asked, registry.report(id, { status, output }, rightsOf(asked)));
  });
  return routes as unknown as Hono;
}

async function answer({ req }: Asked, isKnown: Promise<boolean>): Promise<Response> {
  if (await isKnown) return new Response(null);
  throw new DisgoverError('CONTACT_NOT_FOUND', `no such service is registered here: ${quote(req.path)}`);
}

function rightsOf({ env }: Asked): { readonly authorize: (contact: Contact) => void } {
  return {
    authorize({ service }) {
      const refusal = callerOf(env.incoming).refusalOf({ service });
      if (refusal !== undefined) throw DisgoverError.from(refusal);
    },
  };
}
