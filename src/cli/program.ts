// The command line: all commands, and the options that they share.

import { Command } from 'commander';
import { version } from '../agent/version.ts';
import { addHelp } from './commands/help.ts';
import type { Context } from './context.ts';

/** Adds the flags and the action to a command. */
type Define = (command: Command, context: Context, load: (other: Command) => Promise<void>) => void;

/** In the order of the help. An empty summary hides a command. Only the typed command is loaded. */
const commands: readonly [name: string, summary: string, load: () => Promise<{ define: Define }>][] = [
  ['demo', 'start here: a tour of failover, actors, names and hops', () => import('./commands/demo.ts')],
  ['demo-agent', '', () => import('./demo/demo-agent.ts')],
  ['demo-database', '', () => import('./demo/demo-database.ts')],
  ['demo-host', '', () => import('./demo/demo-host.ts')],
  ['node', 'run a node until Ctrl-C or SIGTERM', () => import('./commands/node.ts')],
  ['agent', 'run a node with an HTTP interface, beside any application', () => import('./commands/agent.ts')],
  ['find', 'find the contact of an id or a name', () => import('./commands/find.ts')],
  ['resolve', 'list the endpoints of a service or a name', () => import('./commands/resolve.ts')],
  ['register', 'register an entity while the command runs', () => import('./commands/register.ts')],
  ['deregister', 'withdraw the contact of an id or a name', () => import('./commands/deregister.ts')],
  ['claim', 'run a command in one process at a time', () => import('./commands/claim.ts')],
  ['maintenance', 'take an entity or an agent out of the lists', () => import('./commands/maintenance.ts')],
  ['trace', 'show each node that a lookup asks', () => import('./commands/trace.ts')],
  ['ping', 'check whether a node responds and hosts an id', () => import('./commands/ping.ts')],
  ['members', 'list the members of the cluster', () => import('./commands/members.ts')],
  ['services', 'list the live instances of services', () => import('./commands/services.ts')],
  ['ls', 'list all registered contacts', () => import('./commands/ls.ts')],
  ['watch', 'print each change of members and contacts', () => import('./commands/watch.ts')],
  ['top', 'show a live view of members and services', () => import('./commands/top.ts')],
  ['control', 'show the control plane; admit or remove nodes', () => import('./commands/control.ts')],
  ['log', 'print the decisions of the control plane', () => import('./commands/log.ts')],
  ['orders', 'list the replica groups of the members', () => import('./commands/orders.ts')],
  ['where', 'find the replica group that is responsible for a name', () => import('./commands/where.ts')],
  ['doctor', 'explain why a node joins or does not join', () => import('./commands/doctor.ts')],
  ['reload', 'make the agent read its configuration again', () => import('./commands/reload.ts')],
  ['secret', 'make the secret of a new group', () => import('./commands/secret.ts')],
  ['backup', 'copy the data and the keys of an agent', () => import('./commands/backup.ts')],
  ['arbiter', 'check an arbiter that you have written', () => import('./commands/arbiter.ts')],
  ['hops', 'measure what lookups cost in a simulated network', () => import('./commands/hops.ts')],
  ['completions', 'print completions for bash, zsh or fish', () => import('./commands/completions.ts')],
];

const NOTES = `
Exit codes: 0 done, 1 not found, 64 usage, 65 bad data, 66 unreadable file,
69 no node reachable, 70 a bug, 71 refused by the system, 75 timed out,
76 another protocol, or TLS failed; 77 refused: another secret or group, no key,
not admitted; 78 bad configuration; 130 interrupted.`;

/** The program rejects instead of exiting. A wrong command line gives a `CommanderError`. */
export function makeProgram(context: Context): Command {
  const program = new Command('disgover')
    .description('Finds any entity (server, worker, actor, name) by its id, with no central server.')
    .version(version)
    .option('--json', 'JSON for programs: results on stdout, failures on stderr')
    .option('--debug', 'print stack traces of failures')
    .addHelpText('after', NOTES)
    // Names only: the arguments of a command are unknown until it is loaded.
    .configureHelp({ showGlobalOptions: true, subcommandTerm: (command) => command.name() })
    // Commander prints nothing, because run.ts reports all errors.
    .configureOutput({
      outputError: () => {},
      // The help for a command line without a command. With --json, an error is printed instead.
      writeErr: (text) => {
        if (!context.output.isJson) process.stderr.write(text);
      },
    })
    .exitOverride();
  const loaders = new Map<Command, () => Promise<void>>();
  const loadCommand = async (command: Command) => loaders.get(command)?.();
  for (const [name, summary, load] of commands) {
    const command = program.command(name, { hidden: summary === '' }).summary(summary);
    loaders.set(command, async () => (await load()).define(command, context, loadCommand));
  }
  program.hook('preSubcommand', (_program, command) => loadCommand(command));
  addHelp(program, loadCommand);
  return program;
}
