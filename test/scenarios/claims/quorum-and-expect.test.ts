// @slow
// Nodes that see different groups: a broken link, a group that is still forming, and the option `quorum`.

import { expect } from 'chai';
import { DisgoverError } from '../../../src/base/errors.js';
import type { ClaimResult, Transport } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import { expectCode } from '../../support/expect-code.js';
import { amongOwners, claimAt, hostRange, ownersSeenBy } from '../../support/owners.js';
import { SimulatedGroup } from '../../support/simulated-group.js';
import { sized } from '../../support/size.js';

const LEASE = { leaseMs: 5_000 };
const quiet = { debug() {}, info() {}, warn() {}, error() {} };
const codesAt = (nodes: SimulatedGroup, host: string) =>
  nodes
    .get(host)
    .snapshot()
    .warnings.map(({ code }) => code);

/** Lets the host wait for the name. The result tells whether the earlier owner still ran when it won. */
function standBy(nodes: SimulatedGroup, host: string, owner: ClaimResult, name = 'cart-0') {
  const outcome: { claim?: ClaimResult; hasOverlapped?: boolean } = {};
  nodes
    .get(host)
    .claim({ name }, { ...LEASE, wait: true })
    .then(
      (claim) => Object.assign(outcome, { claim, hasOverlapped: owner.stillOwns() }),
      () => {},
    );
  return outcome;
}

describe('a link that stays broken', () => {
  for (const isStandbyActive of [true, false])
    it(`does not shrink the group of an owner${isStandbyActive ? '' : ', even if the other node is idle'}`, () =>
      amongOwners(
        async (nodes) => {
          const owner = await claimAt(nodes, 'node-0', LEASE);
          const early = isStandbyActive ? standBy(nodes, 'node-2', owner) : undefined;
          nodes.cutOff('node-0', { from: ['node-2'] });
          await nodes
            .get('node-0')
            .ping(nodes.get('node-2').contact)
            .catch(() => {});
          await nodes.runtime.sleep(90_000);
          expect(owner.stillOwns()).to.equal(true);
          nodes.cutOff('node-0', { from: ['node-1'] });
          const standby = early ?? standBy(nodes, 'node-2', owner);
          await nodes.runtime.sleep(15_000);
          expect(standby.hasOverlapped).to.equal(false);
        },
        { count: 3 },
      ));

  it('does not keep a dead node counted', () =>
    amongOwners(
      async (nodes) => {
        nodes.cutOff(['node-2', 'node-3']);
        for (const host of ['node-0', 'node-1']) await ownersSeenBy(nodes, host);
        await nodes.runtime.sleep(35_000);
        expect((await claimAt(nodes, 'node-0', LEASE)).isMine).to.equal(true);
      },
      { count: 4 },
    ));
});

describe('`expect`', () => {
  const hosts = ['a', 'b', 'c', 'd', 'e'];
  const startAll = (nodes: SimulatedGroup, some: readonly string[]) =>
    Promise.all(
      some.map((host) =>
        nodes.start(
          host,
          some.filter((other) => other !== host),
        ),
      ),
    );

  it('lets only the larger part of a starting group claim', () => {
    const nodes = new SimulatedGroup(1, { expect: 5 });
    return nodes.run(async () => {
      await Promise.all([startAll(nodes, hosts.slice(0, 2)), startAll(nodes, hosts.slice(2))]);
      expect((await claimAt(nodes, 'c')).isMine).to.equal(true);
      await expectCode(claimAt(nodes, 'a', { timeoutMs: 10_000 }), 'ERR_CLAIM_UNDECIDED');
    });
  });

  it('holds a group that has become smaller back for 30 s, and a newcomer to it not at all', () => {
    const nodes = new SimulatedGroup(1, { expect: 8 });
    return nodes.run(async () => {
      await startAll(nodes, ['a', 'b']);
      expect(await nodes.msOf(claimAt(nodes, 'a', { wait: true }))).to.be.within(25_000, 32_000);
      await nodes.start('c', ['a']);
      expect(await nodes.msOf(nodes.get('c').claim({ name: 'other' }))).to.be.below(1_000);
    });
  });
});

