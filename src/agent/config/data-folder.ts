// The data directory: its default path, and whether the agent can write to it.

import { constants } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import { DisgoverError, quote } from '../../base/errors.js';
import { reasonOf } from '../../io/files/read-file.js';
import type { Environment } from './settings.js';

/**
 * The state folder from systemd, or else a folder in the user's state folder (XDG Base Directory). The latter
 * is named after the HTTP port, so that agents of one user do not share it. `undefined` for port 0, which
 * changes at each start; the agent then keeps everything in memory.
 */
export function defaultDataFolder(
  { STATE_DIRECTORY = '', XDG_STATE_HOME = '' }: Environment,
  httpPort: number,
): string | undefined {
  const [ofService = ''] = STATE_DIRECTORY.split(':');
  if (ofService !== '') return ofService;
  if (httpPort === 0) return undefined;
  const ofUser = isAbsolute(XDG_STATE_HOME) ? XDG_STATE_HOME : join(homedir(), '.local', 'state');
  return join(ofUser, 'disgover', String(httpPort));
}

/** Checks the folder, or its nearest existing parent. @throws DisgoverError `ERR_DATA_DIR_NOT_WRITABLE`. */
export async function checkDataFolder(folder: string): Promise<void> {
  const refuse = (why: string, cause?: unknown) =>
    new DisgoverError('DATA_DIR_NOT_WRITABLE', `${quote(folder)}: ${why}`, { cause });
  for (let at = folder; ; at = dirname(at)) {
    try {
      if (!(await stat(at)).isDirectory()) throw refuse(`${quote(at)} is not a directory`);
      return await access(at, constants.W_OK);
    } catch (error) {
      if (error instanceof DisgoverError) throw error;
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw refuse(reasonOf(error), error);
    }
  }
}
