// `disgover maintenance`: takes an entity, or all entities of an agent, out of the lists for a while.

import { Argument, type Command } from 'commander';
import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../client/index.js';
import type { Context } from '../context.js';
import { type AgentFlags, addAgentFlags } from '../input/agent-flags.js';
import { flag, nameFlag, targetOf } from '../input/flags.js';
import { idText } from '../output/contact-text.js';
import { missAtAgent, notFound } from '../output/miss.js';
import { askOnlyAgent } from '../requests/question.js';

interface Flags extends AgentFlags {
  readonly name?: ContactId;
  readonly reason?: string;
}

const NOTES = `
  disgover maintenance on --name db --reason backup   one entity
  disgover maintenance on --reason 'new kernel'       all entities of the agent
  disgover maintenance off

Ask the agent that hosts the entity. Maintenance lasts through restarts.
`;

export function define(command: Command, context: Context): void {
  command
    .description(
      'Begins or ends the maintenance of an entity. Without an id or a name, that of the whole agent.',
    )
    .addArgument(new Argument('<state>').choices(['on', 'off']))
    .argument('[id]', 'canonical base64; for a name see --name')
    .addOption(nameFlag())
    .addOption(flag('--reason <text>', 'shown with the health of each entry', String));
  addAgentFlags(command)
    .addHelpText('after', NOTES)
    .action(async (state: string, id: string | undefined, { name, reason, ...flags }: Flags) => {
      const isOn = state === 'on';
      if (!isOn && reason !== undefined) throw new DisgoverError('BAD_OPTION', 'only "on" takes --reason');
      const target = id === undefined && name === undefined ? undefined : targetOf(id, name);
      await askOnlyAgent(flags, context, async (agent, call) => {
        if (target === undefined)
          return isOn ? agent.startAgentMaintenance({ ...call, reason }) : agent.endAgentMaintenance(call);
        const isFound = isOn
          ? agent.startMaintenance(target, { ...call, reason })
          : agent.endMaintenance(target, call);
        if (!(await isFound)) throw notFound(target, await missAtAgent(agent, target, call));
      });
      const what = target === undefined ? 'the agent' : idText(target);
      context.output.result({ id: target, maintenance: isOn }, () => [`maintenance of ${what} is ${state}`]);
    });
}
