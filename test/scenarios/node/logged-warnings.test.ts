// @slow
// What the log, the counters and the warnings of one node say about faults around it.

import { expect } from 'chai';
import { pino } from 'pino';
import { actors } from '../../../src/actors/index.ts';
import type { Disgover } from '../../../src/index.ts';
import { amongOwners, claimAll, claimAt, hostRange, namesOf, ownersSeenBy } from '../../support/owners.ts';
import { KEEPER_HOSTS, type SimulatedGroup, type StartOptions } from '../../support/simulated-group.ts';

const [DEBUG, INFO, WARN] = [20, 30, 40];
const HOST = 'observed';
const leased = { leaseMs: 5_000 };

interface Observed {
  readonly nodes: SimulatedGroup;
  readonly node: Disgover;
  readonly counted: string[];
  linesAt(level: number): Record<string, unknown>[];
  /** The lines of a condition, as `begins` and `ends`. */
  courseOf(condition: string): string[];
  conditions(): unknown[];
}

/** Five nodes, of which the last logs with pino. */
const observe = (
  scenario: (observed: Observed) => Promise<void>,
  ofAll: StartOptions & { hasKeepers?: boolean } = {},
  own: StartOptions = {},
) =>
  amongOwners(
    async (nodes) => {
      const [lines, counted] = [[] as Record<string, unknown>[], [] as string[]];
      const logger = pino({ level: 'debug' }, { write: (line) => lines.push(JSON.parse(line)) });
      const increment = (name: string, labels = {}) =>
        counted.push([name, ...Object.values(labels)].join(' '));
      const node = await nodes.start(HOST, ['node-0', 'node-1', HOST], {
        logger,
        metrics: { increment },
        ...own,
      });
      await nodes.runtime.sleep(20_000);
      await scenario({
        nodes,
        node,
        counted,
        linesAt: (level) => lines.filter((line) => line.level === level),
        courseOf: (name) =>
          lines
            .filter(({ condition }) => condition === name)
            .map(({ level }) => (level === WARN ? 'begins' : 'ends')),
        conditions: () => node.snapshot().warnings.map(({ condition }) => condition),
      });
    },
    { count: 4, replicas: 20, ...ofAll },
  );

const closeAll = (nodes: SimulatedGroup, hosts: string[]) =>
  Promise.all(hosts.map((host) => nodes.take(host).close()));

describe('a lost claim', () => {
  const causes: [string, (nodes: SimulatedGroup) => unknown][] = [
    ['noPledges', (nodes) => nodes.cutOff(HOST)],
    ['paused', (nodes) => nodes.runtime.setTimer(8_000, nodes.pause(HOST))],
    ['taken', (nodes) => Promise.all(namesOf(20).map((name) => nodes.get('node-0').register({ name })))],
  ];
  for (const [cause, fault] of causes)
    it(`is counted as ${cause}, and twenty of them are logged once`, () =>
      observe(async ({ nodes, counted, linesAt, courseOf, conditions }) => {
        const [claim] = await claimAll(nodes, HOST, namesOf(20), leased);
        await fault(nodes);
        await nodes.runtime.sleep(15_000);
        expect(counted.filter((name) => name.startsWith('claimLost'))).to.deep.equal(
          Array(20).fill(`claimLost ${cause}`),
        );
        const line = linesAt(WARN).find(({ condition }) => condition === 'claimLost');
        expect(line).to.include({ reason: cause, msg: claim?.lost.reason.message });
        expect(conditions()).to.include('claimLost');
        await nodes.runtime.sleep(60_000);
        expect(courseOf('claimLost')).to.deep.equal(['begins', 'ends']);
      }));

  it('is not reported if the application has released it', () =>
    observe(async ({ nodes, linesAt, counted }) => {
      await (await claimAt(nodes, HOST, leased)).release();
      expect([...linesAt(WARN), ...counted.filter((name) => name.startsWith('claim'))]).to.deep.equal([]);
    }));
});

