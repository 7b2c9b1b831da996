// Makes the options of the agent's node.

import { asDisgoverError } from '../../base/errors.js';
import type { DisgoverOptions } from '../../index.js';
import type { Findings } from './findings.js';
import { groupOptions } from './group-options.js';
import type { KeyName, Settings } from './keys.js';
import type { Environment } from './settings.js';
import { transportErrorOf } from './transport-error.js';
import { makeTransports } from './transports.js';

export async function nodeOptions(
  settings: Settings,
  environment: Environment,
  findings: Findings,
): Promise<DisgoverOptions> {
  const { listen, advertise, origins, seeds = [], expect } = settings;
  const { tls, ...options } = await groupOptions(settings, environment, findings);
  const nameOf = (name: KeyName) => findings.placeOf(name).name;
  const names = { listen: nameOf('listen'), advertise: nameOf('advertise'), origins: nameOf('origins') };
  const transport = await makeTransports({ listen, advertise, origins, tls }, names).catch((thrown) => {
    const { key, code, detail } = transportErrorOf(asDisgoverError(thrown), nameOf);
    findings.refuse(key, code, detail);
    return [];
  });
  return { transport, seeds, ...(expect !== undefined && { expect }), ...options };
}
