// `disgover resolve`: prints the endpoints of a name, as DNS and the resolver give them.

import type { Command } from 'commander';
import { DisgoverError, quote } from '../../base/errors.js';
import { idOfName } from '../../base/id/name.js';
import { limits } from '../../base/limits.js';
import type { AgentClient, Entry } from '../../client/index.js';
import { isFailing } from '../../cluster/directory/row-state.js';
import type { Contact, ContactId, Disgover } from '../../index.js';
import { type Endpoint, targetOf } from '../../resolve/endpoint.js';
import { resolveName } from '../../resolve/endpoints.js';
import { linesOf, listed, printChanges, type Table } from '../cluster-table.js';
import { idText } from '../contact-text.js';
import type { Context } from '../context.js';
import { NegativeAnswer } from '../failure.js';
import { watchFlag } from '../flags.js';
import { failingText, healthAtAgent, unlessRefused } from '../miss.js';
import { type AskFlags, addAskFlags, ask } from '../question.js';
import type { Call } from '../temporary-node.js';

interface Flags extends AskFlags {
  readonly watch?: boolean;
}

interface Row extends Omit<Endpoint, 'contact'> {
  /** The entity that serves here. */
  readonly id: ContactId;
}

/** The contacts that have a name. */
interface Named {
  readonly instances: readonly Contact[];
  readonly entity?: Contact | undefined;
  /** Instances, or the entity, that fail or are in maintenance. Read only if there is no healthy one. */
  readonly failing?: readonly Entry[];
}

export function define(command: Command, context: Context): void {
  const { output } = context;
  command
    .description(
      'Lists the endpoints of the healthy instances of a service, or else the endpoint of the entity of this name. Exits with 1 if there is none.',
    )
    .argument('<name>', 'name of a service or an entity, such as billing')
    .addOption(watchFlag());
  addAskFlags(command).action(async (name: string, { watch, ...flags }: Flags) => {
    if (name === '') throw new DisgoverError('MISSING_ARGUMENT', 'the name is empty');
    const table: Table<Row> = {
      head: ['endpoint', 'weight', 'id'],
      items: (state) => rowsOf(name, namedIn(state.entries(undefined), name)),
      cells: (row) => [endpointText(row), String(row.weight), idText(row.id)],
    };
    if (watch) return printChanges(flags, context, table);
    const named = await ask<Named>(flags, context, {
      agent: (agent, call) => namedAtAgent(agent, name, call),
      network: (node, call) => namedInNetwork(node, name, call),
    });
    const rows = rowsOf(name, named);
    output.result(rows, () => (rows.length === 0 ? [] : linesOf(output, table, rows)));
    if (rows.length === 0) throw new NegativeAnswer('NOT_FOUND', whyNone(name, named));
  });
}

function rowsOf(name: string, { instances, entity }: Named): readonly Row[] {
  // This source returns no promise, so the result is none.
  const endpoints = resolveName(
    { instances: () => instances, entity: () => entity },
    name,
  ) as readonly Endpoint[];
  return endpoints.map(({ contact: { id }, ...endpoint }) => ({ id, ...endpoint }));
}

function namedIn(contacts: readonly Contact[], name: string): Named {
  const id = idOfName(name);
  const instances = contacts.filter(({ service }) => service === name);
  return {
    instances: instances.sort((a, b) => (a.id < b.id ? -1 : 1)),
    entity: contacts.find((contact) => contact.id === id),
  };
}

async function namedAtAgent(agent: AgentClient, name: string, call: Call): Promise<Named> {
  const { status } = await agent.health(call);
  // Its list may be empty or old.
  if (status === 'waiting') throw new DisgoverError('NOT_READY', 'the agent does not know its cluster yet');
  const query = { ...call, service: name, limit: limits.pageContacts };
  const instances = await listed(agent.list(query));
  const id = idOfName(name);
  if (instances.length > 0 || id === undefined) return { instances };
  const entity = await agent.find(id, { ...call, onMiss: () => {} });
  if (entity !== undefined) return { instances, entity };
  const health = await healthAtAgent(agent, id, call);
  const failing = health
    ? [{ id, health }]
    : await unlessRefused(listed(agent.list({ ...query, health: 'failing' })));
  return { instances, failing: failing ?? [] };
}

/** Reads the list of a member. Entities of nodes outside the cluster need a lookup. */
async function namedInNetwork(node: Disgover, name: string, call: Call): Promise<Named> {
  const { observerOf } = await import('../observed-cluster.js');
  const endsAt = performance.now() + call.timeoutMs;
  const observer = await observerOf(node, call);
  const named = namedIn(observer?.list() ?? [], name);
  const id = idOfName(name);
  if (named.instances.length > 0 || named.entity !== undefined || id === undefined) return named;
  const failing = (observer?.unhealthy() ?? [])
    .filter(({ contact, health }) => isFailing(health) && (contact.id === id || contact.service === name))
    .map(({ contact, health }) => ({ id: contact.id, health }));
  if (failing.some((entry) => entry.id === id)) return { ...named, failing };
  const timeoutMs = Math.max(1, Math.ceil(endsAt - performance.now()));
  return { ...named, failing, entity: await node.find(id, { ...call, timeoutMs }) };
}

function endpointText({ scheme, path, ...target }: Row): string {
  return `${scheme === undefined ? '' : `${scheme}://`}${targetOf(target)}${path}`;
}

function whyNone(name: string, { instances, entity, failing = [] }: Named): string {
  if (instances.length > 0 || entity !== undefined)
    return `${quote(name)} is registered without a valid address in data.url, data.address or data.host`;
  const [first, ...others] = failing;
  if (first?.health === undefined) return `no service or entity has the name ${quote(name)}`;
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
  return `${quote(name)} has no healthy endpoint: ${failingText(first.id, first.health)}${more}`;
}
