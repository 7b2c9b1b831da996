// The files and packages that a process loads. Loading often takes longer than the work itself.

import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface Loaded {
  /** Our own files, as paths within `dist`. */
  readonly files: readonly string[];
  readonly packages: readonly string[];
}

/** `run` starts the process with the given variables, and resolves when it has ended. */
export async function loadedBy(run: (env: NodeJS.ProcessEnv) => Promise<unknown>): Promise<Loaded> {
  const folder = mkdtempSync(join(tmpdir(), 'disgover-loaded-'));
  try {
    // V8's coverage names each loaded file.
    await run({ NODE_V8_COVERAGE: folder });
    const reports = readdirSync(folder).map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')));
    const urls: string[] = reports.flatMap(({ result }) => result.map(({ url }: { url: string }) => url));
    const names = urls.flatMap((url) => /\/node_modules\/([^/]+)/.exec(url)?.[1] ?? []);
    const dist = new URL('../../dist/', import.meta.url).href;
    const files = urls.filter((url) => url.startsWith(dist)).map((url) => url.slice(dist.length));
    return { files, packages: [...new Set(names)].sort() };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
