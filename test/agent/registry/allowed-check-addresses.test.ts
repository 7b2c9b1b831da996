import { expect } from 'chai';
import { CheckPolicy } from '../../../src/agent/registry/probes/policy.js';
import { type Cidr, parseCidr } from '../../../src/base/address/cidr.js';

const [own, client, container, stranger] = ['192.0.2.1', '192.0.2.7', '198.51.100.9', '203.0.113.5'];
const networks = [parseCidr('198.51.100.0/24') as Cidr];

describe('the policy of checks', () => {
  const policy = new CheckPolicy({ runtime: { now: () => 0 }, networks, ownAddresses: () => [own] });
  const targets = ['127.0.0.2', '::1', '0.0.0.0', own, client, `::ffff:${client}`, container, stranger];
  const allowedFor = (from: string | undefined) =>
    targets.filter((target) => policy.refusalOf(target, policy.remoteOf(from)) === undefined);

  it('lets a local client check this machine and the further networks', () => {
    for (const from of [undefined, '127.0.0.1', '::1', own, `::ffff:${own}`])
      expect(allowedFor(from), from).to.deep.equal(['127.0.0.2', '::1', '0.0.0.0', own, container]);
  });

  it('lets a remote client check its own address and the further networks', () => {
    for (const from of [client, `::ffff:${client}`])
      expect(allowedFor(from), from).to.deep.equal([client, `::ffff:${client}`, container]);
  });

  it('names the setting in a refusal', () => {
    expect(policy.refusalOf(stranger, undefined)).to.contain('checks.networks');
  });

  it('follows the addresses of this machine', () => {
    let [now, addresses] = [0, [own]];
    const changing = new CheckPolicy({
      runtime: { now: () => now },
      networks: [],
      ownAddresses: () => addresses,
    });
    expect(changing.refusalOf(own, undefined)).to.equal(undefined);
    [now, addresses] = [1_000, []];
    expect(changing.refusalOf(own, undefined)).to.contain(own);
  });
});
