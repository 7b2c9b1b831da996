// Finds the files that restore an agent, from its configuration.

import { existsSync } from 'node:fs';
import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import { DisgoverError, quote } from '../../base/errors.js';
import { reasonOf } from '../../io/files/read-file.js';
import { defaultDataFolder } from '../config/data-folder.js';
import { DEFAULT_HTTP } from '../config/http-options.js';
import { ConfigurationError } from '../config/problem.js';
import { type Given, readSettings } from '../config/settings.js';
import { defined } from '../defined.js';
import { FILE } from '../store/open-database.js';
import type { BackupFiles } from './write-backup.js';

export interface BackupPlan {
  readonly files: BackupFiles;
  /** What a restore needs in addition to the files. */
  readonly notes: readonly string[];
}

/** @throws ConfigurationError; DisgoverError `ERR_BAD_OPTION`, `ERR_FILE_NOT_FOUND`, `ERR_FILE_UNREADABLE`. */
export async function planBackup(given: Given): Promise<BackupPlan> {
  const { settings, problems } = readSettings(given);
  const [first, ...others] = problems;
  if (first !== undefined) throw new ConfigurationError([first, ...others]);
  const { port } = settings['http.listen'] ?? DEFAULT_HTTP;
  const folder = settings.data_dir ?? defaultDataFolder(given.environment, port);
  if (folder === undefined)
    throw new DisgoverError('BAD_OPTION', 'an agent with the HTTP port 0 has no data folder without --data');
  const ownLog = join(folder, 'control.db');
  const { control = existsSync(ownLog) ? 'sqlite' : '' } = settings;
  const files = defined({
    [FILE]: join(folder, FILE),
    'node.key': settings.key_file ?? join(folder, 'node.key'),
    'control.db': control === 'sqlite' ? ownLog : /^sqlite:(?!:memory:$)(.+)/s.exec(control)?.[1],
    'disgover.toml': given.file?.path,
    secret: settings.secret_file,
    tokens: settings['http.token_file'],
    'tls.crt': settings['tls.cert_file'],
    'tls.key': settings['tls.key_file'],
    'ca.crt': settings['tls.ca_file'],
  });
  for (const path of Object.values(files)) await checkReadable(path);
  const notes = [
    ...(control.startsWith('etcd')
      ? ['the control log is in etcd: save it with "etcdctl snapshot save"']
      : []),
    ...(given.environment.DISGOVER_SECRET ? ['DISGOVER_SECRET is not in the backup'] : []),
  ];
  return { files, notes };
}

async function checkReadable(path: string): Promise<void> {
  try {
    await access(path, constants.R_OK);
  } catch (cause) {
    const [code, advice] =
      (cause as NodeJS.ErrnoException).code === 'ENOENT'
        ? (['FILE_NOT_FOUND', "give the agent's --config, --data and --key-file"] as const)
        : (['FILE_UNREADABLE', "run the command as the agent's user, or as root"] as const);
    throw new DisgoverError(code, `${quote(path, 256)}: ${reasonOf(cause)}: ${advice}`, { cause });
  }
}
