// `disgover deregister`: withdraws an entity, whichever agent hosts it.

import type { Command } from 'commander';
import type { ContactId } from '../../client/index.js';
import { type AgentFlags, addAgentFlags } from '../agent-flags.js';
import { idText, nobodyHas } from '../contact-text.js';
import type { Context } from '../context.js';
import { NegativeAnswer } from '../failure.js';
import { nameFlag, targetOf, timeoutFlag } from '../flags.js';
import { askAgent } from '../question.js';

interface Flags extends AgentFlags {
  readonly name?: ContactId;
}

export function define(command: Command, context: Context): void {
  command
    .description(
      'Withdraws the contact of an id or a name. Exits with 1 if there is none, and with 77 if a program hosts it with the library. A client that renews the contact will register it again.',
    )
    .argument('[id]', 'canonical base64; for a name see --name')
    .addOption(nameFlag())
    .addOption(timeoutFlag());
  addAgentFlags(command).action(async (id: string | undefined, { name, ...flags }: Flags) => {
    const target = targetOf(id, name);
    const isWithdrawn = await askAgent(flags, context, (agent, call) => agent.deregister(target, call), {
      isOnly: true,
    });
    if (!isWithdrawn) throw new NegativeAnswer('NOT_FOUND', nobodyHas(target));
    context.output.result({ id: target }, () => [`withdrawn ${idText(target)}`]);
  });
}
