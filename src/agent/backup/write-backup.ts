// Writes a backup: a new private folder, which gets its name only when it is complete and on the disk.

import { existsSync } from 'node:fs';
import { mkdtemp, open, rename, rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { DisgoverError, quote } from '../../base/errors.js';
import { reasonOf } from '../../io/files/read-file.js';
import { syncFolder } from '../../io/files/sync-folder.js';
import { copyDatabase, copyPrivately } from './copy-database.js';

/** The paths of the originals, by their names in the backup. Names that end in `.db` are SQLite databases. */
export type BackupFiles = Readonly<Record<string, string>>;

/** @throws DisgoverError `ERR_BACKUP_FAILED`, `ERR_PACKAGE_MISSING`; the signal's reason. */
export async function writeBackup(files: BackupFiles, folder: string, signal?: AbortSignal): Promise<void> {
  const target = resolve(folder);
  if (existsSync(target))
    throw new DisgoverError('BACKUP_FAILED', `${quote(folder, 256)} exists: name a new folder`);
  let partial: string | undefined;
  try {
    partial = await mkdtemp(`${target}.partial-`);
    for (const [name, original] of Object.entries(files)) {
      const copy = join(partial, name);
      await (name.endsWith('.db') ? copyDatabase(original, copy, { signal }) : copyPrivately(original, copy));
      const file = await open(copy, 'r+');
      await file.sync().finally(() => file.close());
    }
    await syncFolder(partial);
    signal?.throwIfAborted();
    // This fails if another backup has taken the name meanwhile.
    await rename(partial, target);
    await syncFolder(dirname(target));
  } catch (cause) {
    if (partial !== undefined) await rm(partial, { recursive: true, force: true });
    if ((cause as NodeJS.ErrnoException).syscall === undefined) throw cause;
    const detail = `${quote(folder, 256)} cannot be written: ${reasonOf(cause)}`;
    throw new DisgoverError('BACKUP_FAILED', detail, { cause });
  }
}
