import { expect } from 'chai';
import { outcome, put, remove, restart, story } from '../../support/simulated-agents.js';

const PORT = '127.0.0.1:5432';
const checked = { service: 'sql', data: 'old', check: { tcp: PORT, interval: 1 } };
const critical = { status: 'critical', reason: 'ECONNREFUSED' };

describe('a registration whose check fails', () => {
  it(
    'leaves all lists and returns with the same version',
    story(async ({ world, a, b, sleep, agreed }) => {
      const { headers } = await put(a, 'db', checked);
      world.failing.add(PORT);
      await sleep(3_000);
      expect(await agreed('db')).to.equal(undefined);
      world.failing.clear();
      await sleep(3_000);
      expect(await agreed('db')).to.equal('old');
      expect((await b.ask('GET', '/v1/names/db')).headers.get('etag')).to.equal(headers.get('etag'));
      expect(a.log.filter((line) => line.startsWith('"db"'))).to.deep.equal([
        '"db" fails its check: ECONNREFUSED',
        '"db" is healthy again',
      ]);
    }),
  );

  it(
    'is shown with its reason on request, at every agent',
    story(async ({ world, a, b, sleep }) => {
      world.failing.add(PORT);
      expect((await put(a, 'db', checked)).headers.get('x-disgover-health')).to.equal('critical');
      await put(a, 'cache', { service: 'sql' });
      await sleep(1_000);
      const get = async (url: string) => (await b.ask('GET', url)).json;
      const shown = (contacts: { name: string; health?: object }[]) =>
        Object.fromEntries(contacts.map(({ name, health }) => [name, health]));
      expect((await get('/v1/names/db')).message).to.contain('"db" fails its check: ECONNREFUSED');
      expect((await get('/v1/names/db?health=any')).health).to.deep.equal(critical);
      expect((await get('/v1/names/cache?health=failing')).code).to.equal('ERR_CONTACT_NOT_FOUND');
      for (const [query, expected] of [
        ['', { cache: undefined }],
        ['?health=any', { cache: undefined, db: critical }],
        ['?health=failing', { db: critical }],
      ] as const) {
        expect(shown((await get(`/v1/contacts${query}`)).contacts)).to.deep.equal(expected);
        expect(shown((await get(`/v1/services/sql${query}`)).instances)).to.deep.equal(expected);
      }
      expect((await get('/v1/services?health=any')).services).to.deep.equal([
        { name: 'sql', instances: 1, failing: 1 },
      ]);
      const { changes, next } = await get('/v1/watch?health=any&wait=1s');
      expect(changes[0].unhealthy).to.have.length(1);
      world.failing.clear();
      await sleep(3_000);
      const typesOf = async (query: string) =>
        (await get(`/v1/watch?after=${next}&wait=1s${query}`)).changes.map(
          ({ type }: { type: string }) => type,
        );
      expect(await typesOf('')).to.deep.equal(['registered']);
      expect(await typesOf('&health=any')).to.deep.equal(['registered', 'health']);
    }),
  );

  it(
    'stays unlisted when its put is repeated, and when its agent restarts',
    story(async ({ world, a, b, sleep }) => {
      const slow = { ...checked, check: { tcp: PORT, interval: 60 } };
      await put(a, 'db', slow);
      world.failing.add(PORT);
      await sleep(62_000);
      const { last } = b.cluster.changes;
      await put(a, 'db', slow);
      await sleep(1_000);
      await restart(a);
      await sleep(5_000);
      expect(b.cluster.changes.after(last)?.filter(({ type }) => type === 'registered')).to.deep.equal([]);
      expect(b.cluster.healthOf({ name: 'db' })?.health).to.deep.equal(critical);
    }),
  );

  it(
    'does not undo a move or a delete when it recovers',
    story(async ({ world, a, b, sleep, agreed }) => {
      for (const name of ['db', 'old-db']) await put(a, name, checked);
      world.failing.add(PORT);
      await sleep(3_000);
      expect(outcome(await put(b, 'db', { data: 'new' }, { 'if-none-match': '*' }))).to.match(/^412/);
      expect(outcome(await put(b, 'db', { data: 'new' }))).to.equal(200);
      expect(outcome(await remove(b, 'old-db'))).to.equal(204);
      world.failing.clear();
      await sleep(5_000);
      expect([await agreed('db'), await agreed('old-db')]).to.deep.equal(['new', undefined]);
      expect(a.agent.registry.size).to.equal(0);
    }),
  );

  it(
    'wakes the readers of its service, and leaves a filtered watch when it no longer meets the filter',
    story(async ({ world, a, b, sleep }) => {
      const index = async () => (await b.ask('GET', '/v1/services/sql')).headers.get('x-disgover-index');
      const before = await index();
      world.failing.add(PORT);
      await put(a, 'db', checked);
      await sleep(1_000);
      expect(await index()).not.to.equal(before);
      const { last } = b.cluster.changes;
      await put(a, 'db', { ...checked, service: 'other' });
      const { json } = await b.ask('GET', `/v1/watch?service=sql&health=any&after=${last}&wait=5s`);
      expect(json.changes.map(({ type, health }: never) => [type, health])).to.deep.equal([
        ['health', undefined],
      ]);
    }),
  );

  it(
    "is not passed by a Consul client's report",
    story(async ({ world, a }) => {
      world.failing.add(PORT);
      await a.ask('PUT', '/v1/agent/service/register', {
        Name: 'sql',
        Check: { TCP: PORT, Interval: '60s' },
      });
      await a.ask('PUT', '/v1/agent/check/pass/service:sql');
      expect(a.cluster.size).to.equal(0);
    }),
  );

  it(
    'is protected by the scopes of tokens',
    story(async ({ world, a, b, sleep }) => {
      world.failing.add(PORT);
      await put(a, 'db', checked);
      await sleep(1_000);
      const asked: unknown[] = [];
      await b.agent.registry.delete(a.cluster.unhealthy()[0]?.contact.id as never, {
        authorize: ({ service }) => void asked.push(service),
      });
      expect(asked).to.include('sql');
    }),
  );
});

