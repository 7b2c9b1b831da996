import { once } from 'node:events';
import { expect } from 'chai';
import { misplacedAddress } from '../../src/base/misplaced-address.js';
import { AgentClient } from '../../src/client/index.js';
import type { Disgover } from '../../src/index.js';
import { resolver } from '../../src/resolve/index.js';
import { withAgents } from '../support/agents.js';
import { built } from '../support/command.js';
import { warningsDuring } from '../support/process-warnings.js';
import { runQuickly } from '../support/quick-command.js';

const CODE = 'ERR_OPTION_IN_CONTACT';
const shop = { name: 'shop', address: '127.0.0.7', port: 8080 };
const options = { node: { expect: 1, logger: { debug() {}, info() {}, warn() {}, error() {} } } };
const codesAt = (node: Disgover) => node.snapshot().warnings.map(({ code }) => code);

describe('an address outside data', () => {
  before(built);

  it('is a mistake unless data has that part of the address', () => {
    for (const contact of [
      { url: 'http://a' },
      { host: 'a', data: { port: 1 } },
      { address: 'a', data: null },
      { port: '80', data: { host: 'a' } },
    ])
      expect(misplacedAddress(contact)?.code).to.equal(CODE);
    for (const contact of [
      {},
      { host: 'a', data: { url: 'http://b' } },
      { port: 1, data: { port: 1 } },
      { address: { street: 'a' } },
    ])
      expect(misplacedAddress(contact)).to.equal(undefined);
  });

  for (const call of ['register', 'claim'] as const)
    it(`causes a warning in ${call} of a node`, () =>
      withAgents(1, options, async ([{ node }]) => {
        await (call === 'claim' ? node.claim(shop) : node.register(shop));
        expect(codesAt(node)).to.deep.equal([CODE]);
      }));

  it('is stored over HTTP, with a warning in the response and at the agent', () =>
    withAgents(1, options, async ([{ http, node }]) => {
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(`${http}/v1/contacts`, {
        method: 'POST',
        headers,
        body: JSON.stringify(shop),
      });
      expect(await response.json()).to.include(shop);
      expect(response.headers.get('x-disgover-warning')).to.include('data.address and data.port');
      expect(codesAt(node)).to.deep.equal([CODE]);
    }));

  it('causes a process warning in the client', () =>
    withAgents(1, options, async ([{ http }]) => {
      const warned = once(process, 'warning');
      await (await new AgentClient({ url: http }).register(shop)).release();
      expect((await warned)[0]).to.include({ code: CODE });
    }));

  it('causes one warning of the command', () =>
    withAgents(1, options, async ([{ http }]) => {
      const { code, stderr } = await runQuickly(
        'register',
        '--detach',
        '--agent',
        http,
        '--data',
        JSON.stringify(shop),
      );
      expect(code).to.equal(0);
      expect(stderr).to.match(/^warning: OPTION_IN_CONTACT: .*\n$/);
    }));
});

describe('data that the resolver does not read', () => {
  it('is a mistake in a contact with a port or a service', () => {
    for (const contact of [
      { data: { ip: '10.0.0.7', port: 5432 } },
      { data: { hostname: 'a', port: '5432' } },
      { data: { host: 'a', port: '80/tcp' } },
      { service: 'a', data: { baseUrl: 'http://a' } },
      { service: 'a', data: 'http://a' },
      ...['heavy', '0.5', -1, 65_536, false].map((weight) => ({ service: 'a', data: { weight } })),
    ])
      expect(misplacedAddress(contact)?.code, JSON.stringify(contact)).to.equal(CODE);
    for (const contact of [
      { data: { port: 80 } },
      { data: { port: 'Hamburg' } },
      { data: { host: 'a', hostname: 'b', port: 80 } },
      { data: { ip: '10.0.0.7', weight: 0.5 } },
      { service: 'a', data: { port: '80', weight: '0' } },
    ])
      expect(misplacedAddress(contact), JSON.stringify(contact)).to.equal(undefined);
  });

  it('causes a warning for another contact only when it is resolved', () =>
    withAgents(1, options, async ([{ node, cluster }]) => {
      await node.register({ name: 'orders', data: { uri: 'http://10.0.0.7' } });
      expect(codesAt(node)).to.deep.equal([]);
      const warnings = await warningsDuring(() => resolver(cluster).endpoints('orders'));
      expect(warnings.map(({ code }) => code)).to.deep.equal([CODE]);
    }));
});
