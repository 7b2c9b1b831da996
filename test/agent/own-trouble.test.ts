// @slow
// An agent does not take its own trouble for a fact about its clients or its cluster.

import { expect } from 'chai';
import type { Machine } from '../support/agent-machines.js';
import { handleOf, outcome, put, remove, restart, story } from '../support/simulated-agents.js';

const health = async (machine: Machine) => (await machine.ask('GET', '/v1/health')).json;
const drain = (machine: Machine, name: string, method = 'PUT') =>
  machine.ask(method, `/v1/names/${name}/maintenance`);
const consul = (machine: Machine, path: string, body?: object) =>
  machine.ask('PUT', `/v1/agent/${path}`, body);
const states = ({ cluster }: Machine) =>
  cluster
    .members()
    .map(({ tags, state }) => `${tags.name} ${state}`)
    .sort();
const secret = (byte: number) => ({ secret: new Uint8Array(32).fill(byte) });

describe('an outage of an agent', () => {
  it(
    'refuses no renewal, repeated put or report while the disk is full, and other members see its cause',
    story(async ({ a, b, sleep }) => {
      const body = { data: 1, ttl: 5 };
      await Promise.all([put(a, 'renewed', body), put(a, 'repeated', body)]);
      await consul(a, 'service/register', { Name: 'web', Check: { TTL: '5s' } });
      a.disk.fault = 'full';
      for (let i = 0; i < 40; i++) {
        const renewal = a.ask('POST', '/v1/names/renewed/renew');
        const answers = [
          await renewal,
          await put(a, 'repeated', body),
          await consul(a, 'check/pass/service:web'),
        ];
        expect(answers.map(outcome)).to.deep.equal([200, 200, 200]);
        await sleep(2_000);
        expect(b.cluster.size).to.equal(3);
      }
      const storeError = () => b.cluster.members().find(({ id }) => id === a.node.id)?.storeError;
      expect(storeError()).to.include('the disk is full');
      a.disk.fault = undefined;
      await sleep(2_000);
      expect([storeError(), b.cluster.size]).to.deep.equal([undefined, 3]);
    }),
  );

  for (const outage of ['a pause', 'a full disk'])
    it(
      `makes the time of leases and checks stand still: ${outage}`,
      story(async ({ world, a, sleep }) => {
        world.failing.add('127.0.0.1:1');
        await put(a, 'leased', { ttl: 10 });
        await put(a, 'beating', { check: { ttl: 10 } });
        await put(a, 'probed', { check: { tcp: '127.0.0.1:1', interval: 1, endAfterCritical: 10 } });
        await sleep(4_000);
        const counts = () => [a.cluster.size, a.agent.registry.size];
        const resume = outage === 'a pause' ? a.pause() : () => {};
        a.disk.fault = outage === 'a pause' ? undefined : 'full';
        if (a.disk.fault) await put(a, 'refused', {});
        await sleep(60_000);
        resume();
        a.disk.fault = undefined;
        await sleep(3_000);
        expect(counts()).to.deep.equal([2, 3]);
        await sleep(12_000);
        expect(counts()).to.deep.equal([0, 1]);
      }),
    );
});

describe('a maintenance', () => {
  const body = { service: 'pay', data: 1, ttl: 5 };

  it(
    'outlives the lease, a restart and a repeated put',
    story(async ({ a, sleep, agreed }) => {
      await put(a, 'pay', body);
      await drain(a, 'pay');
      await sleep(60_000);
      await restart(a);
      await sleep(60_000);
      await put(a, 'pay', body);
      await sleep(1_000);
      expect(await agreed('pay')).to.equal(undefined);
      await drain(a, 'pay', 'DELETE');
      await sleep(1_000);
      expect(await agreed('pay')).to.equal(1);
    }),
  );

  it(
    'follows a move, unlike that of the whole agent with the same reason',
    story(async ({ a, b, sleep, agreed }) => {
      const names = ['before', 'after', 'ended', 'never'];
      for (const name of names) await put(a, name, { data: 1 });
      for (const name of ['before', 'ended']) await drain(a, name);
      await a.ask('PUT', '/v1/maintenance');
      await drain(a, 'after');
      await drain(a, 'ended', 'DELETE');
      await sleep(1_000);
      for (const name of names) await put(b, name, { data: 1 });
      await sleep(1_000);
      expect(await Promise.all(names.map(agreed))).to.deep.equal([undefined, undefined, 1, 1]);
    }),
  );

  it(
    'takes a lapsed registration along when it ends, and ends with a release',
    story(async ({ a, sleep }) => {
      const [, handle] = [await put(a, 'pay', body), handleOf(await put(a, 'other', body))];
      for (const name of ['pay', 'other']) await drain(a, name);
      await sleep(10_000);
      expect([
        outcome(await drain(a, 'pay', 'DELETE')),
        outcome(await remove(a, 'other', handle)),
      ]).to.deep.equal([204, 204]);
      expect(a.agent.registry.size).to.equal(0);
    }),
  );

  it(
    'follows a contact that is repeated at another agent, but not a changed one',
    story(async ({ a, b, sleep, agreed }) => {
      for (const name of ['same', 'changed']) await put(a, name, { data: 1 }).then(() => drain(a, name));
      await sleep(1_000);
      await Promise.all([put(b, 'same', { data: 1 }), put(b, 'changed', { data: 2 })]);
      await sleep(1_000);
      expect([await agreed('same'), await agreed('changed')]).to.deep.equal([undefined, 2]);
    }),
  );

  it(
    'keeps a check from deregistering its instance',
    story(async ({ a, sleep }) => {
      const service = { Name: 'web', Check: { TTL: '5s', DeregisterCriticalServiceAfter: '1m' } };
      await consul(a, 'service/register', service);
      await consul(a, 'service/maintenance/web?enable=true');
      await sleep(200_000);
      await consul(a, 'service/register', service);
      await consul(a, 'check/pass/service:web');
      expect(a.cluster.unhealthy().map(({ health }) => health.status)).to.deep.equal(['maintenance']);
    }),
  );

  it(
    'keeps a failure that a service without checks reports meanwhile',
    story(async ({ a }) => {
      await consul(a, 'service/register', { Name: 'web' });
      for (const path of [
        'service/maintenance/web?enable=true',
        'check/fail/service:web',
        'service/maintenance/web?enable=false',
      ])
        await consul(a, path);
      expect(a.cluster.size).to.equal(0);
      await consul(a, 'check/pass/service:web');
      expect(a.cluster.size).to.equal(1);
    }),
  );
});

