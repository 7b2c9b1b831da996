// Nodes outside the cluster also hold replicas, and have no cluster list to correct them.

import { expect } from 'chai';
import { gSet } from '../../../arbiters/g-set.ts';
import { signed } from '../../../arbiters/signed.ts';
import { Disgover, type DisgoverOptions, idOf } from '../../../src/index.ts';
import { memory } from '../../../transports/memory/index.ts';
import {
  AS_KEEPERS,
  outcome,
  plainNode,
  put,
  remove,
  type Story,
  story,
} from '../../support/simulated-agents.ts';

async function outsider({ world, b, sleep }: Story, options: Partial<DisgoverOptions> = {}) {
  const transport = memory({ network: world.network, host: '127.1.0.99', port: 1 });
  const node = await Disgover.start({
    transport,
    runtime: world.runtime,
    seeds: [b.node.contact],
    ...options,
  });
  await sleep(2_000);
  return async (name: string) => (await node.find({ name }, { fresh: true }))?.data;
}

describe('a find at an agent, of an entity outside the cluster', () => {
  it(
    'asks the host if the copy is older than maxAge, and leaves a silent host out with alive',
    story(async ({ world, a, sleep }) => {
      const transport = memory({ network: world.network, host: '127.1.0.99', port: 1 });
      const host = await Disgover.start({ transport, runtime: world.runtime, seeds: [a.node.contact] });
      // A request of the join that got no response would put the host in doubt, however young its copy is.
      await sleep(40_000);
      await host.register({ id: idOf('db'), data: 1 });
      const statusOf = async (query: string) => (await a.ask('GET', `/v1/names/db?${query}`)).status;
      expect(await statusOf('alive=true')).to.equal(200);
      world.group.cutOff('127.1.0.99');
      await sleep(2_000);
      expect(await statusOf('alive=true')).to.equal(200);
      expect(await statusOf('alive=true&maxAge=1s')).to.equal(404);
      expect(await statusOf('maxAge=1s')).to.equal(200);
      expect(await statusOf('alive=true&maxAge=0s')).to.equal(404);
    }),
  );
});

describe('a name that a node outside the cluster has claimed', () => {
  for (const [what, body, headers, expected] of [
    ['a put with If-None-Match: *', {}, { 'if-none-match': '*' }, '412 ERR_REVISION_CONFLICT'],
    ['a standby', { standby: true }, {}, '409 ERR_HOSTED_ELSEWHERE'],
  ] as const)
    it(
      `stays with its owner after ${what}, which succeeds once the name is free`,
      story(async ({ world, a, b, sleep }) => {
        const { lost, release } = await (await plainNode(world, a)).claim({ name: 'job' });
        expect(outcome(await put(b, 'job', body, headers))).to.equal(expected);
        await sleep(20_000);
        expect(lost.aborted).to.equal(false);
        await release();
        expect(outcome(await put(b, 'job', body, headers))).to.equal(201);
      }, AS_KEEPERS),
    );
});

describe('a put of a signed name that the list lacks', () => {
  it(
    'is refused if a node outside the cluster has the name',
    story(
      async ({ world, a, b }) => {
        const transport = memory({ network: world.network, host: '127.1.0.99', port: 1 });
        const seeds = [a.node.contact];
        const owner = await Disgover.start({ transport, runtime: world.runtime, seeds, ...signed() });
        await owner.register({ name: 'db', data: 1 });
        expect(outcome(await put(b, 'db', { data: 2 }))).to.equal('409 ERR_HOSTED_ELSEWHERE');
      },
      { node: () => signed() },
    ),
  );

  it(
    'is refused if another key has just deleted the name',
    story(
      async ({ a, b, sleep }) => {
        await put(a, 'db', { data: 1 });
        await sleep(1_000);
        await remove(a, 'db');
        await sleep(1_000);
        expect(outcome(await put(b, 'db', { data: 2 }))).to.equal('409 ERR_HOSTED_ELSEWHERE');
        expect((await put(a, 'db', { data: 3 })).status).to.equal(201);
      },
      { node: () => signed() },
    ),
  );
});

describe('a program that is killed and returns at another port', () => {
  it(
    'leaves no contact that members find, even members that never knew its former address',
    story(async (told) => {
      const { world, sleep, agreed } = told;
      await outsider(told);
      const program = await world.add('program');
      await program.node.register({ id: idOf('db'), data: 1 });
      await program.stop();
      program.port++;
      await program.start();
      const late = await world.add();
      await sleep(10_000);
      expect([await agreed('db'), (await remove(late, 'db')).status]).to.deep.equal([undefined, 404]);
    }),
  );
});

describe('an agent that is killed and returns at another port', () => {
  // The arbiter may decide between equal versions by their addresses.
  for (const port of [6_000, 8_000]) {
    it(
      `withdraws from all holders the registrations that ended meanwhile or end later (port ${port})`,
      story(async (told) => {
        const { a, b, sleep, agreed } = told;
        const find = await outsider(told);
        const bodies = { deleted: {}, expired: { ttl: 5 }, overdue: { check: { ttl: 5 } }, later: {} };
        for (const [name, body] of Object.entries({ ...bodies, kept: {} }))
          await put(a, name, { ...body, data: 1 });
        await sleep(1_000);
        await a.stop();
        await remove(b, 'deleted');
        await sleep(10_000);
        a.port = port;
        await a.start();
        await sleep(5_000);
        await remove(a, 'later');
        await sleep(5_000);
        for (const name of Object.keys(bodies))
          expect([await agreed(name), await find(name)], name).to.deep.equal([undefined, undefined]);
        expect([await agreed('kept'), await find('kept')]).to.deep.equal([1, 1]);
      }),
    );
  }

  const set = () => gSet({ path: 'hosts', leases: true });

  for (const others of [undefined, ['b']])
    it(
      `ends its part of a set with a put that has no set, ${others ? 'beside another part' : 'as the only host'}`,
      story(
        async (told) => {
          const { a, b, sleep, agreed } = told;
          const find = await outsider(told, set());
          await put(a, 'pool', { data: { hosts: ['a'] } });
          if (others) await put(b, 'pool', { data: { hosts: others } });
          await sleep(1_000);
          expect((await put(a, 'pool', { data: {} })).status).to.equal(200);
          await sleep(10_000);
          expect([await agreed('pool'), await find('pool')]).to.deep.equal(
            Array(2).fill(others ? { hosts: others } : {}),
          );
          expect([a.agent.registry.size, b.agent.registry.size]).to.deep.equal([1, others ? 1 : 0]);
        },
        { node: set },
      ),
    );

  it(
    'deletes its part of a set at all holders',
    story(
      async (told) => {
        const { a, b, sleep, agreed } = told;
        const find = await outsider(told, set());
        await put(a, 'pool', { data: { hosts: ['a'] } });
        await put(b, 'pool', { data: { hosts: ['b'] } });
        await sleep(1_000);
        await a.stop();
        a.port++;
        await a.start();
        await sleep(5_000);
        await remove(a, 'pool');
        await sleep(10_000);
        expect([await agreed('pool'), await find('pool')]).to.deep.equal(Array(2).fill({ hosts: ['b'] }));
      },
      { node: set },
    ),
  );
});
