// The finished cells of a sweep, one file each, so that an interrupted sweep can resume.

import { createHash } from 'node:crypto';
import { access, constants, mkdir, readdir, readFile, rm, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { HopsResult } from '../../testing/hops/measure-hops.js';
import type { HopsCell } from '../../testing/hops/parameters.js';
import { writing } from './output-files.js';

export function digestOf(...parts: readonly (string | Uint8Array)[]): string {
  return parts
    .reduce((hash, part) => hash.update(`${part.length} `).update(part), createHash('sha256'))
    .digest('hex');
}

export class SavedCells {
  readonly folder: string;
  readonly #inputs: string;

  /** `inputs`: a digest of all that a result depends on, besides its cell. */
  constructor(folder: string, inputs: string) {
    this.folder = folder;
    this.#inputs = inputs;
  }

  /** @throws DisgoverError `ERR_FILE_UNWRITABLE`, as `write` does. */
  open(): Promise<void> {
    return writing(this.folder, async () => {
      await mkdir(this.folder, { recursive: true });
      await access(this.folder, constants.W_OK);
    });
  }

  /** `undefined` if the cell was not saved, or only in part: the start of a JSON object does not parse. */
  read(cell: HopsCell): Promise<HopsResult | undefined> {
    return readFile(this.#pathOf(cell), 'utf8')
      .then(JSON.parse)
      .catch(() => undefined);
  }

  write(result: HopsResult): Promise<void> {
    return writing(this.folder, () => writeFile(this.#pathOf(result.cell), JSON.stringify(result)));
  }

  /** Removes all saved cells, also those of other inputs. */
  async clear(): Promise<void> {
    const names = (await readdir(this.folder).catch(() => [])).filter((name) =>
      /^[\da-f]{64}\.json$/.test(name),
    );
    for (const name of names) await rm(join(this.folder, name), { force: true });
  }

  /** Removes the folder if it is empty. */
  close(): Promise<void> {
    return rmdir(this.folder).catch(() => {});
  }

  #pathOf(cell: HopsCell): string {
    return join(this.folder, `${digestOf(this.#inputs, JSON.stringify(cell))}.json`);
  }
}
