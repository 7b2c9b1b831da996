// Explains why an id is missing: its check fails, it is in maintenance, or its name is that of a service.

import { quote } from '../base/errors.js';
import { nameMeantBy } from '../base/id/name.js';
import { type AgentClient, AgentError, type ContactId, type EntryHealth } from '../client/index.js';
import { idText, notFoundText } from './contact-text.js';
import { NegativeAnswer } from './failure.js';
import type { Call } from './temporary-node.js';

export interface Miss {
  readonly health?: EntryHealth | undefined;
  /** Whether a service with living instances has the name. */
  readonly isService?: boolean;
}

export function notFound(id: ContactId, { health, isService }: Miss): NegativeAnswer {
  if (health !== undefined) return new NegativeAnswer('NOT_FOUND', failingText(id, health));
  const name = nameMeantBy(id) ?? id;
  const word = /^\w[\w.-]*$/.test(name) ? name : quote(name);
  const hint = isService
    ? `; a service has this name: try disgover services ${word}, or disgover resolve ${word}`
    : '';
  return new NegativeAnswer('NOT_FOUND', `${notFoundText(id)}${hint}`);
}

/** Empty if the agent refuses the requests. */
export async function missAtAgent(agent: AgentClient, id: ContactId, call: Call): Promise<Miss> {
  const [health, services] = await Promise.all([
    healthAtAgent(agent, id, call),
    unlessRefused(agent.services(call)),
  ]);
  const meant = nameMeantBy(id);
  return { health, isService: services?.some(({ name }) => name === meant) ?? false };
}

/** Also undefined if the agent refuses: it is of an earlier release, or the token may not read. */
export async function healthAtAgent(
  agent: AgentClient,
  id: ContactId,
  call: Call,
): Promise<EntryHealth | undefined> {
  // A find would look an unknown id up in the network.
  const page = await unlessRefused(agent.page({ ...call, health: 'failing', where: { id } }));
  return page?.contacts[0]?.health;
}

/** `undefined` if the agent refuses the request. */
export async function unlessRefused<Answer>(answer: Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof AgentError) return undefined;
    throw error;
  }
}

export function failingText(id: ContactId, { status, reason }: EntryHealth): string {
  return `${idText(id)} ${status === 'maintenance' ? 'is in maintenance' : 'fails its check'}: ${reason}`;
}
