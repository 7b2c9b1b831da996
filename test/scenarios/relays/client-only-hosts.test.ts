// @slow

import { expect } from 'chai';
import { advance } from '../../../arbiters/vector-clock.js';
import { limits } from '../../../src/base/limits.js';
import type { Contact, Disgover, DisgoverOptions, TransportInfo } from '../../../src/index.js';
import { expectCode } from '../../support/expect-code.js';
import { idOf } from '../../support/ids.js';
import { SimulatedGroup } from '../../support/simulated-group.js';

const id = idOf('entity');

/** `count` nodes that listen, and `browser`, which nobody can dial. */
async function withBrowser(
  count: number,
  scenario: (nodes: SimulatedGroup, browser: Disgover) => Promise<void>,
  options: Partial<Omit<DisgoverOptions, 'transport' | 'runtime'>> = {},
): Promise<void> {
  const nodes = new SimulatedGroup(1, options);
  await nodes.run(async () => {
    await nodes.startMany(count);
    await scenario(nodes, await nodes.start('browser', [`node-${count - 1}`], { listen: false }));
  });
}

const relaysIn = (contact: Contact | undefined): readonly TransportInfo[] =>
  (contact?.transport ?? []) as readonly TransportInfo[];
const hostsIn = (contact: Contact | undefined): string[] => relaysIn(contact).map(({ host }) => String(host));

/** What each of the others finds and pings, by its host. */
async function pingedFromAll(nodes: SimulatedGroup, entity = id): Promise<Record<string, unknown>> {
  const outcomes: Record<string, unknown> = {};
  for (const [name, node] of nodes.byName) {
    const found = await node.find(entity, { fresh: node.routing.size > 0 });
    outcomes[name] = found && (await node.ping(found).catch((fault) => fault))?.data;
  }
  return outcomes;
}

/** The same outcome for each of them. */
const forAll = (nodes: SimulatedGroup, outcome: unknown) =>
  Object.fromEntries([...nodes.byName.keys()].map((name) => [name, outcome]));

describe('an entity at a dial-only node', () => {
  for (const count of [1, 4, 39]) {
    it(`is found and pinged from each of ${count + 1} nodes`, () =>
      withBrowser(count, async (nodes, browser) => {
        const registered = await browser.register({ id, data: 'here' });
        expect(relaysIn(registered)).to.have.length(Math.min(count, limits.relays));
        for (const { via, host, type } of relaysIn(registered))
          expect([via, type]).to.deep.equal([idOf(String(host)), 'memory']);
        expect(await pingedFromAll(nodes)).to.deep.equal(forAll(nodes, 'here'));
      }));
  }

  it('is in no routing table, nor is its host', () =>
    withBrowser(4, async (nodes, browser) => {
      await browser.register({ id });
      await nodes.runtime.sleep(120_000);
      for (const node of nodes.all) {
        const ids = node.snapshot().nodes.map((contact) => contact.id);
        expect(ids).not.to.include.oneOf([id, browser.id]);
      }
    }));

  it('is pinged although it was registered before any other node had started', async () => {
    const nodes = new SimulatedGroup(1);
    await nodes.run(async () => {
      const browser = await nodes.start('browser', ['late'], { listen: false });
      expect(await browser.register({ id, data: 'early' })).not.to.have.property('transport');
      await nodes.start('late');
      await nodes.runtime.sleep(30_000);
      expect(await pingedFromAll(nodes)).to.deep.equal(forAll(nodes, 'early'));
    });
  });

  it('answers a ping of its old contact with the current one', () =>
    withBrowser(4, async (nodes, browser) => {
      const old = await browser.register({ id, data: 'old' });
      await browser.register({ id, data: 'new' });
      expect((await nodes.get('node-0').ping(old))?.data).to.equal('new');
    }));

  it('is pinged after half an hour over otherwise idle sessions', () =>
    withBrowser(4, async (nodes, browser) => {
      await browser.register({ id, data: 'here' });
      await nodes.runtime.sleep(1_900_000);
      expect(await pingedFromAll(nodes)).to.deep.equal(forAll(nodes, 'here'));
    }));

  it('is pinged by another dial-only node', () =>
    withBrowser(5, async (nodes, browser) => {
      const other = await nodes.start('other', ['node-0'], { listen: false });
      const mine = await browser.register({ id, data: 'mine' });
      const yours = await other.register({ id: idOf('yours'), data: 'yours' });
      expect((await other.ping(mine))?.data).to.equal('mine');
      expect((await browser.ping(yours))?.data).to.equal('yours');
    }));

  it('leaves no state if it is too large, and does not replace the registered contact', () =>
    withBrowser(3, async (nodes, browser) => {
      const kept = () => browser.snapshot().collections.find(({ name }) => name === 'relayedEntities')?.size;
      // Too large once the relays are in it.
      const data = 'x'.repeat(limits.contactBytes - 60);
      for (let i = 0; i < 5; i++)
        await expectCode(browser.register({ id: idOf(`large-${i}`), data }), 'ERR_CONTACT_TOO_LARGE');
      expect(kept()).to.equal(0);
      const before = await browser.register({ id, data: 'here' });
      await expectCode(browser.register({ id, data }), 'ERR_CONTACT_TOO_LARGE');
      expect(kept()).to.equal(1);
      nodes.kill('node-0');
      await nodes.runtime.sleep(2 * limits.relayKeepAliveMs);
      expect(hostsIn(before)).to.include('node-0');
      const after = await nodes.get('node-1').find(id, { fresh: true });
      expect(hostsIn(after)).to.have.members(['node-1', 'node-2']);
      expect(await pingedFromAll(nodes)).to.deep.equal(forAll(nodes, 'here'));
    }));

  it('is not found nor hosted once it is unregistered', () =>
    withBrowser(5, async (nodes, browser) => {
      const registered = await browser.register({ id });
      await browser.unregister(id);
      expect(await nodes.get('node-0').find(id, { fresh: true })).to.equal(undefined);
      expect(await nodes.get('node-0').ping(registered)).to.equal(undefined);
    }));

  it('is hosted nowhere once its host is closed', () =>
    withBrowser(5, async (nodes, browser) => {
      const registered = await browser.register({ id });
      await browser.close();
      nodes.byName.delete('browser');
      await nodes.runtime.sleep(100);
      for (const node of nodes.all) expect(await node.ping(registered)).to.equal(undefined);
    }));
});

