// @slow
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { actors } from '../../../src/actors/index.js';
import { ActorHosts, firstSegmentOf } from '../../support/actor-hosts.js';

describe('`fetch` of an actor rejects', () => {
  let hosts: ActorHosts;
  beforeEach(() => {
    hosts = new ActorHosts();
  });
  afterEach(() => hosts.close());

  it('if its kind is not attached, at the owner and elsewhere', async () => {
    const both = await hosts.ownerAndFront({ nameOf: firstSegmentOf });
    const wallets = both.map(({ node, url }) =>
      actors(node, { prefix: 'wallet/', url, leaseMs: 60_000, activate: () => 0 }),
    );
    await wallets[0]?.locate('ada');
    for (const { code, message } of await Promise.all(
      wallets.map((kind) => kind.fetch('ada').catch((error) => error)),
    ))
      expect([code, message.includes('attach')]).to.deep.equal(['ERR_BAD_OPTION', true]);
  });

  it('at the timeout of an upload, even after a garbage collection', async () => {
    setFlagsFromString('--expose-gc');
    const { rooms } = await hosts.start();
    hosts.handle = async () => runInNewContext('gc')();
    const upload = (): RequestInit => ({
      method: 'POST',
      body: new Blob(['hello']).stream(),
      duplex: 'half',
      signal: AbortSignal.timeout(1_000),
    });
    expect(await rooms.fetch('a', '/a', upload()).catch(({ name }) => name)).to.equal('TimeoutError');
  });
});
