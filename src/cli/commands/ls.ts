// `disgover ls`: lists the registered contacts.

import type { Command } from 'commander';
import type { Pair } from '../../agent/config/kinds.js';
import { agentLimits } from '../../agent/limits.js';
import { meets } from '../../base/contact-where.js';
import { quote } from '../../base/errors.js';
import type { HealthFilter } from '../../client/index.js';
import type { Contact } from '../../index.js';
import type { Context } from '../context.js';
import { healthFlag, whereFlag } from '../input/flags.js';
import { type Listing, listed, printList } from '../output/cluster-table.js';
import { dataText, healthCells, idText, transportText } from '../output/contact-text.js';
import { type AskFlags, addAskFlags } from '../requests/question.js';

interface Flags extends AskFlags, HealthFilter {
  readonly where?: readonly Pair[];
}

const NOTHING = {
  any: 'nothing is registered',
  failing: 'nothing fails',
  healthy: 'nothing healthy is registered; --health any also lists what fails or is in maintenance',
};

export function define(command: Command, context: Context): void {
  command
    .description(
      'Lists all contacts that live members of the cluster have registered. Exits with 1 if no contact matches --where.',
    )
    .addOption(whereFlag())
    .addOption(healthFlag());
  addAskFlags(command).action(async ({ where = [], health, ...flags }: Flags) => {
    await printList(flags, context, contactsWith(where, health));
  });
}

function contactsWith(where: readonly Pair[], health: HealthFilter['health']): Listing<Contact> {
  const isWanted = (contact: Contact) => meets(contact, where);
  return {
    health,
    head: ['id', ...(health ? ['health'] : []), 'address', 'data'],
    items: (state) => state.entries(health).filter(isWanted),
    // Filtered again here: --where may name a field twice, and the object keeps only the last value.
    ask: async (agent, call) => {
      const query = { ...call, health, limit: agentLimits.pageContacts, where: Object.fromEntries(where) };
      return (await listed(agent.list(query))).filter(isWanted);
    },
    cells: (entry) => [
      idText(entry.id),
      ...healthCells(entry, health),
      transportText(entry.transport),
      dataText(entry),
    ],
    none:
      where.length === 0
        ? NOTHING[health ?? 'healthy']
        : `nothing ${health === 'failing' ? 'that fails ' : health ? '' : 'healthy '}has ${where.map((pair) => quote(pair.join('='))).join(' and ')}`,
    isWanted: where.length > 0,
  };
}