describe('a relay', () => {
  const SOON = limits.relayKeepAliveMs;

  for (const [how, fields] of Object.entries({
    '': {},
    ', also with a clock of the application’s own': { vectorClock: 7 },
  })) {
    it(`that crashes is replaced within one keep-alive period${how}`, () =>
      withBrowser(8, async (nodes, browser) => {
        const before = await browser.register({ id, data: 'here', ...fields });
        const [lost = ''] = hostsIn(before);
        nodes.kill(lost);
        await nodes.runtime.sleep(SOON);
        const after = await nodes.any().find(id, { fresh: true });
        expect(hostsIn(after)).to.have.length(limits.relays).and.not.to.include(lost);
        expect(await pingedFromAll(nodes)).to.deep.equal(forAll(nodes, 'here'));
      }));
  }

  it('that falls silent is replaced within one keep-alive period and the time of two requests', () =>
    withBrowser(8, async (nodes, browser) => {
      const before = await browser.register({ id, data: 'here' });
      const [lost = ''] = hostsIn(before);
      const resume = nodes.pause(lost);
      await nodes.runtime.sleep(SOON + 2 * limits.requestFirstMs);
      const after = await browser.find(id);
      expect(hostsIn(after)).to.have.length(limits.relays).and.not.to.include(lost);
      resume();
    }));

  it('that has crashed is skipped by a ping, which uses the next relay', () =>
    withBrowser(8, async (nodes, browser) => {
      const registered = await browser.register({ id, data: 'here' });
      const [first = '', second = ''] = hostsIn(registered);
      for (const lost of [first, second]) {
        nodes.kill(lost);
      }
      expect((await nodes.any().ping(registered))?.data).to.equal('here');
    }));

  it('that has lost only the session gets the announce again, and the contact is unchanged', () =>
    withBrowser(1, async (nodes, browser) => {
      const registered = await browser.register({ id, data: 'here' });
      nodes.breakLinks('browser');
      await nodes.runtime.sleep(2_000);
      expect(await nodes.get('node-0').find(id)).to.deep.equal(registered);
      expect((await nodes.get('node-0').ping(registered))?.data).to.equal('here');
    }));

  it('that restarts as the only other node relays again', () =>
    withBrowser(1, async (nodes, browser) => {
      await browser.register({ id, data: 'here' });
      nodes.kill('node-0');
      await nodes.runtime.sleep(5_000);
      await nodes.start('node-0');
      await nodes.runtime.sleep(60_000);
      expect(await pingedFromAll(nodes)).to.deep.equal(forAll(nodes, 'here'));
    }));

  it('that is replaced does not bring back an entity that has moved', () =>
    withBrowser(8, async (nodes, browser) => {
      const registered = await browser.register({ id, data: 'old home' });
      await nodes.get('node-3').register({ ...advance(registered), data: 'new home' });
      const [lost = ''] = hostsIn(registered).filter((host) => host !== 'node-3');
      nodes.kill(lost);
      await nodes.runtime.sleep(2 * SOON);
      for (const node of nodes.all) expect((await node.find(id, { fresh: true }))?.data).to.equal('new home');
    }));

  it('is replaced without a new version of any contact', () =>
    withBrowser(12, async (nodes, browser) => {
      const names = ['a', 'b', 'c'];
      for (const name of names) await browser.register({ name });
      for (let round = 0; round < 5; round++) {
        const [relay = ''] = hostsIn(await browser.find({ name: 'a' }));
        await nodes.get(relay).close();
        nodes.byName.delete(relay);
        await nodes.runtime.sleep(60_000);
        for (const name of names) {
          const found = await nodes.all[0]?.find({ name }, { fresh: true });
          expect(hostsIn(found)).not.to.include(relay);
          expect(found?.vectorClock).to.equal(0);
        }
      }
    }));

  it('never decides between two hosts: a move with the same data gets a later version', () =>
    withBrowser(8, async (nodes, browser) => {
      const names = ['a', 'b', 'c', 'd'];
      const next = await nodes.start('next', ['node-0'], { listen: false });
      for (const [first, second, half] of [
        [browser, next, names.slice(0, 2)],
        [next, browser, names.slice(2)],
      ] as const)
        for (const name of half) {
          await first.register({ name });
          expect((await second.register({ name })).vectorClock).to.equal(1);
        }
    }));

  it('that is replaced again and again during a partition does not bring it back either', () =>
    withBrowser(12, async (nodes, browser) => {
      const registered = await browser.register({ id, data: 'old home' });
      const farSide = hostsIn(registered);
      const nearSide = [...nodes.byName.keys()].filter((name) => !farSide.includes(name));
      const heal = nodes.cutOff(farSide, { from: nearSide });
      const moving = nodes.get(farSide[0] as string).register({ ...advance(registered), data: 'new home' });
      for (let round = 0; round < 2; round++) {
        await nodes.runtime.sleep(60_000);
        const [relay = ''] = hostsIn(await browser.find(id));
        await nodes.get(relay).close();
        nodes.byName.delete(relay);
      }
      await Promise.all([moving, nodes.runtime.sleep(60_000)]);
      heal();
      await nodes.runtime.sleep(120_000);
      for (const node of nodes.all) expect((await node.find(id, { fresh: true }))?.data).to.equal('new home');
    }));
});

describe('a dial-only node', () => {
  /** Frames that the network carries in an idle minute. */
  async function idleFrames(prepare: (browser: Disgover) => Promise<unknown>): Promise<number> {
    let frames = 0;
    await withBrowser(5, async (nodes, browser) => {
      await prepare(browser);
      // Seeds are asked at random times.
      for (const node of nodes.all) node.setSeeds([]);
      await nodes.runtime.sleep(240_000);
      const before = nodes.network.counts.frames;
      await nodes.runtime.sleep(60_000);
      frames = nodes.network.counts.frames - before;
    });
    return frames;
  }

  it('sends keep-alives only while it has a registration', async () => {
    const nothing = await idleFrames(async () => {});
    const kept = await idleFrames((browser) => browser.register({ id }));
    const noLonger = await idleFrames(async (browser) => {
      await browser.register({ id });
      await browser.unregister(id);
    });
    expect(kept - nothing).to.equal(2 * 3 * (60_000 / limits.relayKeepAliveMs));
    expect(noLonger).to.equal(nothing);
  });
});
