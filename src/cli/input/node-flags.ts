// The flags of `disgover node`. `disgover doctor` takes them too, to examine the same command line.

import type { Command } from 'commander';
import { type Endpoint, parseEndpoint } from '../../agent/config/endpoint.js';
import { parsePairs } from '../../agent/config/kinds.js';
import { DisgoverError, quote } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { ContactInput } from '../../index.js';
import { keyFlag, listFlag, parseInteger, seedFlag } from './flags.js';
import { addGroupFlags, type GroupFlags } from './group-flags.js';
import { parseRegistration } from './registration.js';

export interface NodeFlags extends GroupFlags {
  readonly listen?: readonly Endpoint[];
  readonly advertise?: readonly Endpoint[];
  readonly origin?: readonly string[];
  readonly seed?: readonly string[];
  readonly expect?: number;
  readonly heldBytes?: number;
  readonly register?: readonly ContactInput[];
  /** False with `--no-cluster`. */
  readonly cluster?: boolean;
  readonly role?: readonly string[];
  readonly tag?: readonly string[];
}

/** @throws DisgoverError `ERR_BAD_OPTION`. */
function parseRole(text: string): string {
  if (text.trim() !== '') return text;
  throw new DisgoverError('BAD_OPTION', `--role takes a name, got ${quote(text)}`);
}

/** Keeps the text, which `parsePairs` reads. @throws DisgoverError `ERR_BAD_OPTION`. */
function parseTag(text: string): string {
  parsePairs([text], '--tag');
  return text;
}

export function addNodeFlags(command: Command): Command {
  const withOwn = command
    .addOption(keyFlag('listen', parseEndpoint('--listen')))
    .addOption(keyFlag('advertise', parseEndpoint('--advertise')))
    .addOption(keyFlag('origins'))
    .addOption(seedFlag())
    .addOption(keyFlag('expect', parseInteger('--expect', 1, limits.expectedNodes)))
    .addOption(keyFlag('held_bytes', parseInteger('--held-bytes', limits.frameBytes, limits.heldBytesMost)))
    .addOption(keyFlag('roles', parseRole))
    .addOption(keyFlag('tags', parseTag))
    .addOption(listFlag('--register <json>', 'host an entity, see below (repeatable)', parseRegistration))
    .option('--no-cluster', 'do not join the cluster that disgover members lists');
  return addGroupFlags(withOwn);
}
