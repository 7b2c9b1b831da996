// How much space the data directory takes, and how much is left.

import { readdirSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** In bytes. */
export interface DiskSpace {
  /** The files in the folder. */
  readonly used: number;
  /** These two are of the file system. */
  readonly free: number;
  readonly size: number;
}

/** `undefined` if the system does not tell. */
export function diskSpaceOf(folder: string): DiskSpace | undefined {
  try {
    const { bavail, blocks, bsize } = statfsSync(folder);
    const sizes = readdirSync(folder).map(
      (name) => statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0,
    );
    return { used: sizes.reduce((a, b) => a + b, 0), free: bavail * bsize, size: blocks * bsize };
  } catch {
    return undefined;
  }
}
