// Finds the registrations of this agent by the ids that Consul's clients use.

import { DisgoverError, quote } from '../../../../base/errors.js';
import type { ContactId } from '../../../../index.js';
import type { AgentParts } from '../../../parts.js';
import { consulId } from '../../../registry/consul-id.js';
import type { RegistrationRecord } from '../../../registry/record.js';

type Parts = Pick<AgentParts, 'node' | 'registry'>;

/** A native registration has its contact id as the id of its service. */
export function contactIdOfService({ node, registry }: Parts, serviceId: string): ContactId {
  const native = serviceId as ContactId;
  return registry.record(native) === undefined ? consulId(node.id, serviceId) : native;
}

export function recordOf(parts: Parts, serviceId: string): RegistrationRecord | undefined {
  return parts.registry.record(contactIdOfService(parts, serviceId));
}

export function noSuchService(name: string): DisgoverError {
  return new DisgoverError('CONTACT_NOT_FOUND', `no such service is registered here: ${quote(name)}`);
}
