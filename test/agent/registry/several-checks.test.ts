import { expect } from 'chai';
import { idOf } from '../../../src/index.js';
import type { Machine } from '../../support/agent-machines.js';
import { outcome, put, restart, story } from '../../support/simulated-agents.js';

const PORT = '127.0.0.1:5432';
const id = idOf('db');
const port = { id: 'port', tcp: PORT, interval: 1 };
const checks = [port, { id: 'queue', ttl: 600 }];
const report = (machine: Machine, body: object) => machine.ask('POST', '/v1/names/db/report', body);
const statuses = async (machine: Machine) =>
  (await machine.ask('GET', '/v1/names/db/checks')).json.checks.map(
    ({ status }: { status: string }) => status,
  );

describe('a probed check', () => {
  it(
    'keeps its timer and its count of failures through puts that change its notes',
    story(async ({ world, a, sleep }) => {
      const check = { ...port, failuresBeforeCritical: 2 };
      await put(a, 'db', { check });
      world.failing.add(PORT);
      world.probeMs = 400;
      for (let i = 0; i < 12; i++) {
        await put(a, 'db', { check: { ...check, notes: `put ${i}` } });
        await sleep(300);
      }
      expect(await statuses(a)).to.deep.equal(['critical']);
    }),
  );

  it(
    'stays critical until its first result if it replaces a critical one, whatever its initial status',
    story(async ({ world, a, sleep }) => {
      const check = { ...port, interval: 60, status: 'passing' };
      world.failing.add(PORT);
      await put(a, 'db', { check });
      await sleep(61_000);
      world.probeMs = 400;
      await put(a, 'db', { check: { ...check, tcp: '127.0.0.1:5433' } });
      expect(await statuses(a)).to.deep.equal(['critical']);
      await sleep(1_000);
      expect(await statuses(a)).to.deep.equal(['passing']);
    }),
  );

  it(
    'recovers from a reported failure only by enough probes that begin after the report',
    story(async ({ world, a, sleep }) => {
      await put(a, 'db', { check: { ...port, interval: 10, successesBeforePassing: 2 } });
      world.probeMs = 1_000;
      await sleep(10_500);
      await a.ask('PUT', '/v1/agent/check/fail/port');
      await sleep(15_000);
      expect(await statuses(a)).to.deep.equal(['critical']);
      await sleep(10_000);
      expect(await statuses(a)).to.deep.equal(['passing']);
    }),
  );

  it(
    'is probed again if its failure comes long after its timeout, as after a pause of the agent',
    story(async ({ world, a, sleep }) => {
      await put(a, 'db', { check: { tcp: PORT } });
      world.failing.add(PORT);
      world.probeMs = 4_000;
      await sleep(15_000);
      expect(await statuses(a)).to.deep.equal(['passing']);
      await sleep(4_000);
      expect(await statuses(a)).to.deep.equal(['critical']);
    }),
  );
});

