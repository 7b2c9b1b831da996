// Reads what all cells of a sweep share: the latency matrix, the arbiter, and the program itself.

import { readdir, readFile } from 'node:fs/promises';
import { version } from '../../agent/version.js';
import { quote } from '../../base/errors.js';
import { readFileBytes } from '../../io/files/read-file.js';
import type { HopsSetting } from '../../testing/hops/cells.js';
import { workerUrl } from './in-thread.js';
import { parseMatrix } from './matrix.js';
import { digestOf } from './saved-cells.js';

const MAX_MATRIX_BYTES = 2 ** 26;

export interface InputFlags {
  readonly latency?: string | undefined;
  readonly arbiter?: string | undefined;
}

/** @throws DisgoverError `ERR_FILE_UNREADABLE`, `ERR_BAD_MATRIX`. */
export async function readSetting({ latency, arbiter }: InputFlags): Promise<HopsSetting> {
  const read = async (path: string) =>
    parseMatrix(await readFileBytes(path, 'FILE_UNREADABLE', MAX_MATRIX_BYTES), `--latency ${quote(path)}`);
  return {
    ...(latency !== undefined && { latency: await read(latency) }),
    // Only the threads load the arbiter. A thread can be ended, whatever timers the module has set.
    ...(arbiter !== undefined && { arbiter: {} }),
  };
}

/** Changes with the arbiter's name or file. An arbiter of this package has no file. */
export async function digestOfArbiter(arbiter = ''): Promise<string> {
  return digestOf(arbiter, await readFile(arbiter).catch(() => ''));
}

/** Two builds from a clone have one version, so the code beside the worker counts, too. */
export async function digestOfProgram(): Promise<string> {
  const names = (await readdir(new URL('.', workerUrl))).filter((name) => name.endsWith('.js')).sort();
  return digestOf(version, ...(await Promise.all(names.map((name) => readFile(new URL(name, workerUrl))))));
}
