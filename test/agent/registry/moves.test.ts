// @slow

import { expect } from 'chai';
import { signed } from '../../../arbiters/signed.js';
import { type Contact, Disgover, idOf } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import { identityOf } from '../../support/agent-machines.js';
import { handleOf, outcome, put, remove, restart, story } from '../../support/simulated-agents.js';
import { sized } from '../../support/size.js';

const byPriority = () => ({
  arbiter: (a: Contact | undefined, b: Contact) => (a && Number(a.data) >= Number(b.data) ? a : b),
  arbiterDefaults: (contact: Contact) => contact,
});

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

describe('a deleted name', () => {
  it(
    'stays deleted when its agent was cut off',
    story(async ({ world, a, b, c, sleep, agreed }) => {
      await put(a, 'db', { data: 1 });
      await sleep(1_000);
      const heal = world.partition([a], [b, c]);
      expect(outcome(await remove(b, 'db'))).to.equal(204);
      await sleep(30_000);
      heal();
      await sleep(30_000);
      expect([await agreed('db'), a.agent.registry.size]).to.deep.equal([undefined, 0]);
    }),
  );

  it(
    'stays deleted when its agent returns with a new key, and the deleting agent is gone',
    story(async ({ a, b, c, sleep, agreed }) => {
      await put(a, 'db', { data: 1 });
      await sleep(1_000);
      await a.stop('close');
      expect(outcome(await remove(b, 'db'))).to.equal(204);
      await sleep(1_000);
      await b.stop();
      await restart(c, 'power cut');
      a.key++;
      await a.start();
      await sleep(5_000);
      expect(await agreed('db')).to.equal(undefined);
    }),
  );

  it(
    'stays deleted when its agent was away for so long that it is no longer a member',
    story(
      async ({ world, a, b, sleep, agreed }) => {
        await put(a, 'db', { data: 1 });
        await sleep(1_000);
        await a.stop('close');
        // 25 hours pass. The quick size steps the wall clock over most of them.
        const hours = sized(1, 25);
        world.runtime.shiftClock((25 - hours) * 3_600_000);
        await sleep(hours * 3_600_000);
        expect(b.cluster.members()).to.have.length(2);
        expect(outcome(await remove(b, 'db'))).to.equal(204);
        await a.start();
        await sleep(5_000);
        expect([await agreed('db'), a.agent.registry.size]).to.deep.equal([undefined, 0]);
      },
      { agent: { probeMs: 60_000, compareMs: 600_000 } },
    ),
  );

  it(
    'stays deleted among hundreds of deletes that its agent receives only at its start',
    story(async ({ a, b, c, sleep }) => {
      const names = Array.from({ length: 300 }, (_, i) => `job-${i}`);
      await Promise.all([...names, 'kept'].map((name) => put(a, name, {})));
      await sleep(1_000);
      await a.stop('close');
      await Promise.all(names.map((name) => remove(b, name)));
      await a.start();
      expect(a.agent.registry.size).to.equal(1);
      await sleep(1_000);
      expect(c.cluster.size).to.equal(1);
    }),
  );

  it(
    'returns after a later put of the same contact, which reaches its agent before the delete',
    story(async ({ world, a, b, c, sleep, agreed }) => {
      await put(a, 'db', { data: 1 });
      await sleep(1_000);
      const heal = world.partition([a], [b, c]);
      await remove(b, 'db');
      await put(a, 'db', { data: 1 });
      heal();
      await sleep(60_000);
      expect(await agreed('db')).to.equal(1);
    }),
  );

  it(
    'returns after a put that was waiting for its first check during the delete',
    story(async ({ world, a, b, sleep, agreed }) => {
      await put(a, 'db', { data: 1 });
      await sleep(1_000);
      world.probeMs = 1_200;
      const slow = put(a, 'db', { data: 2, check: { tcp: '127.0.0.1:1' } });
      expect([outcome(await remove(b, 'db')), outcome(await slow)]).to.deep.equal([204, 201]);
      await sleep(5_000);
      expect(await agreed('db')).to.equal(2);
    }),
  );

  it(
    'is absent at the last agent that runs',
    story(async ({ a, b, c, sleep }) => {
      await put(a, 'db', {});
      await sleep(1_000);
      for (const other of [a, c]) await other.stop('close');
      await sleep(10_000);
      const answers = [await remove(b, 'db'), await b.ask('GET', '/v1/names/db'), await remove(b, 'db')];
      expect(answers.map(({ status }) => status)).to.deep.equal([204, 404, 404]);
    }),
  );

  it(
    'can be registered again at its agent, also after the clock was set back',
    story(async ({ a, b, sleep, agreed }) => {
      await put(a, 'db', { data: 1 });
      await sleep(1_000);
      await remove(b, 'db');
      expect(a.agent.registry.size).to.equal(0);
      a.clockMs = -3_600_000;
      await restart(a);
      expect(outcome(await put(a, 'db', { data: 1 }))).to.equal(201);
      await sleep(5_000);
      expect(await agreed('db')).to.equal(1);
    }),
  );
});

