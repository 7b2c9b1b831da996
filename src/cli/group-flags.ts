// The flags for the group and its secrets, for every command that connects to nodes. No flag takes a secret
// itself, because every user of the machine can read command lines.

import type { Command } from 'commander';
import { checkArbiter } from '../agent/config/arbiter-name.js';
import { type KeyName, keyNames } from '../agent/config/keys.js';
import { keyFlag } from './flags.js';

export interface GroupFlags {
  readonly group?: string;
  readonly keyFile?: string;
  readonly secretFile?: string;
  readonly requireIdentity?: boolean;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly tlsCa?: string;
  readonly tlsRequestCert?: boolean;
  readonly tlsName?: string;
  readonly arbiter?: string;
}

/** The configuration keys of these flags. */
export const groupKeys = keyNames.filter(
  (name) => name.startsWith('tls.') || /^(?:arbiter|group|key_file|secret_file|require_identity)$/.test(name),
);

/** The defaults that differ from those of an agent. */
const defaults: { readonly [Name in KeyName]?: string } = {
  key_file: 'a new key',
  secret_file: 'DISGOVER_SECRET',
};

export function addGroupFlags(command: Command): Command {
  command.optionsGroup('Options of the group:');
  for (const name of groupKeys) {
    const parse = name === 'arbiter' ? (text: string) => checkArbiter('--arbiter', text) : String;
    command.addOption(keyFlag(name, parse, defaults[name]));
  }
  return command;
}
