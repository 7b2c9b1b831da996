// The living instances of services, in a simple form for other tools: service, address, tags and details.

import type { Cluster } from '../../../cluster/index.js';
import type { Condition } from '../../../contact-where.js';
import type { Contact, ContactId } from '../../../index.js';
import { type Endpoint, endpointOf } from '../../../resolve/endpoint.js';
import type { AgentParts } from '../../agent.js';
import { instanceOf } from '../../registry/instances.js';
import { inTurns } from '../long-list.js';
import { meetsShown } from '../shown.js';

export interface ServiceInstance {
  readonly id: ContactId;
  readonly service: string;
  readonly endpoint: Endpoint;
  /** The strings in `data.tags`. */
  readonly tags: readonly string[];
  /** The fields of `data` and `data.meta` that are strings, numbers or Booleans, converted to strings. */
  readonly details: Readonly<Record<string, string>>;
}

export interface InstanceQuery {
  readonly service?: string;
  readonly where?: readonly Condition[];
}

/** Sorted by service and id. Instances without a valid address are left out. An instance of the list of servers may be registered at several agents and appears once.
 * @throws DisgoverError `ERR_NOT_READY`. */
export async function* serviceInstances(
  { cluster: { services }, runtime, whyNotReady }: Pick<AgentParts, 'cluster' | 'runtime' | 'whyNotReady'>,
  { service, where = [] }: InstanceQuery = {},
): AsyncGenerator<ServiceInstance, undefined> {
  const error = whyNotReady();
  if (error !== undefined) throw error;
  const names = service === undefined ? services.names : [service];
  // Bounded by the instances of one service.
  const servers = new Set<string>();
  let last: string | undefined;
  for await (const contact of inTurns(instancesOf(services, names), runtime)) {
    const { service } = contact;
    if (service !== last) servers.clear();
    last = service;
    const instance = meetsShown(contact, where) ? serviceInstanceOf(contact) : undefined;
    if (instance === undefined) continue;
    const server = instanceOf(contact)?.address;
    if (server !== undefined && servers.has(server)) continue;
    if (server !== undefined) servers.add(server);
    yield instance;
  }
  return undefined;
}

/** `undefined` for a contact without a service or a valid address. */
export function serviceInstanceOf(contact: Contact): ServiceInstance | undefined {
  const { id, service } = contact;
  const endpoint = endpointOf(contact);
  if (typeof service !== 'string' || endpoint === undefined) return undefined;
  return { id, service, endpoint, tags: tagsOf(contact), details: detailsOf(contact) };
}

function* instancesOf(services: Cluster['services'], names: readonly string[]) {
  for (const name of names) yield* services.find(name);
}

function tagsOf({ data }: Contact): readonly string[] {
  const { tags } = Object(data) as { readonly tags?: unknown };
  return Array.isArray(tags) ? tags.filter((tag) => typeof tag === 'string') : [];
}

function detailsOf({ data }: Contact): Readonly<Record<string, string>> {
  const fields = { ...fieldsOf(fieldsOf(data).meta), ...fieldsOf(data) };
  const isPlain = (value: unknown) => ['string', 'number', 'boolean'].includes(typeof value);
  const plain = Object.entries(fields).filter(([, value]) => isPlain(value));
  return Object.fromEntries(plain.map(([name, value]) => [name, String(value)]));
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && !Array.isArray(value) ? Object(value) : {};
