// What the names in the zones of the DNS server mean.

import { printIp } from '../../address/ip.js';
import { nameOf } from '../../id/name.js';
import { type Contact, idOf } from '../../index.js';
import type { Endpoint } from '../../resolve/endpoint.js';
import { endpointsOf, type NameSource, resolveName } from '../../resolve/endpoints.js';
import type { Lookups } from './lookups.js';
import type { NameIndex } from './name-index.js';
import type { DnsSettings } from './options.js';
import { ODD, types } from './query.js';
import { type DnsRecord, ZoneRecords } from './records.js';
import type { Answer } from './reply.js';

export interface Zone {
  /** `cluster`: services, members and entities. `entities`: names are kept whole. `reverse`: addresses. */
  readonly kind: 'cluster' | 'entities' | 'reverse';
  readonly records: ZoneRecords;
  /** The zone with a dot in front. */
  readonly suffix: string;
}

export interface ZonesParts {
  readonly index: NameIndex;
  readonly lookups: Lookups;
  readonly settings: DnsSettings;
  /** The host of this DNS server. */
  readonly server: string;
  readonly random: () => number;
}

/** The endpoints of a name; `undefined` if the name does not exist. */
type Found = readonly Endpoint[] | undefined;

/** `_web._tcp` and `_web._TAG` (RFC 2782). */
const UNDERSCORED = /^_(.+)\._([^.]+)$/;
const ADDRESS = /^([\da-f]{8}|[\da-f]{32})\.addr$/;
/** Names that only ever have names below them. */
const INNER = /^(?:|service|node|addr|_tcp)$/;

export class Zones {
  readonly #parts: ZonesParts;
  /** The longest first. */
  readonly #zones: readonly Zone[];
  readonly #datacenter: RegExp;
  readonly #listed: NameSource;
  readonly #all: NameSource;

