import { expect } from 'chai';
import { consulId } from '../../../src/agent/registry/consul-id.js';
import { limits } from '../../../src/base/limits.js';
import type { Machine } from '../../support/agent-machines.js';
import { outcome, put, restart, story } from '../../support/simulated-agents.js';

const TTL = { TTL: '1h', Status: 'passing' };

const register = (machine: Machine, body: object) => machine.ask('PUT', '/v1/agent/service/register', body);
const write = (machine: Machine, path: string, body?: object) =>
  machine.ask('PUT', `/v1/agent/${path}`, body);
const read = async (machine: Machine, path: string) => (await machine.ask('GET', `/v1/${path}`)).json;
const indexOf = async (machine: Machine, path: string) =>
  Number((await machine.ask('GET', `/v1/${path}`)).headers.get('X-Consul-Index'));
const statuses = async (machine: Machine, path: string) =>
  (await read(machine, path)).map(({ CheckID, Status }: never) => `${CheckID} ${Status}`);

/** Starts a blocking read of each path. Returns a function that gives the paths that were answered. */
async function blocked(machine: Machine, paths: readonly string[]): Promise<() => string[]> {
  const answered = new Set<string>();
  for (const path of paths)
    void read(machine, `${path}?index=${await indexOf(machine, path)}`).then(() => answered.add(path));
  return () => paths.filter((path) => answered.has(path));
}

describe("a blocking read of Consul's API", () => {
  const OF_WEB = ['health/service/WEB', 'catalog/service/web', 'health/checks/web', 'health/state/any'];
  const OF_NODES = ['catalog/nodes', 'health/state/any'];
  const PATHS = [...OF_WEB, 'catalog/services', 'catalog/nodes', 'health/service/db', 'kv/config'];

  it(
    'ends when its answer changes, and not for other services',
    story(async ({ world, a, b, sleep }) => {
      const wokenBy = async (change: () => Promise<unknown>) => {
        const answered = await blocked(b, PATHS);
        await sleep(1_000);
        expect(answered()).to.deep.equal([]);
        await change();
        await sleep(5_000);
        return answered();
      };
      const web = { Name: 'web', Check: TTL };
      expect(await wokenBy(() => register(a, web))).to.have.members([...OF_WEB, 'catalog/services']);
      expect(await wokenBy(() => register(a, web))).to.deep.equal([]);
      expect(await wokenBy(() => write(a, 'check/pass/service:web'))).to.deep.equal([]);
      expect(await wokenBy(() => write(a, 'check/warn/service:web'))).to.have.members(OF_WEB);
      expect(await wokenBy(() => world.add('agent'))).to.have.members(OF_NODES);
      expect(await wokenBy(() => write(a, 'maintenance?enable=true'))).to.include.members(OF_WEB);
      expect(await wokenBy(() => a.stop())).to.have.members([...OF_WEB, 'catalog/services', 'catalog/nodes']);
    }),
  );

  it(
    'ends when one check changes and the health of its instance stays the same',
    story(async ({ a, sleep }) => {
      await register(a, { Name: 'web', Checks: [{ ...TTL, Status: 'critical' }, TTL] });
      const paths = [...OF_WEB, `health/node/${a.agent.name}`];
      const answered = await blocked(a, paths);
      await sleep(100);
      await write(a, 'check/warn/service:web:2');
      await sleep(100);
      expect(answered()).to.deep.equal(paths);
    }),
  );

  it(
    'of a key is answered with 404 and an index after its wait',
    story(async ({ world, a }) => {
      const from = world.runtime.now();
      const { status, headers } = await a.ask('GET', '/v1/kv/config/?recurse&index=1&wait=16s');
      expect([status, headers.get('X-Consul-Index')]).to.deep.equal([404, '1']);
      expect(world.runtime.now() - from).to.be.within(16_000, 17_000);
    }),
  );

  it(
    'of an own service waits for another hash',
    story(async ({ a, sleep }) => {
      await register(a, { Name: 'web', Port: 80 });
      const next = read(a, `agent/service/web?hash=${(await read(a, 'agent/service/web')).ContentHash}`);
      await sleep(1_000);
      await register(a, { Name: 'web', Port: 81 });
      expect(await next).to.include({ Port: 81 });
    }),
  );

  it(
    'gets a higher index after its service has ended, and after a restart',
    story(async ({ a, sleep }) => {
      let last = 0;
      const steps = [
        () => register(a, { Name: 'web' }),
        () => write(a, 'service/deregister/web'),
        () => restart(a),
      ];
      for (const step of steps) {
        await step();
        await sleep(1_000);
        const index = await indexOf(a, 'health/service/web');
        expect(index).to.be.greaterThan(last);
        last = index;
      }
    }),
  );
});

