// Replaces the names of the library's options in messages by the flags of the command line.

import { renameOptions } from '../../agent/config/option-names.js';

/** `tls.ca_file` → `--tls-ca`. The table of keys has the flags too, but would slow down `--help`. */
function flagOf(key: string): string {
  return key === 'origins' ? '--origin' : `--${key.replace(/^(tls\..*)_file$/, '$1').replace(/[._]/g, '-')}`;
}

export function inFlags(message: string): string {
  return renameOptions(message, flagOf)
    .text.replace(/^(BAD_OPTION: )group\b/, '$1--group')
    .replace(/(?<= )heldBytes\b/, '--held-bytes')
    .replace(/(?<= )maxSessions\b/, '--max-sessions')
    .replace(/(?<= maxLeaseMs: )\d+/g, (ms) => `${Number(ms) / 1_000}s`)
    .replace(/(?<= )maxLeaseMs\b/g, '--max-lease')
    .replace(/(?<=is a registered name: )pass \{ name: ("[^"]*") \}.*/, 'give --name $1')
    .replace('join the cluster, or ask an agent', 'use --agent, or another --group for a claim')
    .replace('start all with the same arbiter', 'give all the same --arbiter');
}
