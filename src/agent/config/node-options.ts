// Makes the options of the agent's node.

import { asDisgoverError, detailOf } from '../../base/errors.js';
import type { DisgoverOptions } from '../../index.js';
import { certificateNotes } from './certificate-notes.js';
import type { Findings } from './findings.js';
import { groupOptions } from './group-options.js';
import type { KeyName, Settings } from './keys.js';
import { renameOptions } from './option-names.js';
import type { Environment } from './settings.js';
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
    const error = asDisgoverError(thrown);
    const { text, keys } = renameOptions(detailOf(error), nameOf);
    // The errors of `makeTransports` itself begin with the name of the key.
    const named = (['advertise', 'origins'] as const).find((key) => text.startsWith(`${nameOf(key)} `));
    const code = error.fault === 'DUPLICATE_FLAG' ? 'BAD_OPTION' : error.fault;
    const detail = text.replace(/^(?:tcp|ws): /, '');
    findings.refuse(keys[0] ?? named ?? 'listen', keys[0] === 'advertise' ? 'BAD_ADVERTISE' : code, detail);
    return [];
  });
  if (transport.length > 0) findings.notes.push(...certificateNotes({ listen, advertise, tls }, nameOf));
  return { transport, seeds, ...(expect !== undefined && { expect }), ...options };
}
