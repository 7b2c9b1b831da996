// The flags of an agent's configuration, for `disgover agent` and `disgover backup`.

import type { Sources } from '../../agent/config/configure.js';
import type { KeyName } from '../../agent/config/keys.js';
import type { Flags } from '../../agent/config/settings.js';
import { flag, valuesOfKeys } from './flags.js';

export const configFlag = () =>
  flag('--config <file>', 'the configuration in TOML (also DISGOVER_CONFIG)', String);

/** `given` has the parsed flags of a command: `--config`, and those of the keys in `names`. */
export function sourcesOf(given: Readonly<Record<string, unknown>>, names: readonly KeyName[]): Sources {
  const flags = valuesOfKeys(given, names) as Flags;
  return { file: fileOf(given.config as string | undefined), environment: process.env, flags };
}

function fileOf(config: string | undefined): Sources['file'] {
  if (config !== undefined) return { path: config, name: '--config' };
  const { DISGOVER_CONFIG: path = '' } = process.env;
  return path === '' ? undefined : { path, name: 'DISGOVER_CONFIG' };
}
