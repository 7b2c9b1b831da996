// The flags of `disgover node`. `disgover doctor` accepts the same ones, so that it can examine the same command line.

import type { Command } from 'commander';
import { type Endpoint, parseEndpoint } from '../agent/config/endpoint.js';
import { DisgoverError, quote } from '../base/errors.js';
import type { ContactInput } from '../index.js';
import { expectFlag, listFlag, type Pair, parsePair, seedFlag } from './flags.js';
import { addGroupFlags, type GroupFlags } from './group-flags.js';
import { parseRegistration } from './registration.js';

export interface NodeFlags extends GroupFlags {
  readonly listen?: readonly Endpoint[];
  readonly advertise?: readonly Endpoint[];
  readonly origin?: readonly string[];
  readonly seed?: readonly string[];
  readonly expect?: number;
  readonly register?: readonly ContactInput[];
  /** False with `--no-cluster`. */
  readonly cluster?: boolean;
  readonly role?: readonly string[];
  readonly tag?: readonly Pair[];
}

/** @throws DisgoverError `ERR_BAD_OPTION`. */
function parseRole(text: string): string {
  if (text.trim() !== '') return text;
  throw new DisgoverError('BAD_OPTION', `--role takes a name, got ${quote(text)}`);
}

export function addNodeFlags(command: Command): Command {
  const withOwn = command
    .addOption(
      listFlag(
        '--listen <address>',
        'tcp://HOST:PORT or ws://HOST:PORT (one of each; default: tcp, 127.0.0.1, a free port)',
        parseEndpoint('--listen'),
      ),
    )
    .addOption(
      listFlag(
        '--advertise <address>',
        'the address that others dial, if it differs from --listen (one for each)',
        parseEndpoint('--advertise'),
      ),
    )
    .addOption(
      listFlag('--origin <origin>', 'origin of web pages that may open WebSockets (repeatable)', String),
    )
    .addOption(seedFlag())
    .addOption(expectFlag())
    .addOption(
      listFlag('--role <name>', 'what this member does; other members see it (repeatable)', parseRole),
    )
    .addOption(
      listFlag(
        '--tag <key=value>',
        'further information for other members (repeatable)',
        parsePair('--tag', 'KEY=VALUE, such as zone=north'),
      ),
    )
    .addOption(listFlag('--register <json>', 'host an entity, see below (repeatable)', parseRegistration))
    .option('--no-cluster', 'do not join the cluster that disgover members lists');
  return addGroupFlags(withOwn);
}
