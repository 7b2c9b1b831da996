// Keeps the services of the agent's configuration registered.

import { isDeepStrictEqual } from 'node:util';
import { asDisgoverError, DisgoverError, quote } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { checkOptionNames } from '../../base/option-names.js';
import type { AgentParts } from '../parts.js';
import { type Check, readChecks } from './check.js';
import { consulId, defaultCheckId } from './consul-id.js';
import { digestOf } from './contact-versions.js';

/** An instance that the agent registers itself. Many agents may have the same one. */
export interface DeclaredService {
  /** The name of the service. */
  readonly name: string;
  /** Tells apart the instances of this agent, and is their `ID` in Consul's API. Default: the name. */
  readonly id?: string;
  /** `data` of the contact, such as `{ port: 80 }`. */
  readonly data?: Readonly<Record<string, unknown>>;
  readonly checks?: readonly Check[];
}

/** The rest of a contact is left to its id, addresses and version. */
const MAX_BYTES = limits.contactBytes - 1_024;

/** @throws DisgoverError `ERR_BAD_OPTION`, `ERR_UNKNOWN_OPTION`, `ERR_BAD_CHECK`, `ERR_CONTACT_TOO_LARGE`. */
export function checkService(service: DeclaredService, takenIds: Set<string>): void {
  checkOptionNames('service', service, ['name', 'id', 'data', 'checks']);
  const { name, id = name, data, checks } = service;
  if (![name, id].every((text) => typeof text === 'string' && text !== ''))
    throw new DisgoverError('BAD_OPTION', 'a service needs a name, and its id must be a text');
  if (takenIds.has(id))
    throw new DisgoverError('BAD_OPTION', `another service has the id ${quote(id)}: give each an id`);
  takenIds.add(id);
  const bytes = Buffer.byteLength(JSON.stringify([name, id, data]));
  if (bytes > MAX_BYTES) throw new DisgoverError('CONTACT_TOO_LARGE', `${bytes} > ${MAX_BYTES} bytes`);
  readChecks(undefined, checks);
}

/** @throws as `checkService`. */
export function checkServices(services: readonly DeclaredService[]): void {
  const ids = new Set<string>();
  for (const service of services) checkService(service, ids);
}

export class Declared {
  readonly #parts: Pick<AgentParts, 'node' | 'registry' | 'log'>;
  #services: readonly DeclaredService[] = [];
  #last: Promise<unknown> = Promise.resolve();
  #hasFailed = false;

  constructor(parts: Pick<AgentParts, 'node' | 'registry' | 'log' | 'store'>) {
    this.#parts = parts;
    parts.store.onRecovered(() => this.#hasFailed && this.apply(this.#services));
  }

  /** Registers the new and changed services, and ends those of earlier lists. Never rejects. */
  async apply(services: readonly DeclaredService[]): Promise<void> {
    this.#services = services;
    this.#last = this.#last.then(() => this.#write(services));
    await this.#last;
  }

  async #write(services: readonly DeclaredService[]): Promise<void> {
    const { node, registry, log } = this.#parts;
    const wanted = new Map(services.map((one) => [consulId(node.id, one.id ?? one.name), one]));
    const ended = [...registry.records()].filter((one) => one.isDeclared && !wanted.has(one.contact.id));
    const results = await Promise.allSettled([
      ...ended.map(({ contact }) => registry.release(contact.id)),
      ...Array.from(wanted.values(), (service) => this.#put(service)),
    ]);
    const failed = results.filter((result) => result.status === 'rejected');
    this.#hasFailed = failed.length > 0;
    if (failed[0] === undefined) return;
    const { code, message } = asDisgoverError(failed[0].reason);
    log.warn({ code }, `${failed.length} services of the configuration are not up to date: ${message}`);
  }

  async #put({ name, id = name, data, checks: given = [] }: DeclaredService): Promise<void> {
    const { node, registry } = this.#parts;
    const contact = { id: consulId(node.id, id), service: name, data: { ...data, id } };
    const checks = given.map((check, index) => ({
      id: defaultCheckId(id, index, given.length),
      name: `Service '${name}' check`,
      // The agent's start does not show that the service runs.
      ...(check.ttl !== undefined && { status: 'critical' as const }),
      ...check,
    }));
    const record = registry.record(contact.id);
    const isSame =
      record?.isDeclared &&
      record.digest === digestOf(contact) &&
      isDeepStrictEqual(record.checks?.map(({ check }) => check) ?? [], checks);
    if (!isSame) await registry.put(contact, { checks, isHeartbeat: false, isDeclared: true });
  }
}
