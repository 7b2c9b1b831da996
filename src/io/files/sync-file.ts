// Flushes open files by their descriptors. Under Yarn's Plug'n'Play, `sync` and `datasync` of a file handle throw.

import { fdatasync, fsync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';

/** Flushes data and metadata. Keep the file open until this settles. */
export const syncFile = ({ fd }: FileHandle): Promise<void> => promisify(fsync)(fd);

/** A write-ahead log. */
export type LogFile = Pick<FileHandle, 'datasync' | 'close'>;

/** As with a handle, `close` waits for running flushes, which could otherwise reach a reused descriptor. */
export function asLogFile(file: FileHandle): LogFile {
  const flushes = new Set<Promise<void>>();
  return {
    datasync() {
      const flush = promisify(fdatasync)(file.fd).finally(() => flushes.delete(flush));
      flushes.add(flush);
      return flush;
    },
    async close() {
      await Promise.allSettled(flushes);
      await file.close();
    },
  };
}
