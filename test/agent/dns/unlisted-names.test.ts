import { expect } from 'chai';
import { idOf } from '../../../src/index.ts';
import { AgentMachines } from '../../support/agent-machines.ts';
import { followOutsideChanges } from '../../support/outside-changes.ts';
import { responderOf } from '../../support/responders.ts';
import { ID_OF_KEY } from '../../support/simulated-group.ts';
import { served, web } from './served.ts';

describe('DNS: a name that the cluster does not list', () => {
  it(
    'is looked up in the network, once for many queries',
    served(async ({ world, ask, dig, startPlain }) => {
      const plain = await startPlain();
      await plain.register({ id: idOf('actor.7'), data: { port: 81 } });
      const answers = await Promise.all(Array.from({ length: 100 }, () => dig('Actor.7.disgover')));
      expect([...new Set(answers), ask.responder.lookups.count]).to.deep.equal(['A 127.1.9.9', 1]);
      await plain.close();
      await world.runtime.sleep(2_000);
      expect(await dig('actor.7.disgover')).to.equal('NXDOMAIN');
    }),
  );

  it(
    'shows a new name, an update, an unregister and a kill within 200 ms',
    served(({ world, host, dig }) =>
      followOutsideChanges(world.group, host.node, async () => {
        const answer = await dig('db.disgover');
        return answer === 'NXDOMAIN' ? undefined : answer.replace('A ', '');
      }),
    ),
  );

  it(
    'uses up no lookup while the node has its result, so clients may keep asking for 25 unknown names',
    served(async ({ world, ask, dig, startPlain }) => {
      await startPlain();
      await world.runtime.sleep(40_000);
      for (let round = 0; round < 40; round++) {
        const codes = await Promise.all(Array.from({ length: 25 }, (_, i) => dig(`junk-${i}.disgover`)));
        expect([...new Set(codes)]).to.deep.equal(['NXDOMAIN']);
        await world.runtime.sleep(500);
      }
      expect(ask.responder.lookups.count).to.equal(25);
    }),
  );

  it(
    'still shows each change during a flood of random names, once it has been found',
    served(async ({ world, dig, startPlain }) => {
      const plain = await startPlain();
      await plain.register({ name: 'db', data: { host: '10.0.0.0' } });
      await dig('db.disgover');
      for (let i = 1; i <= 10; i++) {
        await plain.register({ name: 'db', data: { host: `10.0.0.${i}` } });
        await world.runtime.sleep(200);
        const flood = Array.from({ length: 50 }, (_, j) => dig(`${i}-${j}.disgover`));
        expect(await dig('db.disgover')).to.equal(`A 10.0.0.${i}`);
        expect(await Promise.all(flood)).to.include('SERVFAIL');
      }
    }),
  );

  it(
    'is looked up at most once a second while that fails',
    served(async ({ world, host, ask, dig, startPlain }) => {
      const plain = await startPlain();
      await plain.register({ name: 'db' });
      await dig('db.disgover');
      await plain.close();
      await host.stop();
      const { count } = ask.responder.lookups;
      const answers: Promise<string>[] = [];
      for (let i = 0; i < 500; i++) {
        answers.push(dig('db.disgover'), dig('unknown.disgover'));
        await world.runtime.sleep(10);
      }
      expect(await Promise.all(answers)).to.include('SERVFAIL');
      expect(ask.responder.lookups.count - count).to.be.at.most(2 * 6);
    }),
  );

  it(
    'causes at most about one lookup a second while its host is silent @slow',
    served(async ({ world, host, ask, dig }) => {
      const plain = await world.group.start('127.1.9.9', [], { seeds: [host.node.contact], ...ID_OF_KEY });
      await plain.register({ name: 'db' });
      await world.runtime.sleep(40_000);
      await dig('db.disgover');
      world.group.kill(plain, { silent: true });
      const answers: Promise<string>[] = [];
      for (let i = 0; i < 2_000; i++) {
        answers.push(dig('db.disgover'));
        await world.runtime.sleep(50);
      }
      expect([...new Set(await Promise.all(answers))]).to.deep.equal(['A 127.1.9.9', 'NXDOMAIN']);
      expect(ask.responder.lookups.count).to.be.at.most(100);
    }),
  );

  it('gets NXDOMAIN for any number of queries at an agent without other nodes', () => {
    const world = new AgentMachines();
    return world.runtime.run(async () => {
      const ask = responderOf((await world.add()).agent);
      for (let i = 0; i < 100; i++) expect((await ask('db.disgover', 'A')).rcode).to.equal('NXDOMAIN');
    });
  });

  it(
    'gets SERVFAIL beyond 10 lookups a second, while known names are answered',
    served(async ({ world, ask, put, dig, startPlain }) => {
      await put('a', web('10.0.0.1'));
      for (const second of '01234') await put(`b.inner-${second}`, {});
      await (await startPlain()).register({ id: idOf('actor') });
      await dig('actor.disgover');
      const codes: Promise<string>[] = [];
      for (let second = 0; second < 5; second++) {
        await world.runtime.sleep(1_000);
        for (let i = 0; i < 200; i++) codes.push(dig(`${second}-${i}.disgover`));
        expect(await dig(`inner-${second}.disgover`)).to.equal('NODATA');
        const known = ['a', 'web.service', 'shop.service', 'actor'].map((name) => dig(`${name}.disgover`));
        expect(await Promise.all(known)).to.deep.equal([
          'A 10.0.0.1',
          'A 10.0.0.1',
          'NXDOMAIN',
          'A 127.1.9.9',
        ]);
      }
      const missing = (await Promise.all(codes)).filter((code) => code !== 'SERVFAIL');
      expect(missing).to.deep.equal(Array(70).fill('NXDOMAIN'));
      expect(ask.responder.lookups.count).to.be.at.most(76);
    }),
  );

  it(
    'gets SERVFAIL if no node answers the lookup',
    served(async ({ world, host, server, dig }) => {
      world.partition([host], [server]);
      expect(await dig('db.disgover')).to.equal('SERVFAIL');
    }),
  );
});

describe('DNS: an agent that does not know its cluster yet', () => {
  it(
    'answers SERVFAIL',
    served(async ({ host, server }) => {
      for (const machine of [host, server]) await machine.stop();
      await server.start();
      expect((await responderOf(server.agent)('web.service.disgover', 'A')).rcode).to.equal('SERVFAIL');
    }),
  );
});