describe('a registration with several checks', () => {
  it(
    'is listed while none is critical, and keeps the state of each through a kill',
    story(async ({ world, a, sleep, agreed }) => {
      await put(a, 'db', { data: 1, checks });
      await report(a, { status: 'critical', output: 'full' });
      await restart(a, 'kill');
      await sleep(5_000);
      expect([await agreed('db'), await statuses(a)]).to.deep.equal([undefined, ['passing', 'critical']]);
      world.failing.add(PORT);
      await sleep(2_000);
      await report(a, { check: 'queue', status: 'warning' });
      expect([await agreed('db'), await statuses(a)]).to.deep.equal([undefined, ['critical', 'warning']]);
      world.failing.clear();
      await sleep(3_000);
      expect(await agreed('db')).to.equal(1);
    }),
  );

  it(
    'refuses bad reports, and shows no secret of its checks',
    story(async ({ a, b }) => {
      const secret = {
        http: 'http://me:secret@127.0.0.1:81/secret',
        headers: { Key: 'secret' },
        body: 'secret',
      };
      await put(a, 'db', { checks: [secret, ...checks] });
      expect((await a.ask('GET', '/v1/names/db/checks')).json.checks[0]).to.deep.equal({
        kind: 'http',
        target: 'http://127.0.0.1:81',
        status: 'passing',
        output: '',
      });
      for (const [at, body, expected] of [
        [a, { status: 'ok' }, '400 ERR_BAD_FIELD'],
        [a, { status: 'passing', note: '' }, '400 ERR_UNKNOWN_FIELD'],
        [a, { status: 'passing', check: 'port' }, '404 ERR_CONTACT_NOT_FOUND'],
        [b, { status: 'passing' }, '404 ERR_CONTACT_NOT_FOUND'],
      ] as const)
        expect(outcome(await report(at, body))).to.equal(expected);
    }),
  );

  it(
    'gains and loses single checks, and tells listeners of each change',
    story(async ({ world, a, sleep, agreed }) => {
      const { registry } = a.agent;
      await put(a, 'db', { data: 1, checks: checks.slice(1) });
      let changes = 0;
      registry.onChange(() => changes++);
      world.failing.add(PORT);
      await registry.setCheck(id, port);
      await registry.renew(id);
      await report(a, { status: 'warning' });
      expect([changes, registry.withCheck('port').size]).to.deep.equal([2, 1]);
      await registry.put({ id, data: 2 }, { check: { id: 'disk', ttl: 600 }, keepsOtherChecks: true });
      expect(await statuses(a)).to.deep.equal(['warning', 'critical', 'passing']);
      expect([await registry.removeCheck(id, 'port'), await registry.removeCheck(id, 'port')]).to.deep.equal([
        true,
        false,
      ]);
      await sleep(3_000);
      expect([await agreed('db'), registry.withCheck('port').size]).to.deep.equal([2, 0]);
    }),
  );

  it(
    'ends when a check has been critical for its time, counted through restarts',
    story(async ({ world, a, sleep }) => {
      world.failing.add(PORT);
      await put(a, 'db', { check: { ...port, endAfterCritical: 60 } });
      await sleep(40_000);
      await restart(a, 'kill');
      expect(a.agent.registry.size).to.equal(1);
      await sleep(21_000);
      expect(a.agent.registry.size).to.equal(0);
      world.failing.clear();
      await restart(a);
      expect(a.agent.registry.size).to.equal(0);
    }),
  );

  it(
    'may check only the addresses that the policy allows',
    story(
      async ({ a }) => {
        expect(outcome(await put(a, 'db', { check: { tcp: '198.51.100.9:80' } }))).to.equal(201);
        expect(outcome(await put(a, 'db', { check: { tcp: '203.0.113.5:80' } }))).to.equal(
          '400 ERR_BAD_CHECK',
        );
      },
      { agent: { checkNetworks: ['198.51.100.0/24'] } },
    ),
  );
});

describe('an agent in maintenance', () => {
  const reasonAt = (reader: Machine, { node }: Machine) =>
    reader.cluster.members().find((member) => member.id === node.id)?.maintenance;

  it(
    'hides its present and later entries, also after a power cut, and spares their own maintenance @slow',
    story(async ({ a, b, sleep, agreed }) => {
      const all = async () => [await agreed('db'), await agreed('api'), await agreed('job')];
      await put(a, 'db', { data: 1 });
      await put(a, 'job', { data: 3 });
      await put(b, 'db', { data: 'standby', standby: true });
      await a.ask('PUT', '/v1/names/job/maintenance');
      await a.ask('PUT', '/v1/maintenance?reason=kernel');
      expect((await put(a, 'api', { data: 2 })).headers.get('x-disgover-health')).to.equal('maintenance');
      for (const step of [async () => {}, () => restart(a, 'power cut')]) {
        await step();
        await sleep(5_000);
        expect([reasonAt(b, a), ...(await all())]).to.deep.equal(['kernel', 'standby', undefined, undefined]);
      }
      await a.ask('DELETE', '/v1/maintenance');
      await sleep(5_000);
      expect([reasonAt(b, a), ...(await all())]).to.deep.equal([undefined, 1, 2, undefined]);
    }),
  );

  it(
    'leaves no maintenance to a server that was replaced meanwhile',
    story(async ({ a }) => {
      const server = { address: '127.0.0.9:80', app_name: 'web' };
      await a.ask('PUT', '/v1/maintenance');
      for (const last_update of [1, 2])
        await a.ask('POST', '/registry/register_instance', { ...server, last_update });
      await a.ask('DELETE', '/v1/maintenance');
      expect(a.agent.instances.get(server.address)?.last_update).to.equal(2);
    }),
  );

  it(
    'is not in it after a write that has failed, also after a restart',
    story(async ({ a, sleep, agreed }) => {
      await put(a, 'db', { data: 1 });
      a.disk.fault = 'flush';
      expect(outcome(await a.ask('PUT', '/v1/maintenance'))).to.equal('503 ERR_OUTCOME_UNKNOWN');
      a.disk.fault = undefined;
      await sleep(3_000);
      await restart(a);
      await sleep(3_000);
      expect(await agreed('db')).to.equal(1);
    }),
  );
});