describe('`quorum`', () => {
  /** The smaller side must give up, and must not win a free name. The larger side goes on. */
  async function expectOneSide(nodes: SimulatedGroup, forMs: number) {
    const [smaller, kept] = await Promise.all([
      claimAt(nodes, 'node-0', LEASE),
      nodes.get('node-4').claim({ name: 'kept' }, LEASE),
    ]);
    return async () => {
      const [successor, rival] = [standBy(nodes, 'node-3', smaller), standBy(nodes, 'node-1', kept, 'kept')];
      await nodes.runtime.sleep(forMs);
      await expectCode(nodes.get('node-0').claim({ name: 'free' }), 'ERR_CLAIM_UNDECIDED');
      expect([successor.hasOverlapped, successor.claim?.stillOwns()]).to.deep.equal([false, true]);
      expect([kept.stillOwns(), rival.claim]).to.deep.equal([true, undefined]);
    };
  }

  it('keeps one owner through a partition of five minutes', () =>
    amongOwners(
      async (nodes) => {
        const check = await expectOneSide(nodes, 300_000);
        nodes.cutOff(['node-0', 'node-1']);
        await check();
      },
      { count: 5, quorum: 3 },
    ));

  it('keeps one owner when the only node that reaches both sides restarts', () =>
    amongOwners(
      async (nodes) => {
        nodes.cutOff(hostRange(0, 2), { from: hostRange(3, 5) });
        const owner = await claimAt(nodes, 'node-0', LEASE);
        await nodes.runtime.sleep(12_000);
        const standbys = hostRange(3, 5).map((host) => standBy(nodes, host, owner));
        await nodes.runtime.sleep(8_000);
        await nodes.take('node-2').close();
        await nodes.start('node-2', ['node-3', 'node-4', 'node-1']);
        await nodes.runtime.sleep(40_000);
        expect(standbys.filter(({ hasOverlapped }) => hasOverlapped)).to.deep.equal([]);
      },
      { count: 5, quorum: 3, replicas: 20 },
    ));

  it('keeps one owner behind a firewall that rejects connections', () => {
    const nodes = new SimulatedGroup(1, { quorum: 3 });
    const isInside = (host: string) => host === 'node-0' || host === 'node-1';
    let isSplit = false;
    const firewalled = (host: string): Transport => {
      const inner = memory({ network: nodes.network, host, port: 1 });
      return {
        name: inner.name,
        listen: (onLink) => inner.listen(onLink),
        close: () => inner.close(),
        dial: (to, ...rest) =>
          isSplit && isInside(host) !== isInside(String(to.host))
            ? Promise.reject(new DisgoverError('DIAL_FAILED', 'refused'))
            : inner.dial(to, ...rest),
      };
    };
    return nodes.run(async () => {
      for (const host of hostRange(0, 5))
        await nodes.start(host, ['node-0'], { transport: firewalled(host) });
      await nodes.runtime.sleep(20_000);
      const check = await expectOneSide(nodes, 60_000);
      isSplit = true;
      nodes.cutOff(['node-0', 'node-1']);
      await check();
    });
  });

  it('keeps one owner when a third of 60 nodes is cut off', () =>
    amongOwners(
      async (nodes) => {
        const [zone, rest] = [hostRange(40, 60), hostRange(0, 40)];
        const owning = zone.slice(0, sized(6, 20));
        const owners = await Promise.all(
          owning.map((host) => nodes.get(host).claim({ name: `of ${host}` }, LEASE)),
        );
        nodes.cutOff(zone);
        const standbys = owning.map((host, i) =>
          standBy(nodes, rest[i] as string, owners[i] as ClaimResult, `of ${host}`),
        );
        await nodes.runtime.sleep(45_000);
        expect(standbys.map(({ hasOverlapped }) => hasOverlapped)).to.deep.equal(owning.map(() => false));
      },
      { count: 60, quorum: 31, replicas: 20 },
    ));

  it('warns of a peer with another value, and of a group that could be split into two quorums', () =>
    amongOwners(
      async (nodes) => {
        expect(codesAt(nodes, 'node-0')).to.deep.equal([]);
        await nodes.start('fourth', ['node-0'], { quorum: 3 });
        await nodes.runtime.sleep(5_000);
        expect(codesAt(nodes, 'node-0')).to.have.members(['ERR_QUORUM_MISMATCH', 'ERR_QUORUM_TOO_SMALL']);
      },
      { count: 3, quorum: 2, logger: quiet },
    ));

  it('is refused if the routing table cannot serve it', () =>
    expectCode(new SimulatedGroup(1).start('a', [], { quorum: 41 }), 'ERR_BAD_OPTION'));
});
