import { expect } from 'chai';
import { type Contact, type FindOptions, idOf } from '../../src/index.js';
import { amongOwners, type OwnerNodes } from '../support/owner-nodes.js';

const name = 'cart-0';
const priorityOf = (contact?: Contact) => Number(contact?.data ?? 0);
const arbiter = (a: Contact | undefined, b: Contact) => (a && priorityOf(a) > priorityOf(b) ? a : b);

interface Scene {
  readonly nodes: OwnerNodes;
  readonly primary: string;
  readonly standby: string;
  read(options?: FindOptions): Promise<unknown>;
}

/** The primary has priority 9, and a reader has cached it. Then only that reader still reaches the primary. */
const withPrimaryCutOff = (
  scenario: (scene: Scene) => Promise<void>,
  call: 'register' | 'claim' = 'register',
) =>
  amongOwners(
    async (nodes) => {
      const [primary, reader, standby, ...others] = nodes.byDistance().reverse() as [string, string, string];
      if (call === 'register') await nodes.get(standby).register({ name, data: 1 });
      const [host, contact] = [nodes.get(primary), { name, data: 9 }];
      await (call === 'claim' ? host.claim(contact) : host.register(contact));
      const read = async (options?: FindOptions) => (await nodes.get(reader).find({ name }, options))?.data;
      expect(await read()).to.equal(9);
      nodes.network.partition([primary], [standby, ...others]);
      await scenario({ nodes, primary, standby, read });
    },
    { count: 12, arbiter },
  );

describe('a cached contact that the arbiter prefers to the result of the holders', () => {
  it('is found for as long as its host confirms it', () =>
    withPrimaryCutOff(async ({ nodes, read }) => {
      for (const pauseMs of [1_000, 31_000, 6_000, 300_000]) {
        await nodes.runtime.sleep(pauseMs);
        expect([await read(), await read({ fresh: true, alive: true })]).to.deep.equal([9, 9]);
      }
    }));

  it('loses once it is unregistered', () =>
    withPrimaryCutOff(async ({ nodes, primary, read }) => {
      await nodes.get(primary).unregister(idOf(name));
      expect(await read({ fresh: true })).to.equal(1);
    }));

  it('loses once its host has a worse contact', () =>
    withPrimaryCutOff(async ({ nodes, primary, read }) => {
      await nodes.get(primary).unregister(idOf(name));
      await nodes.get(primary).register({ name, data: 0 });
      expect(await read({ fresh: true })).to.equal(1);
    }));

  it('delays the failover from an unresponsive host by only a few round trips', () =>
    withPrimaryCutOff(async ({ nodes, primary, read }) => {
      nodes.cutOff(primary);
      await nodes.runtime.sleep(1_000);
      const reading = read({ fresh: true });
      expect(await nodes.msOf(reading)).to.be.below(1_300);
      expect(await reading).to.equal(1);
    }));

  it('returns to the cache if its host confirms it late', () =>
    withPrimaryCutOff(async ({ nodes, primary, read }) => {
      await nodes.runtime.sleep(1_000);
      const resume = nodes.network.startProcess(primary).pause();
      expect(await read({ fresh: true })).to.equal(1);
      resume();
      await nodes.runtime.sleep(100);
      expect(await read()).to.equal(9);
    }));

  it('loses if it is a claim that has been taken over, although its owner does not know that yet', () =>
    withPrimaryCutOff(async ({ nodes, primary, standby, read }) => {
      const heal = nodes.cutOff(primary);
      expect((await nodes.get(standby).claim({ name, data: 1 })).isMine).to.equal(true);
      heal();
      expect(await read({ fresh: true })).to.equal(1);
    }, 'claim'));
});