describe('a TTL check', () => {
  it(
    'starts as passing, fails without a renewal, and passes with the next one',
    story(async ({ a, sleep, agreed }) => {
      await put(a, 'job', { data: 1, check: { ttl: 15 } });
      await sleep(14_000);
      expect(await agreed('job')).to.equal(1);
      await sleep(2_000);
      expect(await agreed('job')).to.equal(undefined);
      expect((await a.ask('POST', '/v1/names/job/renew')).json).to.include({ ttl: 15 });
      await sleep(1_000);
      expect(await agreed('job')).to.equal(1);
    }),
  );

  it(
    'starts in the status that a Consul client gives, and keeps its state when the client registers again',
    story(async ({ a }) => {
      const service = { Name: 'shop', ID: 'shop-1', Port: 80, Check: { TTL: '10s', Status: 'critical' } };
      await a.ask('PUT', '/v1/agent/service/register', service);
      expect(a.log).to.include('"shop shop-1" fails its check: the service has not reported yet');
      await a.ask('PUT', '/v1/agent/check/pass/service:shop-1');
      await a.ask('PUT', '/v1/agent/service/register', service);
      expect(a.cluster.services.find('shop')).to.have.length(1);
    }),
  );

  it(
    'of a Consul service can be passed, warned about and deregistered after it was late in a restart',
    story(async ({ a, b, sleep }) => {
      const statuses = async (state = 'any') => {
        await sleep(1_000);
        const { json } = await b.ask('GET', `/v1/health/state/${state}?filter=ServiceID==shop`);
        return json.map(({ Status }: never) => Status);
      };
      await a.ask('PUT', '/v1/agent/service/register', { Name: 'shop', Port: 80, Check: { TTL: '10s' } });
      await a.stop();
      await sleep(20_000);
      await a.start();
      expect(await statuses('critical')).to.deep.equal(['critical']);
      for (const [report, status] of Object.entries({ pass: 'passing', warn: 'warning', fail: 'critical' })) {
        expect(outcome(await a.ask('PUT', `/v1/agent/check/${report}/service:shop`))).to.equal(200);
        expect(await statuses()).to.deep.equal([status]);
      }
      expect(outcome(await a.ask('PUT', '/v1/agent/service/deregister/shop'))).to.equal(200);
      expect(await statuses()).to.deep.equal([]);
    }),
  );
});

describe('maintenance', () => {
  it(
    'lasts when its agent is down for longer than the lease',
    story(async ({ a, b, sleep, agreed }) => {
      await put(a, 'db', { data: 1, ttl: 10 });
      await a.ask('PUT', '/v1/names/db/maintenance');
      await sleep(1_000);
      await a.stop();
      await sleep(60_000);
      expect(outcome(await b.ask('DELETE', '/v1/names/db/maintenance'))).to.equal('409 ERR_HOSTED_ELSEWHERE');
      await a.start();
      expect(outcome(await a.ask('POST', '/v1/names/db/renew'))).to.equal(200);
      await sleep(5_000);
      expect([await agreed('db'), b.cluster.unhealthy().length]).to.deep.equal([undefined, 1]);
    }),
  );

  it(
    'lasts through puts and restarts until it is ended at the hosting agent',
    story(async ({ a, b, sleep, agreed }) => {
      await put(a, 'db', { data: 1 });
      await sleep(1_000);
      expect(outcome(await b.ask('PUT', '/v1/names/db/maintenance'))).to.equal('409 ERR_HOSTED_ELSEWHERE');
      expect(outcome(await b.ask('PUT', '/v1/names/no/maintenance'))).to.equal('404 ERR_CONTACT_NOT_FOUND');
      expect(outcome(await a.ask('PUT', '/v1/names/db/maintenance?reason=backup'))).to.equal(204);
      await put(a, 'db', { data: 2 });
      await restart(a, 'power cut');
      await sleep(5_000);
      expect(await agreed('db')).to.equal(undefined);
      expect(b.cluster.unhealthy()[0]?.health).to.deep.equal({ status: 'maintenance', reason: 'backup' });
      await a.ask('DELETE', '/v1/names/db/maintenance');
      await sleep(1_000);
      expect(await agreed('db')).to.equal(2);
    }),
  );
});