describe("Consul's catalog", () => {
  it(
    'has indexes that Lua can print, and answers one of an earlier release at once',
    story(async ({ world, a }) => {
      for (const path of ['catalog/services', 'status/leader'])
        expect(await indexOf(a, path)).to.be.below(1e14);
      const before = world.runtime.now();
      for (const index of ['1798375201152861', '1.7983752011529e+15', '1.7983752011529e%2B15'])
        expect(await read(a, `catalog/services?index=${index}`)).to.deep.equal({});
      expect(world.runtime.now() - before).to.be.below(1_000);
    }),
  );

  it(
    'shows the checks of an instance at another agent as one',
    story(async ({ a, b, sleep }) => {
      await register(a, { Name: 'web', Checks: [TTL, { ...TTL, CheckID: 'beat' }] });
      await write(a, 'check/fail/beat?note=full');
      await sleep(1_000);
      expect(await statuses(a, 'health/checks/web')).to.deep.equal([
        'service:web:1 passing',
        'beat critical',
      ]);
      expect(await statuses(b, 'health/checks/web')).to.deep.equal(['service:web critical']);
      const [{ Node, Checks }] = await read(b, 'health/service/web');
      expect(Node.ID).to.equal(a.node.id);
      expect(Checks[1].Output).to.contain('full');
      expect(await read(b, 'health/service/web?passing')).to.deep.equal([]);
    }),
  );

  it(
    'shows the maintenance of another agent and of its instances',
    story(async ({ a, b, sleep }) => {
      const failing = async (path: string) => {
        await write(a, path);
        await sleep(3_000);
        return (await read(b, 'health/state/critical')).map(({ CheckID, Notes }: never) => [CheckID, Notes]);
      };
      await register(a, { Name: 'web' });
      const ofService = [['_service_maintenance:web', 'backup']];
      expect(await failing('service/maintenance/web?enable=true&reason=backup')).to.deep.equal(ofService);
      expect(await failing('maintenance?enable=true&reason=kernel')).to.deep.equal([
        ['_node_maintenance', 'kernel'],
      ]);
      expect(await failing('maintenance?enable=false')).to.deep.equal(ofService);
    }),
  );

  it(
    'has native registrations under their contact ids, by which their agent also changes them',
    story(async ({ a, b, sleep }) => {
      const data = { id: 'same', port: 80 };
      const ids: string[] = [];
      for (const name of ['one', 'two']) ids.push((await put(a, name, { service: 'web', data })).json.id);
      expect(await read(a, 'agent/services')).to.have.all.keys(ids);
      expect(await read(b, 'agent/services')).to.deep.equal({});
      await write(a, `service/deregister/${ids[0]}`);
      await sleep(1_000);
      expect(await statuses(b, 'health/checks/web')).to.deep.equal([`service:${ids[1]} passing`]);
    }),
  );

  it(
    'has other checks after the port of an instance has changed, so that Traefik reloads',
    story(async ({ a }) => {
      await register(a, { Name: 'web', Port: 80 });
      const before = await read(a, 'health/state/any');
      await register(a, { Name: 'web', Port: 81 });
      expect(await read(a, 'health/state/any')).not.to.deep.equal(before);
    }),
  );

  it(
    'puts the instances of the node in `near` first',
    story(async ({ a, b, c, sleep }) => {
      for (const machine of [a, b, c]) await register(machine, { Name: 'web' });
      await sleep(1_000);
      for (const machine of [a, b, c])
        expect((await read(machine, 'catalog/service/web?near=_agent'))[0].ID).to.equal(machine.node.id);
    }),
  );

  it(
    'catches up after more changes than the cluster keeps',
    story(async ({ a, b, c }) => {
      await Promise.all([b.stop(), c.stop()]);
      for (const Name of ['kept', 'ended']) await register(a, { Name });
      const index = await indexOf(a, 'health/service/kept');
      await write(a, 'service/deregister/ended');
      await register(a, { Name: 'new' });
      const feed = a.cluster.changes as unknown as { last: number; continueAfter(number: number): void };
      feed.continueAfter(feed.last + limits.feedChanges);
      expect(await read(a, 'catalog/services')).to.have.all.keys('kept', 'new');
      expect(await indexOf(a, 'health/service/kept')).to.equal(index);
    }),
  );
});

