// Claims on nodes with `quorum` and `maxLeaseMs`. `test/histories/proved` combines these faults at random.

import { expect } from 'chai';
import { actors } from '../../../src/actors/index.js';
import type { ClaimResult, Disgover } from '../../../src/index.js';
import { withFloatingAddress } from '../../histories/proved/floating-address.js';
import { expectCode } from '../../support/expect-code.js';
import { areLost, byDistance, claimAll, claimAt, hostRange, namesOf } from '../../support/owners.js';
import { ID_OF_KEY, SimulatedGroup, type StartOptions } from '../../support/simulated-group.js';
import { sizeOf } from '../../support/size-of.js';

type Owner = Pick<ClaimResult, 'stillOwns'>;
type Scenario = (group: SimulatedGroup) => Promise<void>;

const LEASE_MS = 5_000;
const LONG_LEASE_MS = 30_000;
const STEP_MS = 50;
const BEST_EFFORT = { maxLeaseMs: undefined } as unknown as StartOptions;

/** The nodes have just started. Their quorum is a majority. */
function inColdGroup(count: number, scenario: Scenario, options?: StartOptions): Promise<void> {
  const shared = {
    ...ID_OF_KEY,
    quorum: Math.floor(count / 2) + 1,
    maxLeaseMs: LEASE_MS,
    replicas: 3,
    ...options,
  };
  return new SimulatedGroup(1, shared, { latencyMs: { min: 2, max: 8 } }).run(async (group) => {
    await group.startMany(count);
    await scenario(group);
  });
}

function inGroup(count: number, scenario: Scenario, options?: StartOptions): Promise<void> {
  return inColdGroup(count, (group) => group.runtime.sleep(40_000).then(() => scenario(group)), options);
}

/** Kills the hosts together. Their new processes have new ids, and all hosts as seeds. */
async function restart(group: SimulatedGroup, hosts: readonly string[]): Promise<void> {
  const seeds = [...group.byName.keys()];
  for (const host of hosts) group.kill(host);
  await Promise.all(hosts.map((host) => group.start(host, seeds)));
}

/** A claim that waits for the name until its node closes. */
function standby(group: SimulatedGroup, host: string): Owner {
  let claim: ClaimResult | undefined;
  claimAt(group, host, { wait: true, leaseMs: LEASE_MS }).then(
    (won) => {
      claim = won;
    },
    ({ code }) => expect(code).to.equal('ERR_CLOSED'),
  );
  return { stillOwns: () => claim?.stillOwns() ?? false };
}

/** The successive owners in the next 45 seconds, without the gaps. Two at once appear as `a and b`. */
async function ownersOverTime(group: SimulatedGroup, claims: Record<string, Owner>): Promise<string[]> {
  const seen: string[] = [];
  for (let ms = 0; ms < 45_000; ms += STEP_MS) {
    const owners = Object.keys(claims)
      .filter((label) => claims[label]?.stillOwns())
      .join(' and ');
    if (owners !== '' && owners !== seen.at(-1)) seen.push(owners);
    await group.runtime.sleep(STEP_MS);
  }
  return seen;
}

/** Of seven hosts, the three holders of the name, and the one that is farthest from it. */
function rolesIn(group: SimulatedGroup): { holders: [string, string, string]; farthest: string } {
  const hosts = byDistance(group);
  return { holders: hosts.slice(0, 3) as [string, string, string], farthest: hosts[6] as string };
}

/** A claimant crashes just after the nodes have voted. They have no copy of the name, and pledge it for LONG_LEASE_MS. */
function afterAbandonedClaim(scenario: Scenario): Promise<void> {
  return inColdGroup(
    3,
    async (group) => {
      await group.start('crashed', ['node-0'], { listen: false });
      await group.runtime.sleep(LONG_LEASE_MS - 2_000);
      const claim = claimAt(group, 'crashed');
      const hasVoted = (host: string) => sizeOf(group.get(host), 'reservations') > 0;
      for (let ms = 0; ms < 500 && !hostRange(0, 3).every(hasVoted); ms++) await group.runtime.sleep(1);
      group.kill('crashed');
      await expectCode(claim, 'ERR_CLOSED');
      await scenario(group);
    },
    { maxLeaseMs: LONG_LEASE_MS },
  );
}

