// @slow

import { expect } from 'chai';
import { Disgover, idOf } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import { outcome, put, remove, restart, story } from '../../support/simulated-agents.js';

describe('a name that moves while its agent is down', () => {
  for (const first of ['old', 'new'] as const) {
    it(
      `stays moved if all stop and the ${first} agent starts first`,
      story(async ({ a, b, c, sleep, agreed }) => {
        for (const data of [1, 2, 'old']) await put(a, 'db', { data });
        await sleep(1_000);
        await a.stop();
        // Then only the hidden row has the version, and no held copy.
        await restart(b);
        await sleep(10_000);
        const moved = await put(b, 'db', { data: 'new' });
        expect([moved.status, moved.json.vectorClock]).to.deep.equal([201, 3]);
        await b.stop('power cut');
        await c.stop('power cut');
        for (const machine of first === 'old' ? [a, c, b] : [b, c, a]) {
          await machine.start();
          await sleep(5_000);
        }
        await sleep(30_000);
        expect(await agreed('db')).to.equal('new');
        expect((await a.ask('GET', '/v1/names/db')).headers.get('etag')).to.equal(moved.headers.get('etag'));
      }),
    );
  }

  it(
    'is not replaced by an outdated version that a client sends back',
    story(async ({ a, b, sleep }) => {
      const { json: outdated } = await put(a, 'db', { data: 1 });
      await put(a, 'db', { data: 2 });
      await sleep(1_000);
      await a.stop('close');
      expect(outcome(await put(b, 'db', outdated))).to.equal('412 ERR_REVISION_CONFLICT');
    }),
  );

  it(
    'does not return when the new registration ends',
    story(async ({ a, b, sleep, agreed }) => {
      await put(a, 'db', { data: 'old' });
      await sleep(1_000);
      await a.stop();
      await put(b, 'db', { data: 'new', ttl: 5 });
      await sleep(10_000);
      await a.start();
      await sleep(5_000);
      expect(await agreed('db')).to.equal(undefined);
    }),
  );
});

describe('a stored registration that is not restored', () => {
  const notRestored = (log: readonly string[]) => log.filter((line) => line.includes('is not restored'));

  it(
    'is named in the log if it was deleted meanwhile',
    story(async ({ a, b, sleep }) => {
      for (const name of ['db', 'api']) await put(a, name, { data: 1 });
      await sleep(1_000);
      await a.stop('close');
      await remove(b, 'db');
      await a.start();
      expect(notRestored(a.log).map((line) => line.split(' ')[0])).to.eql(['"db"']);
    }),
  );

  it(
    'is named in the log if it is from a backup, and has moved to a later key of the agent',
    story(async ({ a, sleep, agreed }) => {
      for (const name of ['db', 'api']) await put(a, name, { data: 1 });
      await sleep(1_000);
      await a.stop('close');
      const backup = a.disk.flushed;
      a.key++;
      await a.start();
      await put(a, 'db', { data: 2 });
      await sleep(1_000);
      await a.stop('close');
      a.key--;
      a.disk.flushed = backup;
      await a.start();
      await sleep(5_000);
      expect([await agreed('db'), await agreed('api')]).to.eql([undefined, 1]);
      expect(notRestored(a.log).map((line) => line.split(' ')[0])).to.eql(['"db"']);
    }),
  );
});

describe('an entity of a program', () => {
  it(
    'cannot be deleted at an agent, whether the program is a member or not',
    story(async ({ world, a, sleep }) => {
      const { network, runtime } = world;
      const member = (await world.add('program')).node;
      const transport = memory({ network, host: '127.1.0.99', port: 1 });
      const outsider = await Disgover.start({ transport, runtime, seeds: [a.node.contact] });
      for (const [name, node] of Object.entries({ member, outsider })) {
        const { transport } = await node.register({ id: idOf(name) });
        await sleep(1_000);
        const answer = await remove(a, name);
        expect(outcome(answer)).to.equal('409 ERR_HOSTED_ELSEWHERE');
        expect(answer.json.message).to.contain((transport as { host: string }).host);
        expect(outcome(await a.ask('GET', `/v1/names/${name}`))).to.equal(200);
      }
    }),
  );

  for (const kind of ['member', 'outsider'])
    it(
      `takes over a put whose announce still waits for a stopped node, as ${kind}`,
      story(async ({ world, a, sleep }) => {
        const start = (host: string) => world.group.start(host, [], { seeds: [a.node.contact] });
        const node = kind === 'member' ? (await world.add('program')).node : await start('127.1.0.99');
        await start('127.1.0.98');
        await sleep(2_000);
        world.group.pause('127.1.0.98');
        const delays = [500, 1_000, 2_000, 2_500, 3_000, 3_500, 4_000, 5_000];
        await Promise.all(
          delays.map(async (ms) => {
            await put(a, `db-${ms}`, { data: 'agent' });
            await sleep(ms);
            await node.register({ name: `db-${ms}`, data: 'program' });
          }),
        );
        await sleep(30_000);
        for (const ms of delays)
          expect((await a.ask('GET', `/v1/names/db-${ms}`)).json.data, `${ms} ms`).to.equal('program');
      }),
    );

  it(
    'is listed again when the agent that displaced it deletes its own registration',
    story(async ({ world, a, sleep, agreed }) => {
      const { node } = await world.add('program');
      await node.register({ id: idOf('db'), data: 'program' });
      await sleep(1_000);
      await put(a, 'db', { data: 'agent' });
      await sleep(10_000);
      expect(await agreed('db')).to.equal('agent');
      await remove(a, 'db');
      await sleep(10_000);
      expect(await agreed('db')).to.equal('program');
    }),
  );
});