describe('the log of a node', () => {
  it('ignores a seed that is the node itself', () =>
    observe(async ({ linesAt }) => {
      expect([...linesAt(INFO), ...linesAt(WARN)].map(({ msg }) => msg)).to.deep.equal(['state']);
    }));

  it('names a host that has crashed, and counts the names that it takes over', () =>
    observe(async ({ nodes, linesAt, counted }) => {
      await claimAll(nodes, 'node-3', namesOf(20), leased);
      const peer = nodes.get('node-3').id;
      nodes.kill('node-3');
      await claimAll(nodes, HOST, namesOf(20), leased);
      expect(linesAt(INFO).filter((line) => line.peer === peer)).to.have.length(1);
      expect(counted.filter((name) => name === 'takeover')).to.have.length(20);
    }));

  it('does not say that a host behind a rejecting firewall has exited', () =>
    observe(async ({ nodes, linesAt }) => {
      const peer = nodes.get('node-3').id;
      nodes.network.cuts = 'refused';
      nodes.cutOff('node-3');
      nodes.breakLinks('node-3');
      await nodes.runtime.sleep(1_000);
      await ownersSeenBy(nodes, HOST, ['absent']);
      expect(linesAt(INFO).find((line) => line.peer === peer)?.msg)
        .to.include('firewall')
        .and.not.to.include('exited');
    }));

  it('has each pause once, however many leases notice it', () =>
    observe(
      async ({ nodes, node, courseOf }) => {
        for (const leaseMs of [10_000, 11_000])
          await actors(node, { prefix: `${leaseMs}/`, leaseMs, activate: () => ({}) }).locate('lobby');
        for (const ms of [7_000, 20_000]) {
          nodes.runtime.setTimer(ms, nodes.pause(HOST));
          await nodes.runtime.sleep(ms + 5_000);
        }
        await nodes.runtime.sleep(60_000);
        expect(courseOf('paused')).to.deep.equal(['begins', 'begins', 'ends']);
      },
      { maxLeaseMs: 11_000 },
    ));

  it('has a failed find and the peers that do not respond, and a trace does not deny the id', () =>
    observe(
      async ({ nodes, node, linesAt }) => {
        nodes.cutOff([HOST, 'node-0']);
        expect(await ownersSeenBy(nodes, HOST)).to.deep.equal(['ERR_LOOKUP_TIMEOUT']);
        expect(await node.trace({ name: 'cart-0' }).catch(({ code }) => code)).to.equal('ERR_LOOKUP_TIMEOUT');
        await nodes.runtime.sleep(10_000);
        expect(linesAt(DEBUG).find(({ msg }) => msg === 'findFailed')).to.include({ contactName: 'cart-0' });
        expect(linesAt(WARN).map(({ peer }) => peer)).to.have.members(
          hostRange(1, 4).map((host) => nodes.get(host).id),
        );
      },
      { hasKeepers: false },
    ));

  for (const [downMs, course] of [
    [30_000, []],
    [300_000, ['begins', 'ends']],
  ] as const)
    it(`has ${course.length} lines of the condition of a seed that is down for ${downMs} ms`, () =>
      observe(async ({ nodes, courseOf, linesAt }) => {
        await nodes.take('node-1').close();
        await nodes.runtime.sleep(downMs);
        await nodes.start('node-1', ['node-0']);
        await nodes.runtime.sleep(120_000);
        expect(courseOf('seedFailing')).to.deep.equal(course);
        const seed = [{ type: 'memory', host: 'node-1', port: 1 }];
        expect(linesAt(INFO).find(({ msg }) => msg === 'seed failed')).to.deep.include({
          seed,
          code: 'DIAL_FAILED',
        });
      }));

  it('does not grow with the calls that an isolated host gets', () =>
    observe(async ({ nodes, node, linesAt, conditions }) => {
      const rooms = actors(node, { prefix: 'room/', activate: () => ({}) });
      await closeAll(nodes, [...hostRange(0, 4), ...KEEPER_HOSTS]);
      const linesAfterCalls = async () => {
        for (const name of namesOf(45))
          await Promise.all([void rooms.locate(name).catch(() => {}), nodes.runtime.sleep(2_000)]);
        return linesAt(WARN).length + linesAt(INFO).length;
      };
      expect(await linesAfterCalls()).to.equal(await linesAfterCalls());
      expect(conditions()).to.include.members(['isolated', 'seedFailing', 'claimUndecided']);
    }));

  for (const [cutMs, ending] of [
    [15_000, /^ended: /],
    [120_000, /has not come back/],
  ] as const)
    it(`says how the silence of a peer has ended that was cut off for ${cutMs} ms`, () =>
      observe(async ({ nodes, linesAt }) => {
        await claimAt(nodes, HOST, leased);
        nodes.runtime.setTimer(cutMs, nodes.cutOff('node-3'));
        await ownersSeenBy(nodes, HOST, ['absent']);
        await nodes.runtime.sleep(130_000);
        expect(linesAt(INFO).find(({ condition }) => condition === 'peerUnresponsive')?.msg).to.match(ending);
      }));

  it('mentions a seed once that is cut off for a while, and does not warn after its return', () =>
    observe(
      async ({ nodes, node, linesAt, courseOf }) => {
        // By then a client-only node no longer polls the seeds that it knows.
        await nodes.runtime.sleep(600_000);
        const heal = nodes.cutOff('node-1');
        await node.bootstrap.retry();
        heal();
        for (const name of namesOf(30)) {
          await ownersSeenBy(nodes, HOST, [name]);
          await nodes.runtime.sleep(5_000);
        }
        expect(courseOf('seedFailing')).to.deep.equal([]);
        expect(linesAt(INFO).filter(({ msg }) => msg === 'seed failed')).to.have.length(1);
      },
      {},
      { listen: false, seeds: ['memory://node-0:1', 'memory://node-1:1'] },
    ));

  it('has the error of a listener under `err`', () =>
    observe(async ({ nodes, node, linesAt }) => {
      node.on('nodeAdded', () => Promise.reject(new Error('the database is down')));
      await nodes.start('late', ['node-0']);
      await nodes.runtime.sleep(5_000);
      expect(linesAt(WARN)[0]).to.nested.include({ 'err.message': 'the database is down' });
    }));

  it('says that it has no room, and a claim fails @slow', () =>
    observe(
      async ({ nodes, conditions }) => {
        const data = 'x'.repeat(2_500);
        await Promise.allSettled(namesOf(3_000).map((name) => nodes.get('node-0').register({ name, data })));
        expect(conditions()).to.include('storeFull');
        const claims = namesOf(5).map((name) => claimAll(nodes, 'node-0', [`new ${name}`]));
        const errors = await Promise.all(claims.map((claim) => claim.then(() => '', String)));
        expect(errors.join()).to.include('TOO_MANY_CONTACTS');
      },
      // Strict calls would withdraw what most holders refuse, and so make room again.
      { heldBytes: 2 ** 20, strict: false },
    ));
});