const isYoung = (node: Disgover) => node.snapshot().warnings.some(({ condition }) => condition === 'young');

async function whyUndecided(claim: Promise<unknown>): Promise<string> {
  return (await expectCode(claim, 'ERR_CLAIM_UNDECIDED')).message;
}

describe('claims at the proved level', () => {
  describe('a name has one owner at a time', () => {
    it('when its three holders crash, and one restarts and claims it', () =>
      inGroup(7, async (group) => {
        const { holders, farthest } = rolesIn(group);
        const owner = await claimAt(group, farthest, { leaseMs: LEASE_MS });
        await group.runtime.sleep(2_000);
        for (const holder of holders) group.kill(holder);
        await group.runtime.sleep(100);
        await group.start(holders[0], byDistance(group).slice(0, 1));
        const rival = standby(group, holders[0]);
        expect(await ownersOverTime(group, { owner, rival })).to.deep.equal(['owner']);
        expect(owner.stillOwns()).to.equal(true);
      }));

    it("when its holders return from a minute's pause, and one claims it @slow", () =>
      inGroup(7, async (group) => {
        const { holders, farthest } = rolesIn(group);
        const resumes = holders.map((holder) => group.pause(holder));
        const owner = standby(group, farthest);
        await group.runtime.sleep(60_000);
        for (const resume of resumes) resume();
        const rival = standby(group, holders[0]);
        expect(await ownersOverTime(group, { owner, rival })).to.deep.equal(['owner']);
        expect(owner.stillOwns()).to.equal(true);
      }));

    for (const [when, leaseMs] of [
      ['when the owner is cut off, and the others restart', LEASE_MS],
      ['when the owner is cut off, and the others restart with a shorter lease', LONG_LEASE_MS],
    ] as const)
      it(when, () =>
        inGroup(
          3,
          async (group) => {
            const owner = await claimAt(group, 'node-0', { leaseMs });
            group.cutOff('node-0');
            await restart(group, ['node-1', 'node-2']);
            const successor = standby(group, 'node-1');
            expect(await ownersOverTime(group, { owner, successor })).to.deep.equal(['owner', 'successor']);
          },
          { maxLeaseMs: leaseMs },
        ),
      );

    it("when a new process gets the address of an actor's host that still runs", () =>
      inColdGroup(0, async (group) => {
        const machines = new Map<string, string>();
        const activations: Record<string, Owner> = {};
        const start = async (host: string, address = host) => {
          machines.set(address, host);
          const transport = withFloatingAddress(group.transportOf(host), address, machines);
          const node = await group.start(host, ['a'], { transport, quorum: 3 });
          return actors(node, {
            prefix: 'room/',
            idleMs: Infinity,
            activate: (_, context) => {
              activations[host === 'old' ? 'owner' : 'successor'] = context;
            },
          });
        };
        const [other, old] = await Promise.all([start('a'), start('old'), start('b'), start('c')]);
        await group.runtime.sleep(40_000);
        await old.locate('x');
        group.cutOff('old');
        group.breakLinks('old');
        await start('new', 'old');
        await group.runtime.sleep(300);
        const [owners] = await Promise.all([ownersOverTime(group, activations), other.locate('x')]);
        expect(owners).to.deep.equal(['owner', 'successor']);
      }));

    it('when a growing group splits, and only its new nodes have the larger quorum', () =>
      inGroup(3, async (group) => {
        for (const host of hostRange(3, 5)) await group.start(host, ['node-0'], { quorum: 3 });
        await group.runtime.sleep(20_000);
        group.cutOff(['node-0', 'node-1']);
        await group.runtime.sleep(20_000);
        const claims = { minority: standby(group, 'node-0'), majority: standby(group, 'node-3') };
        expect(await ownersOverTime(group, claims)).to.deep.equal(['majority']);
      }));

    for (const [level, options] of [
      ['', {}],
      [', also at the best-effort level', BEST_EFFORT],
    ] as const)
      it(`when the owner sleeps for 4 s of a 5 s lease, and wakes without a network${level}`, () =>
        inGroup(
          3,
          async (group) => {
            const owner = await claimAt(group, 'node-0', { leaseMs: LEASE_MS });
            group.cutOff('node-0');
            const successor = standby(group, 'node-1');
            await group.runtime.sleep(4_000).then(group.processOf('node-0').suspend());
            expect(await ownersOverTime(group, { owner, successor })).to.deep.equal(['owner', 'successor']);
            expect(owner.lost.reason.message).to.contain('the machine has slept');
          },
          options,
        ));
  });

  describe('a pledged name without a copy', () => {
    for (const [claimant, options] of [
      ['with', {}],
      ['without', BEST_EFFORT],
    ] as const)
      it(`is refused to a claimant ${claimant} maxLeaseMs until the pledges expire`, () =>
        afterAbandonedClaim(async (group) => {
          await group.start('next', ['node-0'], { ...options, listen: false });
          const claim = claimAt(group, 'next', { wait: true });
          expect(await group.msOf(claim)).to.be.closeTo(LONG_LEASE_MS, 2_000);
          expect((await claim).stillOwns()).to.equal(true);
        }));
  });

  describe('young nodes', () => {
    it('report the condition until they have listened for maxLeaseMs', () =>
      inGroup(2, async (group) => {
        const node = await group.start('new', ['node-0']);
        await group.runtime.sleep(LEASE_MS - 500);
        expect(group.all.map(isYoung)).to.deep.equal([false, false, true]);
        await group.runtime.sleep(500);
        expect(isYoung(node)).to.equal(false);
      }));

    it("delay a cold group's first claim by maxLeaseMs, even beyond the usual timeout", () =>
      inColdGroup(
        3,
        async (group) => {
          const claim = claimAt(group, 'node-0', { leaseMs: LEASE_MS });
          expect(await group.msOf(claim)).to.be.closeTo(LONG_LEASE_MS, 500);
          expect((await claim).stillOwns()).to.equal(true);
        },
        { maxLeaseMs: LONG_LEASE_MS },
      ));

    it('claim at once while a quorum of the others is old', () =>
      inGroup(3, async (group) => {
        await restart(group, ['node-2']);
        const claim = claimAt(group, 'node-2');
        expect(await group.msOf(claim)).to.be.below(1_000);
        expect((await claim).stillOwns()).to.equal(true);
      }));

    it('renew a running lease, with more names than fit into one request @slow', () =>
      inGroup(3, async (group) => {
        const claims = await claimAll(group, 'node-0', namesOf(300));
        await restart(group, ['node-1', 'node-2']);
        await group.runtime.sleep(2 * LEASE_MS);
        expect(areLost(claims)).to.deep.equal([false]);
      }));
  });

  describe('a lease', () => {
    it('must not be longer than maxLeaseMs', () =>
      inGroup(1, async (group) => {
        const claim = claimAt(group, 'node-0', { leaseMs: LEASE_MS + 1 });
        expect((await expectCode(claim, 'ERR_BAD_OPTION')).message).to.contain(
          'maxLeaseMs of 5000, got 5001',
        );
      }));

    it('is maxLeaseMs if the claim has none', () =>
      inGroup(3, async (group) => {
        const claim = await claimAt(group, 'node-0');
        group.cutOff('node-0');
        await group.runtime.sleep(0.8 * LEASE_MS);
        expect(claim.lost.aborted).to.equal(false);
        await group.runtime.sleep(0.1 * LEASE_MS);
        expect(claim.lost.reason.code).to.equal('ERR_CLAIM_LOST');
      }));

    it('outlasts the silent loss of a minority, although not all nodes keep the book', () =>
      inColdGroup(9, async (group) => {
        const claim = await claimAt(group, 'node-0');
        await group.runtime.sleep(2 * LEASE_MS);
        group.cutOff(hostRange(1, 5));
        await group.runtime.sleep(2 * LEASE_MS);
        expect(claim.stillOwns()).to.equal(true);
      }));

    it('is renewed for each name that has a quorum, although no quorum has all names', () =>
      inGroup(
        3,
        async (group) => {
          // Each of two nodes misses the release of one name, and goes on pledging it to its former owner.
          for (const [name, node] of [
            ['a', 'node-1'],
            ['b', 'node-2'],
          ] as const) {
            const former = await group.start(`owner-of-${name}`, ['node-0'], { listen: false });
            const claim = await former.claim({ name });
            group.cutOff(former, { from: [node] });
            await claim.release();
          }
          const claims = await claimAll(group, 'node-0', ['a', 'b'], { leaseMs: LEASE_MS });
          await group.runtime.sleep(LEASE_MS);
          expect(claims.map((claim) => claim.stillOwns())).to.deep.equal([true, true]);
          group.kill('node-1');
          await group.runtime.sleep(LEASE_MS);
          expect(claims.map((claim) => claim.stillOwns())).to.deep.equal([true, false]);
          expect(claims[1]?.lost.reason.message).to.contain('have pledged the name');
        },
        { maxLeaseMs: LONG_LEASE_MS },
      ));

    for (const how of ['releases it', 'closes'])
      it(`ends at once when the owner ${how}`, () =>
        inGroup(3, async (group) => {
          const first = await claimAt(group, 'node-0');
          await (how === 'closes' ? group.take('node-0').close() : first.release());
          const second = await claimAt(group, 'node-1', { timeoutMs: 500 });
          expect([first.stillOwns(), second.stillOwns()]).to.deep.equal([false, true]);
        }));
  });

  describe('a claim that gets no pledges says', () => {
    it('that the nodes are young', () =>
      inColdGroup(3, async (group) => {
        expect(await whyUndecided(claimAt(group, 'node-0', { timeoutMs: 3_000 }))).to.contain(
          'fewer nodes than quorum: 2 have listened for maxLeaseMs: 5000',
        );
      }));

    it('that the nodes allow no lease of its length', () =>
      inGroup(3, async (group) => {
        await group.start('client', ['node-0'], { listen: false, maxLeaseMs: 8_000 });
        expect(await whyUndecided(claimAt(group, 'client'))).to.contain('nodes refuse a lease of 8000 ms');
      }));

    it('that another process has them', () =>
      afterAbandonedClaim(async (group) => {
        expect(await whyUndecided(claimAt(group, 'node-0', { timeoutMs: 15_000 }))).to.contain(
          'it is still pledged to another process',
        );
      }));

    it("that too few nodes respond for a peer's larger quorum", () =>
      inGroup(3, async (group) => {
        await group.start('strict', ['node-0'], { quorum: 3 });
        await group.runtime.sleep(LEASE_MS);
        for (const host of ['strict', 'node-2']) group.kill(host);
        expect(await whyUndecided(claimAt(group, 'node-0'))).to.contain('fewer nodes respond than quorum: 3');
      }));
  });
});

