// @slow
// Where all nodes pledge, a name gets an owner as soon as the pledges allow it, and keeps it while a quorum responds.

import { expect } from 'chai';
import { actors } from '../../../src/actors/index.js';
import type { ClaimResult, Disgover } from '../../../src/index.js';
import { claimAt, hostRange } from '../../support/owners.js';
import { ID_OF_KEY, SimulatedGroup, type StartOptions } from '../../support/simulated-group.js';

const LEASE_MS = 5_000;
const SEEDS = hostRange(0, 3);
const CLIENT = { listen: false };

function inGroup(
  count: number,
  quorum: number,
  scenario: (group: SimulatedGroup) => Promise<void>,
  seed = 1,
) {
  const options = { ...ID_OF_KEY, quorum, maxLeaseMs: LEASE_MS };
  return new SimulatedGroup(seed, options, { latencyMs: { min: 2, max: 8 } }).run(async (group) => {
    await group.startMany(count);
    await group.runtime.sleep(LEASE_MS + 1_000);
    await scenario(group);
  });
}

/** Runs the manual's loop for a job, and adds each win to the list. */
function standBy(group: SimulatedGroup, host: string, wins: ClaimResult[]): void {
  const node = group.get(host);
  const again = () => group.byName.get(host) === node && standBy(group, host, wins);
  claimAt(group, host, { wait: true, leaseMs: LEASE_MS }).then(
    (claim) => wins.push(claim) && claim.lost.addEventListener('abort', again),
    ({ code }) => expect(code).to.equal('ERR_CLOSED'),
  );
}

const conditionsOf = (node: Disgover) => node.snapshot().warnings.map(({ condition }) => condition);

describe('the name of a crashed owner', () => {
  for (const [kind, options] of [
    ['listening', {}],
    ['client-only', CLIENT],
  ] as const) {
    it(`is free at once for the first claim, long after a ${kind} one has crashed`, () =>
      inGroup(4, 3, async (group) => {
        await group.start('owner', SEEDS, options);
        await claimAt(group, 'owner');
        group.kill('owner');
        await group.runtime.sleep(120_000);
        const claim = claimAt(group, 'node-0');
        expect(await group.msOf(claim)).to.be.below(300);
        expect((await claim).stillOwns()).to.equal(true);
      }));

    it(`is free when the pledges of a ${kind} one end, however late the claim began`, () =>
      inGroup(4, 3, async (group) => {
        await group.start('owner', SEEDS, options);
        await claimAt(group, 'owner');
        group.kill('owner');
        await group.runtime.sleep(LEASE_MS - 2_000);
        expect(await group.msOf(claimAt(group, 'node-0'))).to.be.within(1_900, 2_500);
      }));
  }

  it('goes to one of several claimants at once, and the others learn that without waiting for a lease', () =>
    inGroup(4, 3, async (group) => {
      await claimAt(group, 'node-3');
      group.kill('node-3');
      for (const host of ['a', 'b', 'c']) await group.start(host, SEEDS, CLIENT);
      await group.runtime.sleep(20_000);
      const claims = Promise.all(['a', 'b', 'c', 'node-0'].map((host) => claimAt(group, host)));
      expect(await group.msOf(claims)).to.be.below(1_500);
      expect((await claims).filter(({ isMine }) => isMine)).to.have.length(1);
    }));

  it('is taken over with a warning that names a client-only owner, and not its relays', () =>
    inGroup(3, 2, async (group) => {
      const { id } = await group.start('owner', SEEDS, CLIENT);
      await claimAt(group, 'owner');
      group.kill('owner');
      await claimAt(group, 'node-0');
      const { warnings } = group.get('node-0').snapshot();
      expect(warnings.find(({ condition }) => condition === 'takeover')?.message).to.include(id);
    }));

  it('is waited for as at best effort if that owner had no pledges', () =>
    inGroup(3, 2, async (group) => {
      await group.start('owner', SEEDS, { ...CLIENT, maxLeaseMs: undefined } as unknown as StartOptions);
      const owner = await claimAt(group, 'owner', { leaseMs: 3 * LEASE_MS });
      group.cutOff('owner');
      expect((await claimAt(group, 'node-0')).isMine).to.equal(true);
      expect(owner.lost.aborted).to.equal(true);
    }));

  // The restarts fall before, on and after the end of the pledges.
  for (const lifeMs of [1_400, 1_500, 1_600, 3_000])
    it(`goes to a standby for good, although its host restarts after every ${lifeMs} ms`, () =>
      inGroup(5, 4, async (group) => {
        const wins: ClaimResult[] = [];
        await claimAt(group, 'node-4');
        for (const host of hostRange(0, 4)) standBy(group, host, wins);
        for (let life = 0; life < 4; life++) {
          group.kill('node-4');
          await group.runtime.sleep(1_000);
          await group.start('node-4', SEEDS);
          standBy(group, 'node-4', wins);
          await group.runtime.sleep(lifeMs);
        }
        expect(wins.map((claim) => claim.stillOwns())).to.deep.equal([true]);
        expect(wins[0]?.contact.data).to.not.equal('node-4');
      }));

  it('goes to an older process, although a new one asks first when the pledges have just ended', () =>
    inGroup(3, 2, async (group) => {
      await group.start('owner', SEEDS, CLIENT);
      await claimAt(group, 'owner');
      group.kill('owner');
      await group.runtime.sleep(LEASE_MS - 500);
      await group.start('new', SEEDS, CLIENT);
      await group.runtime.sleep(600);
      const early = claimAt(group, 'new');
      await group.runtime.sleep(500);
      expect((await claimAt(group, 'node-0')).isMine).to.equal(true);
      expect((await early).isMine).to.equal(false);
    }));
});

