import { expect } from 'chai';
import { signed } from '../../arbiters/signed.ts';
import { type Contact, Identity } from '../../src/index.ts';
import { expectCode } from '../support/expect-code.ts';
import { amongOwners, namesOf, ownersSeenBy } from '../support/owners.ts';
import { recordWatch } from '../support/record-watch.ts';
import type { SimulatedGroup } from '../support/simulated-group.ts';
import { hostAt, ownerAt } from './with-hosts.ts';

const hostOf = (contact: Contact | undefined) => (contact?.data as { host: string } | undefined)?.host;

/** A host whose actors start at once. */
async function startHost(nodes: SimulatedGroup, host: string, listen: boolean, options = {}) {
  await nodes.start(host, [], { listen });
  const rooms = hostAt(nodes, host, [], { activate: () => host, ...options });
  await nodes.runtime.sleep(6_000);
  return rooms;
}

const inGroup = (scenario: (nodes: SimulatedGroup) => Promise<void>) => () =>
  amongOwners(scenario, { count: 4 });

for (const listen of [true, false]) {
  const kind = listen ? 'listening' : 'client-only';

  describe(`the actors of a ${kind} host`, () => {
    it(
      'are found by each node within a few round trips of a lone start',
      inGroup(async (nodes) => {
        await (await startHost(nodes, 'one', listen)).locate('a');
        await nodes.runtime.sleep(50);
        for (const node of nodes.all) expect(hostOf(await node.find({ name: 'room/a' }))).to.equal('one');
      }),
    );

    it(
      'are found by their own host as soon as a lone start has ended',
      inGroup(async (nodes) => {
        await (await startHost(nodes, 'one', listen)).locate('a');
        expect(hostOf(await nodes.get('one').find({ name: 'room/a' }))).to.equal('one');
      }),
    );

    it(
      'are all found soon after a burst of starts',
      inGroup(async (nodes) => {
        const one = await startHost(nodes, 'one', listen);
        await Promise.all(namesOf(50).map((name) => one.locate(name)));
        await nodes.runtime.sleep(300);
        for (const name of namesOf(50))
          expect(hostOf(await nodes.get('node-1').find({ name: `room/${name}` }))).to.equal('one');
      }),
    );

    it(
      'are seen by cached finds and by other hosts within a second, as they start, move and stop',
      inGroup(async (nodes) => {
        const [one, two] = [await startHost(nodes, 'one', listen), await startHost(nodes, 'two', listen)];
        const gateway = await startHost(nodes, 'gateway', listen, { maxActors: 0 });
        const readers = [nodes.get('node-1'), nodes.get('gateway')];
        const foundAfter = async (step?: Promise<unknown>) => {
          await step;
          await nodes.runtime.sleep(1_000);
          return Promise.all(readers.map(async (node) => hostOf(await node.find({ name: 'room/a' }))));
        };
        expect(await foundAfter()).to.deep.equal([undefined, undefined]);
        expect(await foundAfter(one.locate('a'))).to.deep.equal(['one', 'one']);
        expect(await ownerAt(gateway)).to.equal('one');
        expect(await foundAfter(one.drain())).to.deep.equal([undefined, undefined]);
        expect(await foundAfter(two.locate('a'))).to.deep.equal(['two', 'two']);
        expect(await ownerAt(gateway)).to.equal('two');
        if (!listen) return;
        nodes.kill('two');
        expect(await foundAfter()).to.deep.equal([undefined, undefined]);
      }),
    );

    it(
      'are seen by a watch as they start, are taken over and stop',
      inGroup(async (nodes) => {
        const [one, two] = [await startHost(nodes, 'one', listen), await startHost(nodes, 'two', listen)];
        const seen = recordWatch(nodes, nodes.get('node-1'), 'room/a');
        const settle = async (step: Promise<unknown>) => {
          await step;
          await nodes.runtime.sleep(1_000);
          return hostOf(seen.at(-1)?.contact);
        };
        expect(await settle(one.locate('a'))).to.equal('one');
        nodes.kill('one');
        expect(await settle(two.locate('a'))).to.equal('two');
        expect(await settle(two.drain())).to.equal(undefined);
      }),
    );
  });

  describe(`the actors of a ${kind} host with \`announce: false\``, () => {
    const start = (nodes: SimulatedGroup, host: string, more = {}) =>
      startHost(nodes, host, listen, { announce: false, ...more });

    it(
      'are located by hosts and gateways, but neither found nor watched',
      inGroup(async (nodes) => {
        const [one, two] = [await start(nodes, 'one'), await start(nodes, 'two')];
        const gateway = await start(nodes, 'gateway', { maxActors: 0 });
        const seen = recordWatch(nodes, nodes.get('node-1'), 'room/a');
        await one.locate('a');
        await nodes.runtime.sleep(1_000);
        for (const host of [two, gateway, two, gateway]) expect(await ownerAt(host)).to.equal('one');
        expect(await ownersSeenBy(nodes, 'node-2', ['room/a'])).to.deep.equal([undefined]);
        expect(seen.filter(({ contact }) => contact !== undefined)).to.deep.equal([]);
      }),
    );

    it(
      'are confirmed by a single PING once they have been located',
      inGroup(async (nodes) => {
        const [one, two] = [await start(nodes, 'one'), await start(nodes, 'two')];
        await one.locate('a');
        await two.locate('a');
        const sent = () => nodes.network.trafficOf('two').frames;
        const before = sent();
        expect(await ownerAt(two)).to.equal('one');
        expect(sent() - before).to.equal(1);
      }),
    );

    it(
      'do not each wait for a PING of their vanished host',
      inGroup(async (nodes) => {
        const [one, two] = [await start(nodes, 'one'), await start(nodes, 'two')];
        for (const host of [one, two]) await Promise.all(namesOf(10).map((name) => host.locate(name)));
        nodes.kill('one', { silent: true });
        await two.locate('cart-0');
        await nodes.runtime.sleep(5_000);
        for (const name of namesOf(10)) expect(await nodes.msOf(two.locate(name))).to.be.below(20);
      }),
    );

    for (const fault of ['drain', 'crash', 'silent crash'] as const)
      it(
        `move after a ${fault}, and other hosts follow`,
        inGroup(async (nodes) => {
          const [one, two] = [await start(nodes, 'one'), await start(nodes, 'two')];
          const others = [await start(nodes, 'three'), await start(nodes, 'gateway', { maxActors: 0 })];
          for (const host of [one, two, ...others]) expect(await ownerAt(host)).to.equal('one');
          if (fault === 'drain') await one.drain();
          else nodes.kill('one', { silent: fault === 'silent crash' });
          expect(await nodes.msOf(two.locate('a'))).to.be.below(fault === 'drain' ? 200 : 6_500);
          for (const host of [two, ...others]) expect(await ownerAt(host)).to.equal('two');
        }),
      );
  });
}

describe('an actor with a signed name', () => {
  const signedBy = (key: number) => signed({ identity: new Identity(new Uint8Array(32).fill(key)) });

  for (const announce of [true, false])
    it(`is taken over only by a host with the same key, with announce: ${announce}`, () =>
      amongOwners(
        async (nodes) => {
          await nodes.start('stranger', [], signedBy(2));
          const log: string[] = [];
          const at = (host: string) => hostAt(nodes, host, log, { announce });
          const stranger = at('stranger');
          await at('node-0').locate('a');
          expect(await ownerAt(stranger)).to.equal('node-0');
          nodes.kill('node-0');
          await expectCode(stranger.locate('a'), 'ERR_ID_KEY_MISMATCH');
          await at('node-1').locate('a');
          expect(log).to.deep.equal(['node-0 starts a', 'node-1 starts a']);
        },
        { count: 3, ...signedBy(1) },
      ));
});