describe('a name that is signed with the key of its agent', () => {
  for (const graceMs of [0, 30_000])
    it(
      `can be changed and deleted at that agent after it got a new key, with a grace period of ${graceMs} ms`,
      story(
        async ({ a, b, sleep, agreed }) => {
          for (const name of ['db', 'api']) await put(a, name, { data: 1 });
          await sleep(1_000);
          await a.stop('close');
          a.key++;
          await a.start();
          await sleep(1_000);
          const answers = [await put(a, 'db', { data: 2 }), await remove(a, 'api')];
          expect(answers.map(outcome)).to.eql([200, 204]);
          await sleep(15_000);
          expect([await agreed('db'), await agreed('api')]).to.eql([2, undefined]);
          for (const name of ['db', 'api'])
            expect(outcome(await put(b, name, { data: 3 }))).to.equal('409 ERR_HOSTED_ELSEWHERE');
        },
        { node: () => signed(), agent: { graceMs } },
      ),
    );
});

describe('a handle', () => {
  for (const place of ['a', 'b'] as const) {
    it(
      `gives no power over a successor at ${place === 'a' ? 'the same' : 'another'} agent`,
      story(async ({ a, sleep, agreed, ...agents }) => {
        const old = handleOf(await put(a, 'api', { data: 'old', ttl: 30 }));
        await sleep(1_000);
        await put({ a, ...agents }[place], 'api', { data: 'new' });
        const answers = [
          await a.ask('POST', '/v1/names/api/renew', undefined, old),
          await put(a, 'api', { data: 'old', ttl: 30 }, old),
          await remove(a, 'api', old),
        ];
        expect(answers.map(outcome)).to.deep.equal(Array(3).fill('409 ERR_SUPERSEDED'));
        await sleep(1_000);
        expect(await agreed('api')).to.equal('new');
      }),
    );
  }

  for (const data of ['old', 'new'])
    it(
      `registers again in place of a predecessor from a backup, which has ${data === 'old' ? 'the same' : 'other'} data`,
      story(async ({ a, sleep, agreed }) => {
        const old = handleOf(await put(a, 'api', { data: 'old', ttl: 300 }));
        await a.stop('close');
        const backup = a.disk.flushed;
        await a.start();
        const handle = handleOf(await put(a, 'api', { data, ttl: 300 }));
        await a.stop('close');
        a.disk.flushed = backup;
        await a.start();
        await sleep(1_000);
        const renew = (headers: typeof old) => a.ask('POST', '/v1/names/api/renew', undefined, headers);
        expect([(await renew(handle)).status, (await remove(a, 'api', handle)).status]).to.eql([404, 404]);
        expect(await agreed('api')).to.equal('old');
        const again = handleOf(await put(a, 'api', { data, ttl: 300 }, handle));
        await sleep(1_000);
        expect(await agreed('api')).to.equal(data);
        expect([await renew(again), await renew(old)].map(outcome)).to.eql([200, '409 ERR_SUPERSEDED']);
      }),
    );

  it(
    'stays valid when another agent restores a predecessor from a backup',
    story(async ({ a, b, sleep, agreed }) => {
      for (const data of [1, 2, 'old']) await put(a, 'api', { data });
      await a.stop('close');
      const backup = a.disk.flushed;
      await a.start();
      await remove(a, 'api');
      await sleep(1_000);
      const handle = handleOf(await put(b, 'api', { data: 'new', ttl: 300 }));
      await a.stop('close');
      a.disk.flushed = backup;
      await a.start();
      await sleep(5_000);
      expect(await agreed('api')).to.equal('new');
      expect(outcome(await b.ask('POST', '/v1/names/api/renew', undefined, handle))).to.equal(200);
    }),
  );

  it(
    'waits at an agent that has lost its data and cannot know of a successor yet',
    story(async ({ world, a, b, c, sleep }) => {
      const old = handleOf(await put(a, 'api', { data: 'old', ttl: 30 }));
      await a.stop();
      await put(b, 'api', { data: 'new' });
      a.disk.flushed = [];
      const heal = world.partition([a], [b, c]);
      await a.start();
      expect(outcome(await put(a, 'api', { data: 'old' }, old))).to.equal('503 ERR_NOT_READY');
      heal();
      await sleep(15_000);
      expect(outcome(await put(a, 'api', { data: 'old' }, old))).to.equal('409 ERR_SUPERSEDED');
    }),
  );

  it(
    'lasts through a restart, and registers again after its lease has ended',
    story(async ({ a, sleep, agreed }) => {
      const handle = handleOf(await put(a, 'api', { data: 1, ttl: 10 }));
      const renew = async () => outcome(await a.ask('POST', '/v1/names/api/renew', undefined, handle));
      await restart(a);
      expect(await renew()).to.equal(200);
      await sleep(11_000);
      expect(await renew()).to.equal('404 ERR_CONTACT_NOT_FOUND');
      expect(outcome(await put(a, 'api', { data: 1, ttl: 10 }, handle))).to.equal(201);
      expect(await renew()).to.equal(200);
      await sleep(1_000);
      expect(await agreed('api')).to.equal(1);
      expect(outcome(await remove(a, 'api', { 'x-disgover-handle': '?' }))).to.equal('400 ERR_BAD_REQUEST');
    }),
  );
});

