// The command line: all commands, and the options that they share.

import { Command } from 'commander';
import { addHelp } from './commands/help.js';
import type { Context } from './context.js';
import { version } from './version.js';

/** Adds the flags and the action to a command. */
type Define = (command: Command, context: Context, load: (other: Command) => Promise<void>) => void;

/**
 * In the order of the help. Only the typed command is loaded, because most commands need the engine, which takes long to load.
 */
const commands: readonly { name: string; summary?: string; load: () => Promise<{ define: Define }> }[] = [
  {
    name: 'demo',
    summary: 'start here: five agents that find each other',
    load: () => import('./commands/demo.js'),
  },
  { name: 'demo-agent', load: () => import('./demo/demo-agent.js') },
  {
    name: 'node',
    summary: 'run a node until Ctrl-C or SIGTERM',
    load: () => import('./commands/node.js'),
  },
  {
    name: 'agent',
    summary: 'run a node with an HTTP interface, beside any application',
    load: () => import('./commands/agent.js'),
  },
  {
    name: 'find',
    summary: 'find the contact of an id or a name',
    load: () => import('./commands/find.js'),
  },
  {
    name: 'resolve',
    summary: 'list the endpoints of a service or a name',
    load: () => import('./commands/resolve.js'),
  },
  {
    name: 'register',
    summary: 'register an entity while the command runs',
    load: () => import('./commands/register.js'),
  },
  {
    name: 'deregister',
    summary: 'withdraw the contact of an id or a name',
    load: () => import('./commands/deregister.js'),
  },
  {
    name: 'trace',
    summary: 'show each node that a lookup asks',
    load: () => import('./commands/trace.js'),
  },
  {
    name: 'ping',
    summary: 'check whether a node answers and hosts an id',
    load: () => import('./commands/ping.js'),
  },
  {
    name: 'members',
    summary: 'list the members of the cluster',
    load: () => import('./commands/members.js'),
  },
  {
    name: 'services',
    summary: 'list the living instances of services',
    load: () => import('./commands/services.js'),
  },
  {
    name: 'ls',
    summary: 'list all registered contacts',
    load: () => import('./commands/ls.js'),
  },
  {
    name: 'watch',
    summary: 'print each change of members and contacts',
    load: () => import('./commands/watch.js'),
  },
  {
    name: 'top',
    summary: 'show a live view of members and services',
    load: () => import('./commands/top.js'),
  },
  {
    name: 'control',
    summary: 'show the control plane; admit or remove nodes',
    load: () => import('./commands/control.js'),
  },
  {
    name: 'log',
    summary: 'print the decisions of the control plane',
    load: () => import('./commands/log.js'),
  },
  {
    name: 'orders',
    summary: 'list the replica groups of the members',
    load: () => import('./commands/orders.js'),
  },
  {
    name: 'where',
    summary: 'find the replica group that is responsible for a name',
    load: () => import('./commands/where.js'),
  },
  {
    name: 'doctor',
    summary: 'explain why a node joins or does not join',
    load: () => import('./commands/doctor.js'),
  },
  {
    name: 'arbiter',
    summary: 'check an arbiter that you have written',
    load: () => import('./commands/arbiter.js'),
  },
  {
    name: 'completions',
    summary: 'print completions for bash, zsh or fish',
    load: () => import('./commands/completions.js'),
  },
];

const NOTES = `
Exit codes: 0 done, 1 not found, 64 usage, 65 bad data, 66 unreadable file,
69 no node reachable, 70 a bug, 71 refused by the system, 75 timed out,
76 another protocol, or TLS failed; 77 refused: another secret or group, no key,
not admitted; 78 bad configuration; 130 interrupted.`;

/** The program rejects instead of exiting: with a `CommanderError` for a wrong command line, or with the error of the command. */
export function makeProgram(context: Context): Command {
  const program = new Command('disgover')
    .description('Finds any entity (server, worker, actor, name) by its id, with no central server.')
    .version(version)
    .option('--json', 'JSON for programs: results on stdout, failures on stderr')
    .option('--debug', 'print stack traces of failures')
    .addHelpText('after', NOTES)
    // Names only: the arguments of a command are unknown until it is loaded.
    .configureHelp({ showGlobalOptions: true, subcommandTerm: (command) => command.name() })
    // Commander prints nothing, because main.ts reports all errors.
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
  for (const { name, summary = '', load } of commands) {
    const command = program.command(name, { hidden: summary === '' }).summary(summary);
    loaders.set(command, async () => (await load()).define(command, context, loadCommand));
  }
  program.hook('preSubcommand', (_program, command) => loadCommand(command));
  addHelp(program, loadCommand);
  return program;
}
