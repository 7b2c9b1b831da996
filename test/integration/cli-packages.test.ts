import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { built, Command } from '../support/command.js';
import { freePort } from '../support/free-port.js';

/** Packages take longer to load than the command takes to work. */
async function packagesLoadedBy(...args: readonly string[]): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), 'disgover-loaded-'));
  try {
    // What V8 writes down of coverage names each file that was loaded.
    await new Command(args, { NODE_V8_COVERAGE: folder }).ended;
    const reports = readdirSync(folder).map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')));
    const urls: string[] = reports.flatMap(({ result }) => result.map(({ url }: { url: string }) => url));
    const names = urls.flatMap((url) => /\/node_modules\/([^/]+)/.exec(url)?.[1] ?? []);
    return [...new Set(names)].sort();
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describe('disgover loads', () => {
  before(built);

  for (const args of [['--version'], ['--help']]) {
    it(`no engine for ${args.join(' ')}`, async () => {
      expect(await packagesLoadedBy(...args)).to.deep.equal(['commander', 'picocolors']);
    });
  }

  for (const args of [['members'], ['find', 'AAAA'], ['register', '--name', 'a'], ['watch'], ['doctor']]) {
    it(`no engine to ask an agent: ${args.join(' ')}`, async () => {
      const nobody = `http://127.0.0.1:${await freePort()}`;
      const packages = await packagesLoadedBy(...args, '--agent', nobody);
      expect(packages).to.deep.equal(['commander', 'multiformats', 'picocolors']);
    });
  }

  it('no packages for WebSockets and DNS to dial a node over TCP', async () => {
    const packages = await packagesLoadedBy('find', 'AAAA', '--seed', 'tcp://127.0.0.1:1');
    expect(packages).to.include('lru-cache').and.not.to.include.oneOf(['ws', 'dns-packet']);
  });
});