describe('a put that the arbiter refuses', () => {
  it(
    'changes nothing, but as a standby is listed while the better contact fails or is gone',
    story(
      async ({ world, a, b, sleep, agreed }) => {
        await put(a, 'db', { data: 2, check: { tcp: '127.0.0.1:1', interval: 1 } });
        await sleep(1_000);
        expect(outcome(await put(b, 'db', { data: 1 }))).to.equal('412 ERR_REVISION_CONFLICT');
        expect(outcome(await put(b, 'db', { data: 1, standby: true }))).to.equal(200);
        const steps = [
          () => {},
          () => world.failing.add('127.0.0.1:1'),
          () => world.failing.clear(),
          () => a.stop(),
          () => a.start(),
        ];
        const seen: unknown[] = [];
        for (const step of steps) {
          await step();
          await sleep(10_000);
          seen.push(await agreed('db'));
        }
        expect(seen).to.deep.equal([2, 1, 2, 1, 2]);
      },
      { node: byPriority },
    ),
  );
});

describe('a delete of a name with two standbys', () => {
  it(
    'ends one registration each time',
    story(async ({ a, b, c, sleep, agreed }) => {
      await put(a, 'db', { data: 'a' });
      await put(b, 'db', { data: 'b', standby: true });
      await sleep(1_000);
      await put(c, 'db', { data: 'c', standby: true });
      const seen: unknown[] = [];
      for (let i = 0; i < 3; i++) {
        await sleep(3_000);
        await remove(a, 'db');
        await sleep(3_000);
        seen.push(await agreed('db'));
      }
      expect(seen).to.deep.equal(['c', 'b', undefined]);
    }),
  );
});

describe('a delete at a third agent, after a standby has taken over', () => {
  for (const cause of ['is in maintenance', 'has stopped'] as const)
    it(
      `removes the primary that ${cause}, and only a second delete removes the standby`,
      story(async ({ a, b, c, sleep, agreed }) => {
        await put(a, 'db', { data: 'primary' });
        await put(b, 'db', { data: 'standby', standby: true });
        await sleep(1_000);
        await (cause === 'has stopped' ? a.stop() : a.ask('PUT', '/v1/names/db/maintenance'));
        await sleep(5_000);
        expect(outcome(await remove(c, 'db'))).to.equal(204);
        await (cause === 'has stopped' ? a.start() : a.ask('DELETE', '/v1/names/db/maintenance'));
        await sleep(5_000);
        expect(await agreed('db')).to.equal('standby');
        expect(outcome(await remove(c, 'db'))).to.equal(204);
        await sleep(5_000);
        expect(await agreed('db')).to.equal(undefined);
      }),
    );

  it(
    'removes only the standby if its condition names the standby',
    story(async ({ a, b, c, sleep, agreed }) => {
      await put(a, 'db', { data: 'primary' });
      const { headers } = await put(b, 'db', { data: 'standby', standby: true });
      await a.ask('PUT', '/v1/names/db/maintenance');
      await sleep(5_000);
      const condition = { 'if-match': headers.get('etag') ?? '' };
      expect(outcome(await remove(c, 'db', condition))).to.equal(204);
      await sleep(5_000);
      expect(await agreed('db')).to.equal(undefined);
      expect(outcome(await remove(c, 'db', condition))).to.equal('412 ERR_REVISION_CONFLICT');
      await a.ask('DELETE', '/v1/names/db/maintenance');
      await sleep(5_000);
      expect(await agreed('db')).to.equal('primary');
    }),
  );
});

