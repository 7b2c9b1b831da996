// The reads of Consul's API that describe this agent: its members, and its own registrations.

import { createHash } from 'node:crypto';
import { endpoint } from '../../../../base/address/host.js';
import type { RegistrationRecord } from '../../../registry/record.js';
import { version } from '../../../version.js';
import { json, reply } from '../../answer.js';
import { inTurns, longJson } from '../../long-list.js';
import type { HttpParts } from '../../parts.js';
import { type Catalog, topics } from './catalog.js';
import { DATACENTER, type Host, hostOf, type Instance, ownInstance } from './instance.js';
import { noSuchService, recordOf } from './own-records.js';
import {
  type Asked,
  filterIn,
  indexHeaders,
  NAME,
  nameIn,
  nextChange,
  queryOf,
  type Routes,
} from './request.js';
import { checksOf, type HealthCheck, maintenanceChecksOf, memberOf, SAMPLE } from './shapes.js';
import { indexOfTime } from './topics.js';

/** The statuses of `agent/health/service`, the worst first, each with its HTTP status. */
const HTTP_STATUS = { maintenance: 503, critical: 503, warning: 429, passing: 200 };
type Status = keyof typeof HTTP_STATUS;

export function addAgentReads(routes: Routes, parts: HttpParts, catalog: () => Catalog): void {
  const { cluster, registry, runtime } = parts;
  const ownHost = (): Host => ({ ...hostOf(cluster.me), maintenance: registry.agentMaintenance?.reason });
  const leader = () => {
    const { Addr, Port } = memberOf(cluster.me);
    return endpoint(Addr, Port);
  };

  routes.get('/v1/agent/self', (asked) => {
    const { Node, ID, Meta } = ownHost().node;
    const Config = { Datacenter: DATACENTER, NodeName: Node, NodeID: ID, Server: true, Version: version };
    return unblocked(asked, { Config, Member: memberOf(cluster.me), Meta });
  });
  routes.get('/v1/agent/members', (asked) => {
    const filter = filterIn(queryOf(asked), memberOf(cluster.me));
    return json(cluster.members().map(memberOf).filter(filter));
  });
  routes.get('/v1/catalog/datacenters', (asked) => whenReady(asked, [DATACENTER]));
  routes.get('/v1/status/leader', (asked) => whenReady(asked, leader()));
  routes.get('/v1/status/peers', (asked) => whenReady(asked, [leader()]));

  routes.get('/v1/agent/services', (asked) => {
    const filter = filterIn(queryOf(asked), SAMPLE.service);
    const write = ({ service }: Instance) => (filter(service) ? entryOf(service.ID, service) : '');
    return longJson(ownInstances(), write, { around: ['{', '}'] });
  });
  routes.get('/v1/agent/checks', (asked) => {
    const filter = filterIn(queryOf(asked), checksOf(SAMPLE)[0] as HealthCheck);
    return longJson(ownChecks(filter), (check) => entryOf(check.CheckID, check), { around: ['{', '}'] });
  });
  routes.get(`/v1/agent/service/${NAME}`, async (asked) => {
    const [query, id] = [queryOf(asked), nameIn(asked)];
    if (query.has('hash')) await catalog().update();
    let service = hashedService(id);
    if (query.get('hash') === service.ContentHash) {
      await nextChange(asked, query, parts, [catalog().topics, topics.service(service.Service)]);
      service = hashedService(id);
    }
    return json(service, { 'X-Consul-ContentHash': service.ContentHash });
  });
  routes.get(`/v1/agent/health/service/id/${NAME}`, (asked) => {
    const health = localHealthOf(instanceOf(nameIn(asked)));
    return healthAnswer(asked, health.AggregatedStatus, health);
  });
  routes.get(`/v1/agent/health/service/name/${NAME}`, async (asked) => {
    const name = nameIn(asked);
    await catalog().update();
    const own = catalog()
      .instances(name)
      .filter(({ host }) => host.node.ID === parts.node.id);
    if (own.length === 0) throw noSuchService(name);
    const entries = own.map(localHealthOf);
    return healthAnswer(asked, worstOf(entries.map(({ AggregatedStatus }) => AggregatedStatus)), entries);
  });

  function whenReady(asked: Asked, value: unknown): Response {
    const error = parts.whyNotReady();
    if (error !== undefined) throw error;
    return unblocked(asked, value);
  }

  function unblocked(asked: Asked, value: unknown): Response {
    queryOf(asked);
    return json(value, indexHeaders(indexOfTime(cluster.changes.last)));
  }

  function instanceOf(serviceId: string): Instance {
    const record = recordOf(parts, serviceId);
    const instance = record && read(record, ownHost());
    if (instance === undefined) throw noSuchService(serviceId);
    return instance;
  }

  function hashedService(serviceId: string) {
    const { service } = instanceOf(serviceId);
    const ContentHash = createHash('sha256').update(JSON.stringify(service)).digest('hex').slice(0, 16);
    return { ...service, ContentHash };
  }

  async function* ownInstances(): AsyncGenerator<Instance> {
    const host = ownHost();
    for await (const record of inTurns(registry.records(), runtime)) {
      const instance = read(record, host);
      if (instance !== undefined) yield instance;
    }
  }

  /** The answer has one check for each id, so the worst stands for all that share an id. */
  async function* ownChecks(filter: (check: HealthCheck) => boolean): AsyncGenerator<HealthCheck> {
    yield* maintenanceChecksOf(ownHost()).filter(filter);
    const shared = new Map<string, HealthCheck>();
    for await (const instance of ownInstances())
      for (const check of checksOf(instance).filter(filter)) {
        const other = shared.get(check.CheckID);
        if (other === undefined && !registry.isSharedCheck(check.CheckID)) yield check;
        else if (other === undefined || worstOf([other.Status, check.Status]) !== other.Status)
          shared.set(check.CheckID, check);
      }
    yield* shared.values();
  }
}

function read(record: RegistrationRecord, host: Host): Instance | undefined {
  const instance = ownInstance(record, host);
  // A parsed contact takes ten times the memory of its bytes.
  record.contact.forgetParsed();
  return instance;
}

const entryOf = (key: string, value: object) => `${JSON.stringify(key)}:${JSON.stringify(value)}`;

function localHealthOf(instance: Instance) {
  const Checks = [...maintenanceChecksOf(instance.host), ...checksOf(instance)];
  const statuses = Checks.map(({ Type, Status }) => (Type === 'maintenance' ? Type : Status));
  return { AggregatedStatus: worstOf(statuses), Service: instance.service, Checks };
}

function worstOf(statuses: readonly string[]): Status {
  return (Object.keys(HTTP_STATUS) as Status[]).find((status) => statuses.includes(status)) ?? 'passing';
}

function healthAnswer(asked: Asked, worst: Status, value: object): Response {
  const status = HTTP_STATUS[worst];
  const format = queryOf(asked).get('format');
  const isText = format ? format === 'text' : asked.env.incoming.headers.accept?.startsWith('text/plain');
  if (!isText) return json(value, {}, status);
  return reply(worst, { 'Content-Type': 'text/plain; charset=utf-8' }, status);
}