describe('a free name', () => {
  for (const seed of [1, 2, 3])
    it(`goes to one of 20 hosts that claim it at once, and all know that within a second (seed ${seed}) @slow`, () =>
      inGroup(
        3,
        2,
        async (group) => {
          const hosts = Array.from({ length: 20 }, (_, i) => `host-${i}`);
          for (const host of hosts) await group.start(host, SEEDS, CLIENT);
          const claims = Promise.all(hosts.map((host) => claimAt(group, host)));
          expect(await group.msOf(claims)).to.be.below(1_000);
          expect((await claims).filter(({ isMine }) => isMine)).to.have.length(1);
        },
        seed,
      ));

  it('goes to only one of two rivals, also if one of them has no pledges', () =>
    inGroup(3, 2, async (group) => {
      await group.start('proved', SEEDS, CLIENT);
      await group.start('unproved', SEEDS, { ...CLIENT, maxLeaseMs: undefined } as unknown as StartOptions);
      for (let leadMs = 0; leadMs < 60; leadMs += 2) {
        const claim = (host: string) => group.get(host).claim({ name: `job ${leadMs}` });
        const claims = [claim('unproved'), group.runtime.sleep(leadMs).then(() => claim('proved'))];
        const results = await Promise.all(claims);
        await group.runtime.sleep(500);
        expect(
          results.filter(({ isMine }) => isMine),
          `after ${leadMs} ms`,
        ).to.have.length(1);
      }
    }));

  it('is claimed within two seconds while its other holders are cut off', () =>
    new SimulatedGroup(1, { quorum: 3, maxLeaseMs: LEASE_MS, replicas: 2 }).run(async (group) => {
      await group.startMany(5);
      await group.runtime.sleep(LEASE_MS + 1_000);
      group.cutOff(['node-3', 'node-4']);
      const claims = Array.from({ length: 30 }, (_, i) => group.get('node-0').claim({ name: `job ${i}` }));
      expect(await group.msOf(Promise.all(claims))).to.be.below(2_000);
    }));
});

describe('a cold group', () => {
  it('spreads its jobs over the hosts that wait for all of them', () =>
    new SimulatedGroup(1, { ...ID_OF_KEY, quorum: 2, maxLeaseMs: LEASE_MS }).run(async (group) => {
      await group.startMany(3);
      const owners: string[] = [];
      for (const host of ['a', 'b', 'c']) await group.start(host, SEEDS, CLIENT);
      for (const host of ['a', 'b', 'c'])
        for (let job = 0; job < 30; job++)
          group
            .get(host)
            .claim({ name: `job ${job}` }, { wait: true })
            .then(
              () => owners.push(host),
              () => {},
            );
      await group.runtime.sleep(LEASE_MS + 1_000);
      expect(owners).to.have.length(30).and.include.members(['a', 'b', 'c']);
    }));
});

describe('a young standby', () => {
  it('gets a name that no other host wants at once', () =>
    inGroup(3, 2, async (group) => {
      await group.take('node-2').close();
      await group.start('node-2', SEEDS);
      expect(await group.msOf(claimAt(group, 'node-2', { wait: true }))).to.be.below(500);
    }));
});

describe('processes that have crashed at ever new addresses', () => {
  it('end no lease and block no claim, although they outnumber the running ones @slow', () =>
    inGroup(5, 4, async (group) => {
      const job = await claimAt(group, 'node-0');
      for (let round = 0; round < 5; round++) {
        const hosts = [`a${round}`, `b${round}`];
        await Promise.all(hosts.map((host) => group.start(host, SEEDS)));
        await group.runtime.sleep(2_000);
        for (const host of hosts) group.kill(host, { silent: true });
        expect((await group.get('node-1').claim({ name: `name ${round}` })).isMine).to.equal(true);
      }
      expect(job.stillOwns()).to.equal(true);
      expect(group.all.flatMap(conditionsOf)).to.not.include('quorumTooSmall');
    }));
});