describe('the log of a host of actors', () => {
  it('has each start and stop at the level debug', () =>
    observe(async ({ nodes, node, linesAt, counted }) => {
      await actors(node, { prefix: 'room/', idleMs: 1_000, activate: () => ({}) }).locate('lobby');
      await nodes.runtime.sleep(2_000);
      const lines = linesAt(DEBUG).filter(({ actor }) => actor === 'lobby');
      expect(lines.map(({ msg, code }) => [msg, code])).to.deep.equal([
        ['actorStarted', undefined],
        ['actorStopped', 'idle'],
      ]);
      expect(counted).to.include.members(['actorStarted', 'actorStopped idle']);
    }));

  it('has the first error of an `activate` that keeps failing', () =>
    observe(async ({ node, linesAt }) => {
      const rooms = actors(node, {
        prefix: 'room/',
        activate: (name) => Promise.reject(new Error(`no ${name}`)),
      });
      for (const name of namesOf(20)) await rooms.locate(name).catch(() => {});
      expect(linesAt(WARN)).to.have.length(1);
      expect(linesAt(WARN)[0]).to.nested.include({
        during: 'activate',
        actor: 'cart-0',
        'err.message': 'no cart-0',
      });
      expect(node.snapshot().warnings[0]).to.include({ code: 'ERR_ACTOR_FAILED', count: 20 });
    }));

  it('says that `deactivate` hangs, until the last one has returned', () =>
    observe(async ({ nodes, node, courseOf, conditions }) => {
      const deactivate = (ms: number) => nodes.runtime.sleep(ms);
      const rooms = actors(node, { prefix: 'room/', idleMs: 1_000, activate: Number, deactivate });
      await Promise.all([rooms.locate('60000'), rooms.locate('300000')]);
      await nodes.runtime.sleep(290_000);
      expect(conditions()).to.deep.equal(['deactivateHanging']);
      await nodes.runtime.sleep(20_000);
      expect(courseOf('deactivateHanging')).to.deep.equal(['begins', 'ends']);
    }));

  for (const [maxActors, expected] of [
    [0, []],
    [1, ['actorsFull']],
  ] as const)
    it(`has ${expected.length} warnings when it passes an actor on with maxActors: ${maxActors}`, () =>
      observe(async ({ nodes, node, conditions }) => {
        actors(nodes.get('node-0'), { prefix: 'room/', activate: () => ({}) });
        const rooms = actors(node, { prefix: 'room/', maxActors, activate: () => ({}) });
        for (const name of namesOf(3)) await rooms.locate(name);
        expect(conditions()).to.deep.equal(expected);
      }));
});
