import { expect } from 'chai';
import { CheckPolicy } from '../../../src/agent/registry/probes/policy.js';
import { type Cidr, parseCidr } from '../../../src/base/address/cidr.js';

const [own, client, container, stranger] = ['192.0.2.1', '192.0.2.7', '198.51.100.9', '203.0.113.5'];
const networks = [parseCidr('198.51.100.0/24') as Cidr];

describe('the policy of checks', () => {
  const policy = new CheckPolicy({
    runtime: { now: () => 0 },
    networks,
    interfaces: () => ({ eth0: [{ address: own }] }),
  });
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

  /** A policy that has seen the address `own` on eth0, and then sees these interfaces. */
  function afterChangeTo(changed: Record<string, { address: string }[]>): CheckPolicy {
    let now = 0;
    const interfaces = () => (now === 0 ? { eth0: [{ address: own }] } : changed);
    const changing = new CheckPolicy({ runtime: { now: () => now }, networks: [], interfaces });
    expect(changing.refusalOf(own, undefined)).to.equal(undefined);
    now = 1_000;
    return changing;
  }

  it('follows the addresses of this machine', () => {
    const changed = afterChangeTo({ eth0: [{ address: client }] });
    expect(changed.refusalOf(own, undefined)).to.contain(own);
    expect(changed.refusalOf(client, undefined)).to.equal(undefined);
  });

  it('allows the address of an interface whose link is down, but takes no client from there for a local one', () => {
    const unplugged = afterChangeTo({});
    expect(unplugged.refusalOf(own, undefined)).to.equal(undefined);
    expect(unplugged.remoteOf(own)).to.equal(own);
  });

  it("allows the node's address if its link has been down since the start", () => {
    const unplugged = new CheckPolicy({
      runtime: { now: () => 0 },
      networks: [],
      interfaces: () => ({}),
      nodeHosts: [own],
    });
    expect(unplugged.refusalOf(own, undefined)).to.equal(undefined);
    expect(unplugged.refusalOf(own, client)).to.contain(own);
  });
});
