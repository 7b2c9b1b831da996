// Turns the group flags into settings of the agent's configuration, and these into options of a node.

import { Findings } from '../agent/config/findings.js';
import { type GroupOptions, groupOptions } from '../agent/config/group-options.js';
import { DisgoverError } from '../base/errors.js';
import type { GroupFlags } from './group-flags.js';
import type { Output } from './output.js';

/** `tls.ca_file` → `--tls-ca`. The table of keys has the flags too, but it loads the control plane. */
const flagOf = (key: string) => `--${key.replace(/^(tls\..*)_file$/, '$1').replace(/[._]/g, '-')}`;

/** @throws DisgoverError `ERR_BAD_OPTION`, `ERR_KEY_FILE_UNREADABLE`, `ERR_BAD_KEY`, `ERR_ARBITER_LOAD_FAILED`. */
export async function optionsOfFlags(flags: GroupFlags, output: Output): Promise<GroupOptions> {
  const settings = {
    group: flags.group,
    key_file: flags.keyFile,
    secret_file: flags.secretFile,
    require_identity: flags.requireIdentity,
    arbiter: flags.arbiter,
    'tls.cert_file': flags.tlsCert,
    'tls.key_file': flags.tlsKey,
    'tls.ca_file': flags.tlsCa,
    'tls.request_cert': flags.tlsRequestCert,
    'tls.name': flags.tlsName,
  };
  const findings = new Findings(new Map(), flagOf);
  const options = await groupOptions(settings, process.env, findings);
  for (const note of findings.notes) output.notice(note);
  if (findings.problems[0] !== undefined) throw findings.problems[0].fault;
  const { tls } = options;
  if (tls === undefined || (tls.cert ?? tls.key ?? tls.ca) !== undefined) return options;
  throw new DisgoverError('BAD_OPTION', 'TLS needs --tls-ca, or --tls-cert and --tls-key');
}