describe('a check', () => {
  it(
    'passes a new text with the same status on only after five minutes',
    story(async ({ a, b, sleep }) => {
      await consul(a, 'service/register', { Name: 'web', Check: { TTL: '1h' } });
      const warn = (note: string) =>
        consul(a, `check/warn/service:web?note=${note}`).then(() => sleep(1_000));
      const index = async () => (await a.ask('GET', '/v1/health/service/web')).headers.get('x-consul-index');
      await warn('first');
      const before = [await index(), b.cluster.changes.last];
      await warn('second');
      expect([await index(), b.cluster.changes.last]).to.deep.equal(before);
      expect((await a.ask('GET', '/v1/agent/checks')).json['service:web'].Output).to.equal('second');
      await sleep(300_000);
      await warn('third');
      expect(b.cluster.unhealthy()[0]?.health.reason).to.equal('third');
    }),
  );

  it(
    'keeps the health of its instance when it changes, until its first result',
    story(async ({ world, a, sleep }) => {
      const checked = (port: number) => ({ checks: [{ ttl: 60 }, { tcp: `127.0.0.1:${port}` }] });
      await put(a, 'web', checked(1));
      world.probeMs = 2_000;
      world.failing.add('127.0.0.1:2');
      // The renewal makes the put go on without its first probe.
      await Promise.all([put(a, 'web', checked(2)), a.ask('POST', '/v1/names/web/renew')]);
      expect(a.cluster.size).to.equal(1);
      await sleep(2_500);
      expect(a.cluster.size).to.equal(0);
    }),
  );
});

describe('an agent that has missed a new secret', () => {
  let bytes = [1, 1, 1];
  const node = (slot: number) => ({
    ...secret(bytes[slot] as number),
    ...(slot === 2 && bytes[0] === 2 && { seeds: [] }),
  });

  for (const slot of [1, 2])
    it(
      `stays not ready while its ${slot === 1 ? 'seeds' : 'former members'} refuse it, and the others serve`,
      story(
        async ({ world, a, sleep }) => {
          const missed = world.machines[slot] as Machine;
          for (const machine of world.machines) await machine.stop();
          bytes = bytes.map((_, i) => (i === slot ? 1 : 2));
          for (const machine of world.machines) await machine.start();
          await sleep(300_000);
          const { status, message } = await health(missed);
          bytes = [1, 1, 1];
          expect([status, message.includes('BAD_SECRET')]).to.deep.equal(['waiting', true]);
          expect((await health(a)).status).to.equal('ok');
        },
        { node },
      ),
    );
});

describe('an agent that reaches less than half of its members', () => {
  it(
    'serves on, and says so',
    story(async ({ world, a, b, c, sleep }) => {
      world.partition([a], [b, c]);
      await sleep(60_000);
      expect(await health(a))
        .to.include({ status: 'ok' })
        .and.have.property('warning');
      expect(await health(b)).not.to.have.property('warning');
    }),
  );
});