describe('a conditional delete while the standby is in maintenance', () => {
  for (const [cause, ended, left] of [
    ['has stopped', 'standby', 'primary'],
    ['is in maintenance', 'primary', 'standby'],
  ] as const)
    it(
      `removes the ${ended}, which a read shows if the primary ${cause}`,
      story(async ({ a, b, c, sleep, agreed }) => {
        await put(a, 'db', { data: 'primary' });
        await put(b, 'db', { data: 'standby', standby: true });
        await b.ask('PUT', '/v1/names/db/maintenance');
        await sleep(1_000);
        await (cause === 'has stopped' ? a.stop() : a.ask('PUT', '/v1/names/db/maintenance'));
        await sleep(5_000);
        const { json, headers } = await c.ask('GET', '/v1/names/db?health=any');
        expect(json.data).to.equal(ended);
        expect(outcome(await remove(c, 'db', { 'if-match': headers.get('etag') ?? '' }))).to.equal(204);
        await (cause === 'has stopped' ? a.start() : b.ask('DELETE', '/v1/names/db/maintenance'));
        await sleep(5_000);
        expect(await agreed('db')).to.equal(left);
      }),
    );
});

describe('a contact that is read, changed and sent back, while a standby waits', () => {
  for (const at of ['a', 'b', 'c'] as const)
    it(
      `gets a new version at ${at}, so that a second writer with the same read is refused`,
      story(async (agents) => {
        const { a, b, sleep, agreed } = agents;
        await put(a, 'db', { data: 5 });
        await sleep(1_000);
        await put(b, 'db', { data: 'standby', standby: true });
        await sleep(3_000);
        const { json: read } = await a.ask('GET', '/v1/names/db');
        expect(outcome(await put(agents[at], 'db', { ...read, data: 4 }))).to.equal(200);
        await sleep(3_000);
        expect(outcome(await put(agents[at], 'db', { ...read, data: 7 }))).to.equal(
          '412 ERR_REVISION_CONFLICT',
        );
        expect(await agreed('db')).to.equal(4);
      }),
    );
});

describe('a put at the agent of a standby, while the primary is in maintenance', () => {
  for (const [fact, standbyData, expected] of [
    ['keeps the maintenance if it moves the primary', 'standby', undefined],
    ['ends the maintenance if it promotes the standby', 'primary', 'primary'],
  ] as const)
    it(
      fact,
      story(async ({ a, b, sleep, agreed }) => {
        await put(a, 'db', { data: 'primary' });
        await put(b, 'db', { data: standbyData, standby: true });
        await a.ask('PUT', '/v1/names/db/maintenance');
        await sleep(5_000);
        await put(b, 'db', { data: 'primary' });
        await sleep(5_000);
        expect(await agreed('db')).to.equal(expected);
      }),
    );
});

describe('a primary that is drained and then deleted at its host', () => {
  it(
    'leaves its standby listed',
    story(async ({ a, b, sleep, agreed }) => {
      const { headers } = await put(a, 'db', { data: 'a' });
      await put(b, 'db', { data: 'b', standby: true });
      await a.ask('PUT', '/v1/names/db/maintenance');
      await sleep(3_000);
      expect(outcome(await remove(a, 'db', { 'if-match': headers.get('etag') ?? '' }))).to.equal(204);
      await sleep(3_000);
      expect(await agreed('db')).to.equal('b');
    }),
  );
});

