import { createServer } from 'node:https';
import { createSecureContext } from 'node:tls';
import { expect } from 'chai';
import sinon from 'sinon';
import { mistakeInTls } from '../../../src/actors/http/tls-mistakes.js';
import { ActorHosts, post } from '../../support/actor-hosts.js';
import { mutualTls, pair, pem } from '../../support/certificates.js';

const ca = pem('ca.crt');
const { cert, key } = pair('server');

describe('the option tls of actors', () => {
  let hosts: ActorHosts;
  let emitWarning: sinon.SinonStub;
  beforeEach(() => {
    hosts = new ActorHosts();
    emitWarning = sinon.stub(process, 'emitWarning');
  });
  afterEach(() => {
    emitWarning.restore();
    return hosts.close();
  });

  /** A host that forwards to one that requires a client certificate. */
  async function frontWith(tls: object) {
    const server = createServer(mutualTls as object);
    return (await hosts.ownerAndFront({ server, scheme: 'https' }, { tls }))[1];
  }

  const mistakes = {
    'tls.ca is not PEM': { ca: 'ca.crt' },
    'tls.key is not PEM': { ca, cert, key: ['server.key'] },
    'tls.ca has no readable certificate': { ca: Buffer.from(key) },
    'tls.key has no readable private key': { ca, cert, key: cert },
    'tls.key does not belong to tls.cert': { ca, cert, key: pem('client.key') },
    'tls.passphrase is missing or wrong': { ca, cert, key: pem('server-encrypted.key') },
    'tls is unusable': { ca: 7 },
  };
  for (const [cause, tls] of Object.entries(mistakes))
    it(`warns at the start, and fails requests, with "${cause}"`, async () => {
      const front = await frontWith(tls);
      const warning = front.node.snapshot().warnings.find(({ code }) => code === 'ERR_TLS_KEY_MISMATCH');
      expect(warning?.message).to.include(cause);
      expect(emitWarning.args.join()).to.include(cause);
      expect(await post(front, '/a')).to.include({ status: 503, text: 'ERR_TLS_FAILED\n' });
      expect(String(hosts.failures[0]?.error)).to.include(cause);
    });

  it('needs both halves of a pair', () => {
    expect(mistakeInTls({ cert })?.message).to.include('needs tls.key');
    expect(mistakeInTls({ key })?.message).to.include('needs tls.cert');
  });

  it('takes every form that tls.connect takes', () => {
    for (const tls of [
      { rejectUnauthorized: false, ca: undefined, cert: '' },
      { ca: [Buffer.from(ca), `# a comment\n${ca}`] },
      { cert: cert + key, key: [{ pem: cert + key }] },
      { secureContext: createSecureContext(), ca: 'unused' },
    ])
      expect(mistakeInTls(tls)).to.equal(undefined);
  });

  it('does no harm, even with a mistake, among hosts without HTTPS', async () => {
    const [, front] = await hosts.ownerAndFront({}, { tls: { ca: 'ca.crt' } });
    expect(await post(front, '/a')).to.include({ status: 200 });
  });

  it('trusts an intermediate authority without its root', async () => {
    const owner = { server: createServer(pair('issued')), scheme: 'https' } as const;
    const [, front] = await hosts.ownerAndFront(owner, { tls: { ca: pem('issuing-ca.crt') } });
    expect(await post(front, '/a')).to.include({ status: 200 });
  });

  it('presents its client certificate', async () => {
    expect(await post(await frontWith({ ca, ...pair('client') }), '/a')).to.include({ status: 200 });
  });

  it('is named if the other host requires a certificate that it lacks', async () => {
    const front = await frontWith({ ca });
    expect(await post(front, '/a')).to.include({ status: 503, text: 'ERR_TLS_FAILED\n' });
    expect(String(hosts.failures[0]?.error)).to.include('requires a client certificate');
  });

  it('is named as a possible cause if the other host hangs up on its certificate', async () => {
    await post(await frontWith({ ca, ...pair('other') }), '/a');
    expect(String(hosts.failures[0]?.error)).to.include('accepts tls.cert');
    expect(hosts.seen).to.deep.equal([]);
  });
});
