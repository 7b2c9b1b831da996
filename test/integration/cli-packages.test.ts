import { expect } from 'chai';
import { built, Command } from '../support/command.js';
import { freePort } from '../support/free-port.js';
import { loadedBy } from '../support/loaded.js';

async function packagesLoadedBy(...args: readonly string[]): Promise<readonly string[]> {
  return (await loadedBy((env) => new Command(args, env).ended)).packages;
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
