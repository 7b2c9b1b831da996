// The writes of Consul's API: clients register services and checks, report results, and begin maintenance.

import { DisgoverError, quote } from '../../../../base/errors.js';
import type { Contact, ContactId } from '../../../../index.js';
import type { AgentParts } from '../../../parts.js';
import type { Check, CheckStatus } from '../../../registry/check.js';
import { consulId } from '../../../registry/consul-id.js';
import { Queues } from '../../../registry/queues.js';
import type { RegistrationRecord } from '../../../registry/record.js';
import { reply } from '../../answer.js';
import { bytesOf, readObject } from '../../body.js';
import { callerOf } from '../../guards/guard.js';
import { readCheck, statusIn } from './check-definition.js';
import { Fields } from './fields.js';
import { defaultCheckId } from './instance.js';
import { contactIdOfService, noSuchService, recordOf } from './own-records.js';
import { type Asked, flagIn, NAME, nameIn, queryOf, type Routes, refuseQuery } from './request.js';
import { readDefinition } from './service-definition.js';

const REPORTS = { pass: 'passing', warn: 'warning', fail: 'critical' } as const;

export function addWrites(routes: Routes, parts: AgentParts): void {
  const { node, registry } = parts;
  // A write that reads the checks of a record and puts them back must not overlap with another.
  const queues = new Queues();
  const put = (path: string, write: (asked: Asked, query: URLSearchParams) => Promise<unknown>) =>
    routes.put(`/v1/agent/${path}`, async (asked) => {
      await write(asked, queryOf(asked));
      return reply(null);
    });

  put('service/register', (asked, query) => {
    const { name, data, checks } = readDefinition(bodyOf(asked));
    const contact = { id: consulId(node.id, data.id), service: name, data };
    const isReplacing = flagIn(query, 'replace-existing-checks');
    rightsOf(asked).authorize(contact);
    return queues.run(contact.id, () => {
      // Earlier versions stored a check without its name and id. The client could never report to it again.
      const kept = isReplacing ? [] : checksOf(registry.record(contact.id)).filter((check) => check.name);
      return registry.put(contact, putOptions(asked, withChecks(kept, checks)));
    });
  });
  put(`service/deregister/${NAME}`, async (asked) => {
    const id = nameIn(asked);
    if (!(await registry.release(contactIdOfService(parts, id), rightsOf(asked)))) throw noSuchService(id);
  });
  put(`service/maintenance/${NAME}`, async (asked, query) => {
    const [id, reason] = [nameIn(asked), reasonIn(query)];
    const isKnown = await registry.setMaintenance(contactIdOfService(parts, id), reason, rightsOf(asked));
    if (!isKnown) throw noSuchService(id);
  });
  put('maintenance', (asked, query) => {
    if (!callerOf(asked.env.incoming).mayWrite) throw new DisgoverError('FORBIDDEN', 'needs write');
    return registry.setAgentMaintenance(reasonIn(query));
  });

  put('check/register', (asked) => {
    const fields: Fields = new Fields(bodyOf(asked));
    const serviceId =
      fields.text('ServiceID') ?? fields.refuse('ServiceID is missing: checks of a node are not supported');
    const check = readCheck(fields);
    const added = { id: check.name ?? fields.refuse('Name is missing'), ...check };
    const id = contactIdOfService(parts, serviceId);
    return changeChecks(asked, id, serviceId, (checks) => withChecks(checks, [added]));
  });
  put(`check/deregister/${NAME}`, async (asked) => {
    const checkId = nameIn(asked);
    const records = registry.withCheck(checkId);
    if (records.length === 0) throw new DisgoverError('CONTACT_NOT_FOUND', `no check has the id ${quote(checkId)}`);
    for (const { contact } of records)
      await changeChecks(asked, contact.id, checkId, (checks) => checks.filter(({ id }) => id !== checkId));
  });
  put(`check/update/${NAME}`, (asked) => {
    const fields: Fields = new Fields(bodyOf(asked));
    return report(asked, statusIn(fields) ?? fields.refuse('Status is missing'), fields.text('Output'));
  });
  for (const [word, status] of Object.entries(REPORTS))
    put(`check/${word}/${NAME}`, (asked, query) => report(asked, status, query.get('note') || undefined));

  async function report(asked: Asked, status: CheckStatus, output: string | undefined): Promise<void> {
    const checkId = nameIn(asked);
    let isKnown = false;
    for (const [id, check] of targetsOf(checkId))
      if (await registry.report(id, { check, status, output }, rightsOf(asked))) isKnown = true;
    // Clients look for these words of Consul, and then register again.
    if (!isKnown)
      throw new DisgoverError('CONTACT_NOT_FOUND', `CheckID ${quote(checkId)} does not have associated TTL`);
  }

  /** The checks with this id. Without any, `service:ID` names the only check of that service. */
  function targetsOf(checkId: string): readonly (readonly [ContactId, string | undefined])[] {
    const records = registry.withCheck(checkId);
    if (records.length > 0) return records.map(({ contact }) => [contact.id, checkId]);
    const serviceId = checkId.slice(defaultCheckId('').length);
    const record = checkId === defaultCheckId(serviceId) ? recordOf(parts, serviceId) : undefined;
    return record?.checks?.length === 1 ? [[record.contact.id, undefined]] : [];
  }

  /** `name`: how the client has named the registration. */
  function changeChecks(
    asked: Asked,
    id: ContactId,
    name: string,
    change: (checks: readonly Check[]) => readonly Check[],
  ): Promise<unknown> {
    return queues.run(id, async () => {
      const record = registry.record(id);
      if (record === undefined) throw noSuchService(name);
      const { service, data } = record.contact.contact;
      if (id !== consulId(node.id, Object(data).id))
        throw new DisgoverError('BAD_CHECK', `${quote(name)} is a native registration: put it with its checks`);
      // The put may wait for a probe, and must not bring back a service that was deregistered meanwhile.
      const expect = () => {
        if (registry.record(id) === undefined) throw noSuchService(name);
      };
      return registry.put({ id, service, data }, { ...putOptions(asked, change(checksOf(record))), expect });
    });
  }
}

const bodyOf = ({ env }: Asked) => readObject(bytesOf(env.incoming));

const checksOf = (record: RegistrationRecord | undefined) => record?.checks?.map(({ check }) => check) ?? [];

/** A new check replaces the one with its id. */
function withChecks(checks: readonly Check[], added: readonly Check[]): readonly Check[] {
  return [...checks.filter(({ id }) => !added.some((check) => check.id === id)), ...added];
}

/** `undefined` ends the maintenance. */
function reasonIn(query: URLSearchParams): string | undefined {
  if (!query.get('enable')) refuseQuery('enable is missing: send enable=true or enable=false');
  return flagIn(query, 'enable') ? query.get('reason') || 'no reason was given' : undefined;
}

function putOptions(asked: Asked, checks: readonly Check[]) {
  return { ...rightsOf(asked), checks, isHeartbeat: false, from: asked.env.incoming.socket.remoteAddress };
}

function rightsOf({ env }: Asked): { readonly authorize: (contact: Contact) => void } {
  return {
    authorize(contact) {
      const refusal = callerOf(env.incoming).refusalOf(contact);
      if (refusal !== undefined) throw DisgoverError.from(refusal);
    },
  };
}
