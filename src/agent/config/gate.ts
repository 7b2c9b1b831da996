// Applies the node's rule of the gate (`dht/gate.ts`) to a configuration, so that `--check` finds it, and the message names flags.

import { wayInto, whyGateIsNeeded } from '../../dht/gate.js';
import { isSource } from '../../dht/options.js';
import type { DisgoverOptions } from '../../index.js';
import { wayPastTokens } from '../check-options.js';
import type { HttpOptions } from '../http/options.js';

/** Why the node must not start, if so. `secretFile` is the name of that flag or key. */
export function whyOpen(node: DisgoverOptions, secretFile: string, http?: HttpOptions): string | undefined {
  if (node.secret !== undefined) return undefined;
  const sources = (node.seeds ?? []).filter(isSource);
  const way = wayInto({ transports: [node.transport].flat(), sources }) ?? wayPastTokens(node, http);
  const none = secretFile.startsWith('--') ? `${secretFile} none` : `${secretFile} = "none"`;
  return way && whyGateIsNeeded(way, `give that file to all nodes as ${secretFile}`, none);
}
