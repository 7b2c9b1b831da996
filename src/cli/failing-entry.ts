// Finds out whether an id is left out of lists because its check fails or it is in maintenance.

import { type AgentClient, AgentError, type ContactId, type EntryHealth } from '../client/index.js';
import type { Call } from './client.js';
import { idText } from './contact-text.js';

/** Undefined also if the agent does not say: it is of an earlier release, or the token may not read. */
export async function healthAtAgent(
  agent: AgentClient,
  id: ContactId,
  call: Call,
): Promise<EntryHealth | undefined> {
  try {
    // A find would look an unknown id up in the network.
    const { contacts } = await agent.page({ ...call, health: 'failing', where: { id } });
    return contacts[0]?.health;
  } catch (fault) {
    if (fault instanceof AgentError) return undefined;
    throw fault;
  }
}

export function failingText(id: ContactId, { status, reason }: EntryHealth): string {
  return `${idText(id)} ${status === 'maintenance' ? 'is in maintenance' : 'fails its check'}: ${reason}`;
}
