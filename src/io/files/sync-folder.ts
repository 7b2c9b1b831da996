// The names of new files, too, have to survive a power cut.

import { open } from 'node:fs/promises';

/** Not every system lets a folder be opened: there it is written as soon as the system sees fit. */
export async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, 'r').catch(() => undefined);
  try {
    await folder?.sync();
  } catch {
    // The same.
  } finally {
    await folder?.close();
  }
}