describe('a condition at the host of a standby', () => {
  it(
    'refers to the standby, unless the put takes over from the primary',
    story(async ({ a, b, sleep }) => {
      const versionOf = ({ headers }: { headers: Headers }) => ({ 'if-match': headers.get('etag') ?? '' });
      const primary = versionOf(await put(a, 'db', { data: 'a' }));
      await sleep(1_000);
      const standby = versionOf(await put(b, 'db', { data: 'b', standby: true }));
      expect(outcome(await remove(b, 'db', primary))).to.equal('412 ERR_REVISION_CONFLICT');
      expect(outcome(await put(b, 'db', { data: 'c', standby: true }, standby))).to.equal(200);
      expect(outcome(await put(b, 'db', { data: 'c' }, primary))).to.equal(200);
    }),
  );
});

describe('a standby at the agent of its primary', () => {
  it(
    'is refused, unless it is the primary that steps back',
    story(async ({ a, b, sleep, agreed }) => {
      await put(a, 'db', { data: 'a' });
      expect(outcome(await put(a, 'db', { data: 'other', standby: true }))).to.equal(
        '412 ERR_REVISION_CONFLICT',
      );
      expect(outcome(await put(a, 'db', { data: 'a', standby: true }))).to.equal(200);
      await put(b, 'db', { data: 'b' });
      await remove(b, 'db');
      await sleep(5_000);
      expect(await agreed('db')).to.equal('a');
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

describe('a signed name', () => {
  it(
    'stays with the later put, although an agent that could not store its loss restarts first',
    story(
      async ({ world, a, b, c, sleep, agreed }) => {
        await put(a, 'db', { data: 'old' });
        a.disk.fault = 'full';
        const program = await world.add('program');
        await program.node.register({ id: idOf('db'), data: 'program' });
        await sleep(3_000);
        await put(b, 'db', { data: 'new' });
        await sleep(1_000);
        for (const machine of [a, b, c, program]) await machine.stop();
        a.disk.fault = undefined;
        for (const machine of [a, c, b]) await machine.start();
        await sleep(30_000);
        expect(await agreed('db')).to.equal('new');
      },
      { node: () => signed({ identity: identityOf('owner') }) },
    ),
  );

  it(
    'returns to the agent that has outranked a program, after its maintenance and its restart',
    story(
      async ({ world, a, sleep, agreed }) => {
        await (await world.add('program')).node.register({ id: idOf('db'), data: 'program' });
        await sleep(1_000);
        await put(a, 'db', { data: 'agent' });
        const seen: unknown[] = [];
        for (const step of [
          () => a.ask('PUT', '/v1/names/db/maintenance'),
          () => a.ask('DELETE', '/v1/names/db/maintenance'),
          () => a.stop(),
          () => a.start(),
          () => remove(a, 'db'),
        ]) {
          await step();
          await sleep(15_000);
          seen.push(await agreed('db'));
        }
        expect(seen).to.deep.equal(['program', 'agent', 'program', 'agent', 'program']);
      },
      { node: () => signed({ identity: identityOf('owner') }) },
    ),
  );

  it(
    'is neither listed for another key nor deleted by it',
    story(
      async ({ world, a, b, c, sleep, agreed }) => {
        await put(a, 'db', { data: 'owner' });
        await sleep(1_000);
        expect(outcome(await put(b, 'db', { data: 'other' }))).to.match(/^4/);
        expect(outcome(await remove(b, 'db'))).to.equal('409 ERR_HOSTED_ELSEWHERE');
        const { node } = await world.add('program');
        await node.register({ id: idOf('db'), data: 'other' }).catch(() => {});
        await sleep(10_000);
        expect(await agreed('db')).to.equal('owner');
        for (const machine of world.machines) await machine.stop();
        for (const machine of [b, c]) await machine.start();
        await sleep(10_000);
        const answers = [
          await put(b, 'db', {}),
          await put(b, 'db', { standby: true }),
          await remove(b, 'db'),
        ];
        expect(answers.map(outcome)).to.deep.equal(Array(3).fill('409 ERR_HOSTED_ELSEWHERE'));
        expect(outcome(await remove(c, 'db'))).to.equal(204);
        await sleep(1_000);
        await a.start();
        await sleep(10_000);
        expect(a.agent.registry.size).to.equal(0);
      },
      { node: (slot) => signed({ identity: identityOf(slot % 2 === 0 ? 'owner' : 'other') }) },
    ),
  );
});