describe('a data directory', () => {
  it(
    'makes the cluster list a member that does not return from a power cut, until it is forgotten',
    story(async ({ a, b, c, sleep }) => {
      const blackout = async () => {
        for (const machine of [a, b, c]) if (machine.isUp) await machine.stop('power cut');
        await Promise.all([a.start(), b.start()]);
        await sleep(10_000);
      };
      await blackout();
      expect(states(b)).to.deep.equal(['m0 alive', 'm1 alive', 'm2 dead']);
      a.cluster.forget(c.node.id);
      await sleep(500);
      await blackout();
      expect(states(b)).to.deep.equal(['m0 alive', 'm1 alive']);
    }),
  );

  let hasMoved = false;

  it(
    'forgets the former cluster as soon as the agent has moved to another one',
    story(
      async ({ world, a, c, sleep }) => {
        await c.stop();
        hasMoved = true;
        const other = await world.add();
        for (const ms of [2_000, 30_000]) {
          if (c.isUp) await c.stop();
          await c.start();
          await sleep(ms);
        }
        expect(states(other)).to.deep.equal(['m2 alive', 'm3 alive']);
        expect(states(a)).to.not.include('m3 alive');
      },
      { node: (slot) => (hasMoved ? { seeds: slot === 2 ? ['memory://127.1.0.4:7000'] : [] } : {}) },
    ),
  );

  let isMoving = false;

  it(
    'does not make a running agent follow a former member that is just starting in another cluster',
    story(
      async ({ world, a, b, c, sleep }) => {
        isMoving = true;
        await b.stop();
        await a.stop();
        await a.start();
        await c.stop();
        const other = await world.add();
        const started = c.start();
        // The agent asks the members of its last run while one of them listens, but has not joined yet.
        for (let i = 0; i < 5; i++) await Promise.all([a.node.bootstrap.retry().catch(() => {}), sleep(1)]);
        await started;
        await sleep(30_000);
        expect(states(other)).to.deep.equal(['m2 alive', 'm3 alive']);
      },
      { node: (slot) => (isMoving ? { seeds: slot === 2 ? ['memory://127.1.0.4:7000'] : [] } : {}) },
    ),
  );

  let hasLink = true;
  const seedsOf = (slot: number) =>
    [slot ^ 1, ...(hasLink ? [0] : [])].map((one) => `memory://127.1.0.${one + 1}:7000`);

  it(
    'brings two sites back as one cluster, although each has only its own seeds',
    story(
      async ({ world, a, b, c, sleep, agreed }) => {
        const d = await world.add();
        await put(a, 'db', { data: 1 });
        await sleep(5_000);
        for (const machine of world.machines) await machine.stop('power cut');
        hasLink = false;
        // Each site finds its own members first.
        const heal = world.partition([a, b], [c, d]);
        await Promise.all(world.machines.map((machine) => machine.start()));
        await sleep(120_000);
        heal();
        await sleep(30_000);
        expect(await agreed('db')).to.equal(1);
      },
      { node: (slot) => ({ seeds: seedsOf(slot) }) },
    ),
  );

  for (const how of ['close', 'kill'] as const)
    it(
      `restores from a backup what was repeated under a later key, but not what was deleted (${how})`,
      story(async ({ b, sleep, agreed }) => {
        const names = ['repeated', 'deleted', 'untouched'];
        for (const name of names) await put(b, name, { data: 1 });
        await b.stop('close');
        const backup = b.disk.flushed;
        [b.disk.flushed, b.key] = [[], 1];
        await b.start();
        for (const name of ['repeated', 'deleted']) await put(b, name, { data: 1 });
        await remove(b, 'deleted');
        await sleep(1_000);
        await b.stop(how);
        [b.disk.flushed, b.key] = [backup, 0];
        await b.start();
        await sleep(30_000);
        expect(await Promise.all(names.map(agreed))).to.deep.equal([1, undefined, 1]);
      }),
    );

  for (const fault of ['the member is forgotten', 'a power cut', 'the backup starts first'])
    it(
      `restores only what was repeated, although the rows of the later key are gone: ${fault}`,
      story(async ({ a, b, c, sleep, agreed }) => {
        const names = ['repeated', 'deleted', 'changed', 'deleted elsewhere', 'never repeated'];
        for (const name of names) await put(b, name, { data: 1 });
        await b.stop('close');
        const backup = b.disk.flushed;
        [b.disk.flushed, b.key] = [[], 1];
        await b.start();
        const later = b.node.id;
        for (const name of names.slice(0, 4)) await put(b, name, { data: 1 });
        await sleep(1_000);
        await remove(b, 'deleted');
        await put(b, 'changed', { data: 2 });
        for (const name of names.slice(3)) await remove(a, name);
        await sleep(3_000);
        await b.stop('kill');
        await sleep(10_000);
        [b.disk.flushed, b.key] = [backup, 0];
        if (fault === 'the member is forgotten') a.cluster.forget(later);
        else for (const machine of [a, c]) await machine.stop('power cut');
        await sleep(3_000);
        for (const machine of fault === 'a power cut' ? [a, c, b] : [b, a, c])
          if (!machine.isUp) await machine.start();
        await sleep(30_000);
        expect(await Promise.all(names.map(agreed))).to.deep.equal([1, ...Array(4).fill(undefined)]);
      }),
    );

  it(
    'keeps a delete under its former key, also for an earlier version from a backup',
    story(async ({ a, b, sleep, agreed }) => {
      await put(b, 'db', { data: 1 });
      const backup = b.disk.flushed;
      await put(b, 'db', { data: 2 });
      await sleep(1_000);
      await remove(a, 'db');
      await b.stop();
      [b.disk.flushed, b.key] = [backup, 1];
      await b.start();
      await sleep(30_000);
      expect(await agreed('db')).to.equal(undefined);
    }),
  );
});
