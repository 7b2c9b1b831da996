// The answer of `/registry/list`: the list of servers, and all other instances with an address.

import type { Contact } from '../../../index.js';
import { endpointOf, targetOf } from '../../../resolve/endpoint.js';
import type { AgentParts } from '../../parts.js';
import { type Instance, instanceOf, isNewer } from '../../registry/instances.js';
import { inTurns } from '../long-list.js';

export type ServerList = ReadonlyMap<string, Instance>;

/** By address. An entry of the list of servers has precedence; of other instances, the newest one has. */
export async function serverList({ cluster, instances, registry, runtime }: AgentParts): Promise<ServerList> {
  const { services } = cluster;
  const list = new Map<string, Instance>();
  const contacts = services.names.flatMap((name) => services.find(name));
  for await (const contact of inTurns(contacts, runtime)) {
    const address = instanceOf(contact) === undefined ? addressOf(contact) : undefined;
    if (address === undefined) continue;
    const last_update = Math.floor(registry.registeredAt(contact.id) / 1_000);
    const instance = { address, app_name: contact.service, last_update };
    const other = list.get(address);
    if (other === undefined || isNewer(instance, other)) list.set(address, instance);
  }
  for await (const instance of inTurns(instances.all(), runtime)) list.set(instance.address, instance);
  return list;
}

/** `10.0.0.7:80`, with the path if there is one. The node's host alone does not count as an address. */
function addressOf(contact: Contact): string | undefined {
  const endpoint = endpointOf(contact);
  const { url, address, host } = Object(contact.data) as Readonly<Record<string, unknown>>;
  if (endpoint === undefined || !(endpoint.port || url || address || host)) return undefined;
  return `${targetOf(endpoint)}${endpoint.path === '/' ? '' : endpoint.path}`;
}
