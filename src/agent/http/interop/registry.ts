// Routes of the list of servers, a simple registry for programs in any language.

import type { AgentParts } from '../../parts.js';
import type { Instance } from '../../registry/instances.js';
import { json } from '../answer.js';
import { bytesOf } from '../body.js';
import type { Call } from '../call.js';
import { inTurns, longJson } from '../long-list.js';
import type { Reply } from '../reply.js';
import { type Route, route } from '../route.js';
import { count, id, object, type Schema, text } from '../schemas.js';
import { readInstance } from './instance-body.js';
import { type ServerList, serverList } from './server-list.js';

const time = { ...count, description: 'Unix time in seconds.' };
const entry = object({ app_name: text, last_update: time });
const instance = object({ address: text, app_name: text, last_update: time });
const byAddress = (entry: Schema): Schema => ({ type: 'object', additionalProperties: entry });

const registering = {
  summary: 'Registers an instance, unless the list has an equally new or newer one for its address.',
  body: instance,
  answers: {
    200: {
      description: 'The instance that is now listed for the address. `stored`: whether it is the given one.',
      schema: object({
        stored: { type: 'boolean' },
        ...(instance.properties as Readonly<Record<string, Schema>>),
      }),
    },
  },
  run: register,
};

const updating = {
  summary: 'One step of gossip: compares the list with that of one other agent.',
  answers: {
    200: {
      description:
        '`with`: the id of the other agent, null if none has answered. `sent`, `received`: entries that were new to the other agent, and to this one. `changed`: the changed entries of this list, null for removed ones.',
      schema: object({
        with: { anyOf: [id, { type: 'null' }] },
        sent: count,
        received: count,
        changed: byAddress({ anyOf: [entry, { type: 'null' }] }),
      }),
    },
  },
  run: update,
};

export const registryRoutes: readonly Route[] = [
  route({
    method: 'GET',
    path: '/registry/list',
    summary: 'All healthy instances that have an address, by address.',
    answers: { 200: { description: 'The newest instance of each address.', schema: byAddress(entry) } },
    run: async (_call, parts) =>
      longJson(
        inTurns((await serverList(parts)).values(), parts.runtime),
        (instance) => `${JSON.stringify(instance.address)}:${JSON.stringify(entryOf(instance))}`,
        { around: ['{', '}'] },
      ),
  }),
  route({ method: 'POST', path: '/registry/register_instance', ...registering }),
  route({ method: 'POST', path: '/register/register_instance', ...registering }),
  route({ method: 'GET', path: '/registry/perform_update', ...updating }),
  route({ method: 'POST', path: '/registry/perform_update', ...updating }),
];

async function register(call: Call, { instances }: AgentParts): Promise<Reply> {
  const given = readInstance(bytesOf(call.incoming), call.header('content-type'));
  const current = await instances.register(given, (service) => call.checkMayRegister({ service }));
  return json({ stored: isEqual(current, given), ...current });
}

async function update(_call: Call, parts: AgentParts): Promise<Reply> {
  const before = await serverList(parts);
  const compared = await parts.cluster.gossipOnce();
  const { with: other = null, sent = 0, received = 0 } = compared ?? {};
  return json({ with: other, sent, received, changed: changesBetween(before, await serverList(parts)) });
}

const entryOf = ({ app_name, last_update }: Instance) => ({ app_name, last_update });

const isEqual = (one: Instance | undefined, other: Instance | undefined) =>
  one?.last_update === other?.last_update && one?.app_name === other?.app_name;

function changesBetween(before: ServerList, after: ServerList): object {
  const addresses = [...new Set([...before.keys(), ...after.keys()])];
  return Object.fromEntries(
    addresses
      .filter((address) => !isEqual(before.get(address), after.get(address)))
      .map((address) => {
        const instance = after.get(address);
        return [address, instance === undefined ? null : entryOf(instance)];
      }),
  );
}