describe('a release that reaches no node', () => {
  it('frees the name soon after the network is back, long before the lease ends', () =>
    inGroup(
      3,
      async (group) => {
        const claim = await claimAt(group, 'node-0');
        const heal = group.cutOff('node-0');
        group.breakLinks('node-0');
        const released = claim.release().catch(() => {});
        await group.runtime.sleep(3_000);
        heal();
        await released;
        await group.runtime.sleep(6_000);
        expect(await group.msOf(claimAt(group, 'node-1', { wait: true }))).to.be.below(1_000);
      },
      { maxLeaseMs: LONG_LEASE_MS },
    ));
});

describe('a waiting client whose lease the nodes refuse', () => {
  it('keeps no other node from the name, and is told why it waits @slow', () =>
    inGroup(4, async (group) => {
      const client = await group.start('client', ['node-0'], { listen: false, maxLeaseMs: 2 * LEASE_MS });
      const hosts = hostRange(0, 4);
      const reasons = hosts.map((name) =>
        whyUndecided(client.claim({ name }, { wait: true, timeoutMs: 40_000 })),
      );
      const reason = await whyUndecided(client.claim({ name: 'free' }, { wait: true, timeoutMs: 6_000 }));
      expect(reason).to.include('raise their maxLeaseMs');
      const claims = await Promise.all(hosts.map((name) => group.get(name).claim({ name })));
      expect(claims.map(({ isMine }) => isMine)).to.deep.equal([true, true, true, true]);
      await Promise.all(reasons);
    }));
});