  constructor(parts: ZonesParts) {
    const { index, lookups, settings, server } = parts;
    this.#parts = parts;
    const zonesOf = (kind: Zone['kind'], names: readonly string[]) =>
      names.map((name) => ({ kind, records: new ZoneRecords(name, server, settings), suffix: `.${name}` }));
    this.#zones = [
      ...zonesOf('cluster', settings.zones),
      ...zonesOf('entities', settings.entityZones),
      ...zonesOf('reverse', ['in-addr.arpa', 'ip6.arpa']),
    ].sort((a, b) => b.suffix.length - a.suffix.length);
    this.#datacenter = new RegExp(`(?<=(?:^|\\.)(?:service|node|addr|_tcp))\\.${settings.datacenter}$`);
    const entity = (name: string) => {
      const named = index.get(`${name}.entity`);
      // Of names that differ only in case, that in lower case counts.
      return (named.length > 1 && named.find(({ id }) => id === idOf(name))) || named[0];
    };
    this.#listed = { instances: (name) => index.get(`${name}.service`), entity };
    this.#all = { ...this.#listed, entity: (name) => entity(name) ?? lookups.find(name) };
  }

  /** The zone that has the name. */
  of(name: string): Zone | undefined {
    return this.#zones.find(({ records, suffix }) => name.endsWith(suffix) || name === records.zone);
  }

  /** @throws DisgoverError, or rejects, if a lookup is not allowed or fails. */
  answer(zone: Zone, name: string, type: number): Answer | Promise<Answer> {
    const { records, kind, suffix } = zone;
    const relative = name.slice(0, Math.max(0, name.length - suffix.length));
    if (relative === '' && type === types.SOA) return { rcode: 'NOERROR', records: [records.soa] };
    if (relative === '' && type === types.NS) return { rcode: 'NOERROR', records: [records.ns] };
    if (name.includes(ODD)) return answerOf(zone, type, undefined);
    if (kind === 'reverse') {
      const exists = relative === '' || this.#parts.index.has(name);
      return answerOf(
        zone,
        type,
        exists ? (type === types.PTR ? this.#pointers(zone, name) : []) : undefined,
      );
    }
    const found = kind === 'cluster' ? this.#inCluster(relative) : this.#whole(name, relative);
    const answer = (endpoints: Found) =>
      answerOf(zone, type, endpoints && records.of(endpoints, type, this.#parts.random));
    return found instanceof Promise ? found.then(answer) : answer(found);
  }

  #inCluster(relative: string): Found | Promise<Found> {
    const { index, settings } = this.#parts;
    const name = relative.endsWith(settings.datacenter) ? relative.replace(this.#datacenter, '') : relative;
    if (INNER.test(name) || name === settings.datacenter) return this.#named(relative, this.#listed, true);
    const kind = name.slice(name.lastIndexOf('.') + 1);
    const labels = name.slice(0, -kind.length - 1);
    let keys: readonly string[];
    if (kind === 'service') {
      const [, service, tag] = UNDERSCORED.exec(labels) ?? [];
      const underscored = tag === 'tcp' ? `${service}.service` : `${tag}.${service}.tag`;
      keys = service === undefined ? [name, `${labels}.tag`] : [underscored];
    } else if (kind === 'node') keys = [name];
    else if (kind === '_tcp' && name.startsWith('_')) return this.#named(labels.slice(1), this.#all);
    else return addressIn(name) ?? this.#named(name, this.#all);
    for (const key of keys) if (index.get(key).length > 0) return endpointsOf(index.get(key));
    // The list decides, so that a flood of lookups cannot delay these answers.
    const exists = keys.some((key) => index.has(key)) || (kind === 'service' && /^_[^.]+$/.test(labels));
    return this.#named(relative, this.#listed, exists);
  }

  #whole(name: string, relative: string): Found | Promise<Found> {
    return addressIn(relative) ?? this.#named(name, this.#all, relative === '' || relative === 'addr');
  }

  /** The name of a service or an entity. */
  #named(name: string, source: NameSource, exists = false): Found | Promise<Found> {
    const { index } = this.#parts;
    const found = (endpoints: readonly Endpoint[]) =>
      endpoints.length > 0 || exists || index.has(`${name}.entity`) || index.has(`${name}.service`)
        ? endpoints
        : undefined;
    const endpoints = resolveName(source, name);
    return endpoints instanceof Promise ? endpoints.then(found) : found(endpoints);
  }

  /** The members at an address, or else its entities and services. */
  #pointers({ records }: Zone, name: string): DnsRecord[] {
    const { index, settings } = this.#parts;
    const [zone] = settings.zones;
    const contacts = index.get(name);
    const members = contacts.flatMap((one) => (index.isMember(one) ? `${one.member}.node.${zone}` : []));
    const nameOfEntity = ({ id, service }: Contact) => {
      const own = nameOf(id);
      if (own === undefined || own.includes(' '))
        return typeof service === 'string' ? `${service}.service.${zone}` : [];
      return this.of(own.toLowerCase())?.kind === 'entities' ? own : `${own}.${zone}`;
    };
    return records.pointers(members.length > 0 ? members : contacts.flatMap(nameOfEntity));
  }
}

/** `found`: `undefined` if the name does not exist. */
function answerOf({ records }: Zone, type: number, found: DnsRecord[] | undefined): Answer {
  if (found !== undefined && type === types.ANY) return { rcode: 'NOERROR', records: [records.any] };
  if (found !== undefined && found.length > 0) return { rcode: 'NOERROR', records: found };
  return { rcode: found === undefined ? 'NXDOMAIN' : 'NOERROR', authority: records };
}

/** The targets of SRV records have their address in their name: `0a000007.addr` is 10.0.0.7. */
function addressIn(name: string): Found {
  const hex = ADDRESS.exec(name)?.[1];
  if (hex === undefined) return undefined;
  return endpointsOf([
    { id: idOf(name), data: undefined, transport: { type: 'dns', host: printIp(Buffer.from(hex, 'hex')) } },
  ]);
}
