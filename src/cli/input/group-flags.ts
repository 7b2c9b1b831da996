// The flags for the group and its secrets, for every command that connects to nodes. No flag takes a secret
// itself, because every user of the machine can read command lines.

import type { Command } from 'commander';
import { checkArbiter } from '../../agent/config/arbiter-name.js';
import { type KeyName, keyNames } from '../../agent/config/keys.js';
import { limits } from '../../base/limits.js';
import { keyFlag, parseCount, parseInteger } from './flags.js';

export interface GroupFlags {
  readonly group?: string;
  readonly keyFile?: string;
  readonly secretFile?: string;
  readonly requireIdentity?: boolean;
  readonly replicas?: number;
  readonly quorum?: number;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly tlsCa?: string;
  readonly tlsRequestCert?: boolean;
  readonly tlsName?: string;
  readonly arbiter?: string;
}

/** The configuration keys of these flags. */
export const groupKeys = keyNames.filter(
  (name) =>
    name.startsWith('tls.') ||
    /^(?:arbiter|group|key_file|secret_file|require_identity|replicas|quorum)$/.test(name),
);

/** The defaults that differ from those of an agent. */
const defaults: { readonly [Name in KeyName]?: string } = {
  key_file: 'a new key',
  secret_file: 'DISGOVER_SECRET',
};

const parsers: { readonly [Name in KeyName]?: (text: string) => unknown } = {
  arbiter: (text) => checkArbiter('--arbiter', text),
  replicas: parseCount('--replicas'),
  quorum: parseInteger('--quorum', 1, 2 * limits.contactsInReply),
};

export function addGroupFlags(command: Command): Command {
  command.optionsGroup('Options of the group:');
  for (const name of groupKeys) {
    command.addOption(keyFlag(name, parsers[name] ?? String, defaults[name]));
  }
  return command;
}
