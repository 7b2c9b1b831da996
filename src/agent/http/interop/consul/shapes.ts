// Converts instances and members to the objects of Consul's HTTP API. Each member is a Consul node.

import { type Health, isFailing } from '../../../../cluster/directory/row-state.js';
import type { Cluster, Member } from '../../../../cluster/index.js';
import { isLiving } from '../../../../cluster/members/state.js';
import type { AgentParts } from '../../../parts.js';
import { type ServiceInstance, serviceInstanceOf, serviceInstances } from '../service-instances.js';

/** The only data centre. */
export const DATACENTER = 'dc1';

/** An instance, and the member that hosts it. */
export interface Listed {
  readonly instance: ServiceInstance;
  readonly member: Member | undefined;
  readonly health?: Health | undefined;
}

/** The instances of a service, by default of all services, that have all the tags. */
export async function* listed(
  parts: Pick<AgentParts, 'cluster' | 'runtime' | 'whyNotReady'>,
  service?: string,
  tags: readonly string[] = [],
): AsyncGenerator<Listed, undefined> {
  const { cluster } = parts;
  const members = new Map(cluster.members().map((member) => [member.id as string, member]));
  for await (const instance of serviceInstances(parts, service)) {
    if (!tags.every((tag) => instance.tags.includes(tag))) continue;
    const health = cluster.healthOf(instance.id)?.health;
    const member = members.get(cluster.hosts(instance.id)[0] ?? '');
    yield { instance, member, health: isFailing(health) ? undefined : health };
  }
  return undefined;
}

/** The instances whose check has a status of Consul's, or `any`. */
export async function* inState(
  parts: Parameters<typeof listed>[0],
  state: string,
): AsyncGenerator<Listed, undefined> {
  const { cluster } = parts;
  if (state !== 'critical')
    for await (const one of listed(parts)) if (state === 'any' || state === statusOf(one.health)) yield one;
  if (state !== 'any' && state !== 'critical') return undefined;
  const living = cluster.members().filter(({ state }) => isLiving({ state }));
  const members = new Map(living.map((member) => [JSON.stringify(member.transport), member]));
  for (const { contact, health } of cluster.unhealthy()) {
    const instance = isFailing(health) ? serviceInstanceOf(contact) : undefined;
    if (instance !== undefined)
      yield { instance, member: members.get(JSON.stringify(contact.transport)), health };
  }
  return undefined;
}

const statusOf = (health: Health | undefined) =>
  isFailing(health) ? 'critical' : (health?.status ?? 'passing');

/** An entry of `GET /v1/health/service/:name`. */
export function healthOf({ instance, member, health }: Listed): object {
  return {
    Node: nodeOf(member),
    Service: {
      ID: idOf(instance),
      Service: instance.service,
      Tags: instance.tags,
      Address: instance.endpoint.host,
      Port: instance.endpoint.port ?? 0,
      Meta: instance.details,
      TaggedAddresses: {},
      Weights: { Passing: instance.endpoint.weight, Warning: 1 },
    },
    Checks: [checkOf({ instance, member, health })],
  };
}

/** An entry of `GET /v1/health/state/any`. */
export function checkOf({ instance, member, health }: Listed): object {
  const { service, tags } = instance;
  const id = idOf(instance);
  return {
    Node: nodeOf(member).Node,
    CheckID: `service:${id}`,
    Name: `Service '${service}' check`,
    Status: statusOf(health),
    Notes: '',
    Output: health?.reason ?? '',
    ServiceID: id,
    ServiceName: service,
    ServiceTags: tags,
  };
}

/** An entry of `GET /v1/catalog/service/:name`. Some clients need the same order as in `health/service`. */
export function catalogOf({ instance, member }: Listed): object {
  const { Meta, ...node } = nodeOf(member);
  return {
    ...node,
    NodeMeta: Meta,
    ServiceID: idOf(instance),
    ServiceName: instance.service,
    ServiceTags: instance.tags,
    ServiceAddress: instance.endpoint.host,
    ServicePort: instance.endpoint.port ?? 0,
    ServiceMeta: instance.details,
    ServiceTaggedAddresses: {},
    ServiceWeights: { Passing: instance.endpoint.weight, Warning: 1 },
  };
}

/** The tags of each service, by its name. */
export async function tagsOf(
  instances: AsyncIterable<ServiceInstance>,
): Promise<Readonly<Record<string, readonly string[]>>> {
  const tags = new Map<string, Set<string>>();
  for await (const instance of instances) {
    const known = tags.get(instance.service) ?? new Set();
    for (const tag of instance.tags) known.add(tag);
    tags.set(instance.service, known);
  }
  return Object.fromEntries(Array.from(tags, ([name, known]) => [name, [...known].sort()]));
}

export function nodesOf(cluster: Cluster): readonly object[] {
  return cluster
    .members()
    .filter(({ state }) => state === 'alive')
    .map(nodeOf);
}

export function nodeOf(member: Member | undefined) {
  const address = [member?.transport].flat()[0]?.host ?? '';
  return {
    ID: member?.id ?? '',
    Node: member?.tags.name ?? member?.id ?? '',
    Address: address,
    Datacenter: DATACENTER,
    TaggedAddresses: { lan: address, wan: address },
    Meta: member?.tags ?? {},
  };
}

/** Instances that were registered through this API show the id that their client gave. */
const idOf = ({ id, details }: ServiceInstance): string => details.id ?? id;