describe("a peer's larger maxLeaseMs", () => {
  it('is named at once as the reason why a claim waits', () =>
    inGroup(4, 3, async (group) => {
      await group.start('mistyped', SEEDS, { maxLeaseMs: 600_000 });
      await group.runtime.sleep(2_000);
      claimAt(group, 'node-0').catch(() => {});
      await group.runtime.sleep(2_000);
      const { warnings } = group.get('node-0').snapshot();
      expect(warnings.find(({ condition }) => condition === 'claimUndecided')?.message).to.include(
        '600000 (raised by a peer)',
      );
    }));

  it("takes no running host's readiness away", () =>
    inGroup(4, 3, async (group) => {
      expect(group.all.every((node) => node.readiness().isReady)).to.equal(true);
      await group.start('mistyped', SEEDS, { maxLeaseMs: 600_000 });
      await group.runtime.sleep(2_000);
      expect(group.all.map((node) => node.readiness().isReady)).to.deep.equal([
        true,
        true,
        true,
        true,
        false,
      ]);
    }));
});

describe('the condition quorumTooSmall', () => {
  it('lasts through a partition, and ends when a node says goodbye', () =>
    inGroup(4, 2, async (group) => {
      const warns = () => group.all.map((node) => conditionsOf(node).includes('quorumTooSmall'));
      const heal = group.cutOff(['node-0', 'node-1']);
      const claims = ['node-0', 'node-2'].map((host) => claimAt(group, host, { wait: true }));
      await Promise.all(claims);
      await group.runtime.sleep(60_000);
      expect(warns()).to.deep.equal([true, true, true, true]);
      heal();
      await group.runtime.sleep(40_000);
      await group.take('node-3').close();
      await group.runtime.sleep(2_000);
      expect(warns()).to.deep.equal([false, false, false]);
    }));

  it('is not raised when a machine vanishes and is replaced', () =>
    inGroup(3, 2, async (group) => {
      group.kill('node-2', { silent: true });
      await group.start('successor', SEEDS);
      await group.runtime.sleep(5_000);
      expect(group.all.flatMap(conditionsOf)).to.not.include('quorumTooSmall');
    }));
});

describe('a client-only node with a quorum', () => {
  it('wins its first claim within a few round trips', () =>
    inGroup(5, 3, async (group) => {
      // Just after the nodes have come of age, a new process gives the others a head start.
      await group.runtime.sleep(2_000);
      await group.start('script', ['node-0'], CLIENT);
      expect(await group.msOf(claimAt(group, 'script'))).to.be.below(300);
    }));

  for (const vanished of SEEDS)
    it(`does not wait for a dial to ${vanished}, which has vanished, before it announces a claim`, () =>
      inGroup(3, 2, async (group) => {
        await group.start('host', SEEDS, CLIENT);
        await group.runtime.sleep(80_000);
        group.kill(vanished, { silent: true });
        expect(await group.msOf(claimAt(group, 'host'))).to.be.below(3_000);
      }));

  it('is ready only while it reaches that many nodes', () =>
    inGroup(3, 2, async (group) => {
      const node = await group.start('host', ['node-0'], CLIENT);
      const reasonsAfter = async (ms: number) => {
        for (let waited = 0; waited < ms; waited += 1_000)
          await group.runtime.sleep(1_000).then(() => node.readiness());
        return node.readiness().reasons.map(({ name }) => name);
      };
      expect(await reasonsAfter(2_000)).to.deep.equal([]);
      for (const host of ['node-1', 'node-2']) group.kill(host);
      expect(await reasonsAfter(15_000)).to.deep.equal(['belowQuorum']);
      await group.start('elsewhere', ['node-0']);
      expect(await reasonsAfter(3_000)).to.deep.equal([]);
    }));

  it('is not ready in a cold start until a quorum is old, and stays ready when the nodes restart', () =>
    new SimulatedGroup(1, { quorum: 2, maxLeaseMs: LEASE_MS }).run(async (group) => {
      await group.startMany(3);
      const node = await group.start('host', SEEDS, CLIENT);
      const readyAfter = (ms: number) => group.runtime.sleep(ms).then(() => node.readiness().isReady);
      expect([await readyAfter(1_000), await readyAfter(3_000), await readyAfter(1_500)]).to.deep.equal([
        false,
        false,
        true,
      ]);
      for (const host of SEEDS) {
        await group.take(host).close();
        await group.start(host, SEEDS);
        for (let ms = 0; ms < LEASE_MS; ms += 1_000) expect(await readyAfter(1_000), host).to.equal(true);
      }
    }));

  it('is no ready host of actors whose lease the nodes refuse', () =>
    inGroup(3, 2, async (group) => {
      const node = await group.start('host', SEEDS, { ...CLIENT, maxLeaseMs: 6_000 });
      const kinds = [LEASE_MS, 6_000].map((leaseMs) =>
        actors(node, { prefix: `${leaseMs}/`, leaseMs, activate: () => ({}) }),
      );
      const reasons = () => kinds.map((kind) => kind.readiness().reasons.map(({ name }) => name));
      reasons();
      await group.runtime.sleep(1_000);
      expect(reasons()).to.deep.equal([[], ['leaseRefused']]);
    }));

  it('keeps its claim while all nodes are replaced at new addresses', () =>
    inGroup(3, 2, async (group) => {
      await group.start('host', SEEDS, CLIENT);
      const claim = await claimAt(group, 'host');
      for (const host of SEEDS) {
        await group.take(host).close();
        await group.start(`new-${host}`, [...SEEDS, 'new-node-0']);
        await group.runtime.sleep(LEASE_MS);
      }
      expect(claim.stillOwns()).to.equal(true);
    }));
});