describe("a write to Consul's API", () => {
  it(
    'loses none of the checks that are registered at the same time, also in a restart',
    story(async ({ a }) => {
      await register(a, { Name: 'web' });
      const names = ['x', 'y', 'z'];
      await Promise.all(names.map((Name) => write(a, 'check/register', { Name, ServiceID: 'web', ...TTL })));
      await restart(a);
      expect(await read(a, 'agent/checks')).to.have.all.keys(names);
    }),
  );

  it(
    'ends the failure of a service without a check when the service gets one',
    story(async ({ a }) => {
      for (const Name of ['db', 'web']) {
        await register(a, { Name });
        await write(a, `check/fail/service:${Name}`);
      }
      await register(a, { Name: 'db', Check: TTL });
      await write(a, 'check/register', { Name: 'beat', ServiceID: 'web', ...TTL });
      expect(await statuses(a, 'health/checks/db')).to.deep.equal(['service:db passing']);
      expect(await statuses(a, 'health/checks/web')).to.deep.equal(['beat passing']);
    }),
  );

  it(
    'shows the worst of the checks that share an id',
    story(async ({ a }) => {
      for (const [i, Status] of ['passing', 'critical', 'warning', 'passing'].entries())
        await register(a, { Name: `s${i}`, Check: { ...TTL, CheckID: 'alive', Status } });
      expect((await read(a, 'agent/checks')).alive).to.include({ ServiceID: 's1', Status: 'critical' });
      expect((await read(a, 'agent/checks?filter=ServiceID==s2')).alive).to.include({ Status: 'warning' });
    }),
  );

  it(
    'keeps a failure until the first report when a TTL check replaces a critical probe',
    story(async ({ a, world }) => {
      world.failing.add('127.0.0.1:5432');
      await register(a, { Name: 'db', Check: { TCP: '127.0.0.1:5432' } });
      await register(a, { Name: 'db', Check: { ...TTL, Status: 'passing' } });
      expect(await statuses(a, 'health/checks/db')).to.deep.equal(['service:db critical']);
      await write(a, 'check/pass/service:db');
      expect(await statuses(a, 'health/checks/db')).to.deep.equal(['service:db passing']);
    }),
  );

  it(
    'makes no second instance with the ID of a native registration',
    story(async ({ a }) => {
      await put(a, 'n', { service: 'web', data: { port: 80 } });
      expect(outcome(await register(a, { Name: 'web', ID: 'bg==' }))).to.equal('400 ERR_BAD_FIELD');
      expect(await read(a, 'health/service/web')).to.have.length(1);
    }),
  );

  it(
    'reaches the checks of a native registration by the ids that it shows for them',
    story(async ({ a, sleep }) => {
      const checks = [{ ttl: 600 }, { tcp: '127.0.0.1:80' }, { tcp: '127.0.0.1:81' }];
      await put(a, 'n', { service: 'web', data: { port: 80 }, checks });
      const [first, second, third] = [1, 2, 3].map((n) => `service:bg==:${n}`);
      await write(a, `check/fail/${first}`);
      await write(a, `check/fail/${third}`);
      await write(a, `check/deregister/${second}`);
      expect(await statuses(a, 'health/checks/web')).to.deep.equal([
        `${first} critical`,
        `${third} critical`,
      ]);
      await write(a, 'check/register', { ID: first, Name: 'new', ServiceID: 'bg==', ...TTL });
      await sleep(11_000);
      expect(await statuses(a, 'health/checks/web')).to.have.members([
        `${first} critical`,
        `${third} passing`,
      ]);
    }),
  );

  it(
    'reaches the only check of a service as service:ID, whatever its id',
    story(async ({ a }) => {
      await register(a, { Name: 'web', Check: { ...TTL, CheckID: 'beat' } });
      await write(a, 'check/fail/service:web');
      expect(await statuses(a, 'health/checks/web')).to.deep.equal(['beat critical']);
    }),
  );

  it(
    'fails and passes a service without a check, and leaves its maintenance alone',
    story(async ({ a }) => {
      await register(a, { Name: 'web' });
      const [fail, pass] = ['check/fail/service:web', 'check/pass/service:web'];
      const listed: number[] = [];
      for (const path of [fail, pass, 'service/maintenance/web?enable=true', fail, pass]) {
        expect(outcome(await write(a, path))).to.equal(200);
        listed.push(a.cluster.size);
      }
      expect(listed).to.deep.equal([0, 1, 0, 0, 0]);
    }),
  );

  it(
    'replaces the check that an earlier version has stored under another id',
    story(async ({ a }) => {
      const contact = { id: consulId(a.node.id, 'web'), service: 'web', data: { id: 'web' } };
      await a.agent.registry.put(contact, { check: { id: 'service:web', ttl: 10 } });
      await register(a, { Name: 'web', Check: { ...TTL, CheckID: 'beat' } });
      expect(await statuses(a, 'health/checks/web')).to.deep.equal(['beat passing']);
    }),
  );

  it(
    'ends a service that stays critical for DeregisterCriticalServiceAfter, a minute at least',
    story(async ({ a, sleep }) => {
      await register(a, { Name: 'web', Check: { TTL: '5s', DeregisterCriticalServiceAfter: '1s' } });
      await sleep(60_000);
      expect(await statuses(a, 'health/checks/web')).to.deep.equal(['service:web critical']);
      await sleep(10_000);
      expect(await read(a, 'catalog/services')).to.deep.equal({});
    }),
  );

  it(
    'names the part of Consul that the agent lacks',
    story(async ({ a }) => {
      const parts = { 'kv/a': 'key-value', 'session/create': 'sessions', 'connect/intentions': 'Connect' };
      for (const [path, part] of Object.entries(parts)) {
        const answer = await a.ask('PUT', `/v1/${path}`);
        expect(outcome(answer)).to.equal('400 ERR_BAD_REQUEST');
        expect(answer.json.message).to.contain(part);
      }
    }),
  );
});