describe('an actor whose host was paused for longer than its lease', () => {
  async function pauseHost(group: SimulatedGroup, meanwhile: () => Promise<unknown>): Promise<boolean> {
    const contexts: { stillOwns(): boolean }[] = [];
    const node = await group.start('host', SEEDS, CLIENT);
    const rooms = actors(node, { prefix: 'room/', activate: (_, context) => contexts.push(context) });
    await rooms.locate('a');
    await group.runtime.sleep(2_000);
    const resume = group.pause('host');
    await Promise.all([group.runtime.sleep(4 * LEASE_MS), meanwhile()]);
    resume();
    await group.runtime.sleep(2_000);
    return contexts[0]?.stillOwns() as boolean;
  }

  it('resumes while a quorum has kept its pledges, even if another node has crashed', () =>
    inGroup(3, 2, async (group) => {
      expect(await pauseHost(group, async () => group.kill('node-2'))).to.equal(true);
    }));

  it('does not resume after a successor has come and gone', () =>
    inGroup(3, 2, async (group) => {
      const succeed = async () => (await group.get('node-0').claim({ name: 'room/a' })).release();
      expect(await pauseHost(group, succeed)).to.equal(false);
    }));

  it('does not resume if most nodes have restarted', () =>
    inGroup(3, 2, async (group) => {
      const restart = async (host: string) => {
        group.kill(host);
        await group.start(host, SEEDS);
      };
      expect(await pauseHost(group, () => restart('node-1').then(() => restart('node-2')))).to.equal(false);
    }));
});

describe('at both levels', () => {
  for (const [level, options] of [
    ['proved', { maxLeaseMs: LEASE_MS }],
    ['best-effort', {}],
  ] as const)
    it(`distant ${level} standbys elect one of them soon after a release @slow`, () =>
      new SimulatedGroup(1, { quorum: 7, ...options }, { latencyMs: { min: 20, max: 150 } }).run(
        async (group) => {
          await group.startMany(13);
          const wins: ClaimResult[] = [];
          const first = await claimAt(group, 'node-0', { wait: true, leaseMs: LEASE_MS });
          for (const host of hostRange(1, 13)) standBy(group, host, wins);
          await group.runtime.sleep(8_000);
          await first.release();
          await group.runtime.sleep(5_000);
          expect(wins.map((claim) => claim.stillOwns())).to.deep.equal([true]);
        },
      ));

  it('one of two client-only owners with equal contacts loses when they meet', () =>
    new SimulatedGroup(1, ID_OF_KEY).run(async (group) => {
      await group.startMany(3);
      const claim = async (host: string) => (await group.start(host, SEEDS, CLIENT)).claim({ name: 'job' });
      const first = await claim('first');
      await Promise.all(SEEDS.map((host) => group.take(host).close()));
      await Promise.all(SEEDS.map((host) => group.start(host, SEEDS)));
      const second = await claim('second');
      expect(second.isMine).to.equal(true);
      await group.runtime.sleep(60_000);
      expect([first, second].filter(({ stillOwns }) => stillOwns())).to.have.length(1);
    }));

  it('the fields that a claim adds survive an update, and do not keep unregister from matching', () =>
    inGroup(3, 2, async (group) => {
      const node = await group.start('host', SEEDS, CLIENT);
      const { contact, update } = await node.claim({ name: 'updated', data: 1 });
      expect(await update(2)).to.include({ data: 2, claimPledged: true, claimNonce: contact.claimNonce });
      await (await node.claim({ name: 'job', data: 1 })).release();
      await node.claim({ name: 'job', data: 1 });
      expect(await node.unregister({ name: 'job', data: 1 })).to.equal(true);
    }));
});
