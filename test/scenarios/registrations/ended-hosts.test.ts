// What holders do with the copies of a host that has ended, and what they pass on about it.

import { expect } from 'chai';
import { compose } from '../../../arbiters/compose.ts';
import { gSet } from '../../../arbiters/g-set.ts';
import { signed } from '../../../arbiters/signed.ts';
import { union } from '../../../arbiters/union.ts';
import { vectorClock } from '../../../arbiters/vector-clock.ts';
import { type Disgover, Identity } from '../../../src/index.ts';
import { expectCode } from '../../support/expect-code.ts';
import { ID_OF_KEY, SimulatedGroup, type StartOptions } from '../../support/simulated-group.ts';

const MINUTE_MS = 60_000;
const name = 'db';
const namesOf = (prefix: string, length: number) => Array.from({ length }, (_, i) => `${prefix}-${i}`);
const servers = namesOf('node', 3);
const successors = namesOf('next', 3);

/** Replaces the three servers one at a time. */
async function deploy(group: SimulatedGroup): Promise<void> {
  for (const [i, server] of servers.entries()) {
    await group.start(successors[i] as string, [server]);
    await group.runtime.sleep(3_000);
    await group.take(server).close();
    await group.runtime.sleep(3_000);
  }
}

describe('a client that crashes again and again', () => {
  /** Each process fills about a fifth of a store. Resolves to the names of the last one. */
  async function crashLoop(group: SimulatedGroup, namesOfRun: (run: number) => string[]) {
    for (let run = 0; run < 9; run++) {
      if (run > 0) group.kill(`pod-${run - 1}`);
      const pod = await group.start(`pod-${run}`, servers, { listen: false });
      await Promise.all(namesOfRun(run).map((one) => pod.register({ name: one, data: run })));
      await group.runtime.sleep(3 * MINUTE_MS);
    }
    return namesOfRun(8);
  }

  for (const [kind, namesOfRun] of [
    ['the same names', () => namesOf('session', 90)],
    ['new names', (run: number) => namesOf(`session-${run}`, 90)],
  ] as const)
    it(`crowds out no living name with ${kind} in each process`, () =>
      new SimulatedGroup().run(async (group) => {
        await group.startMany(3, { heldBytes: 262_144 });
        const service = await group.start('service', servers, { listen: false });
        const lasting = namesOf('service', 90);
        await Promise.all(lasting.map((one) => service.register({ name: one, data: 8 })));
        const living = [...lasting, ...(await crashLoop(group, namesOfRun))];
        const reader = await group.start('reader', servers, { listen: false });
        const found = await Promise.all(living.map((one) => reader.find({ name: one })));
        expect(living.filter((_, i) => found[i]?.data !== 8)).to.deep.equal([]);
      }));
});

describe('a rolling deploy while a host is frozen', () => {
  const WITH_LEASES = gSet({ path: 'workers', leases: true });
  const workersOf = (contact?: { data?: unknown }) => Object.keys(Object(Object(contact?.data).workers));

  /** Resolves to a client that has cached nothing. The frozen host is `host`. */
  async function freezeAndDeploy(group: SimulatedGroup, survivor?: Disgover) {
    group.pause('host');
    // This makes the survivor doubt the host.
    await survivor?.find({ name }, { fresh: true });
    await deploy(group);
    return group.start('reader', successors, { listen: false });
  }

  async function withSet(group: SimulatedGroup, listen = true) {
    for (const host of ['host', 'other']) {
      const node = await group.start(host, servers, { listen: listen && host === 'host' });
      await node.register({ name, data: { workers: { [host]: 1 } } });
    }
  }

  it('leaves its name found while one former holder runs', () =>
    new SimulatedGroup().run(async (group) => {
      await group.startMany(3);
      const survivor = await group.start('survivor', servers);
      await (await group.start('host', servers)).register({ name, data: 1 });
      const reader = await freezeAndDeploy(group, survivor);
      for (const node of [reader, survivor, group.get('next-0')])
        expect((await node.find({ name }))?.data).to.equal(1);
    }));

  it('leaves its part in a set with leases while one former holder runs', () =>
    new SimulatedGroup(1, WITH_LEASES).run(async (group) => {
      await group.startMany(3);
      const survivor = await group.start('survivor', servers);
      await withSet(group);
      const reader = await freezeAndDeploy(group, survivor);
      for (const node of [reader, survivor, group.get('next-0')])
        expect(workersOf(await node.find({ name }))).to.have.members(['host', 'other']);
    }));

  it('makes finds of such a set reject if no former holder runs, until the host is given up', () =>
    new SimulatedGroup(1, WITH_LEASES).run(async (group) => {
      await group.startMany(3);
      await withSet(group);
      const reader = await freezeAndDeploy(group);
      await expectCode(reader.find({ name }), 'ERR_LOOKUP_TIMEOUT');
      expect(workersOf(await reader.find({ name }, { alive: true }))).to.deep.equal(['other']);
      await group.runtime.sleep(30_000);
      expect(workersOf(await reader.find({ name }))).to.deep.equal(['other']);
    }));

  for (const listen of [true, false])
    it(`lets finds of such a set resolve as soon as the ${listen ? 'listening' : 'client-only'} host resumes`, () =>
      new SimulatedGroup(1, { ...WITH_LEASES, ...ID_OF_KEY }).run(async (group) => {
        await group.startMany(3);
        await withSet(group, listen);
        const resume = group.pause('host');
        for (const server of servers) {
          await group.take(server).close();
          await group.start(server, servers);
          await group.runtime.sleep(5_000);
        }
        const reader = await group.start('reader', servers, { listen: false });
        resume();
        await group.runtime.sleep(3_000);
        expect(workersOf(await reader.find({ name }))).to.have.members(['host', 'other']);
      }));
});

describe('a rolling deploy of all holders', () => {
  for (const listen of [true, false])
    it(`leaves a ${listen ? 'listening' : 'client-only'} host given up that has lost power before`, () =>
      new SimulatedGroup().run(async (group) => {
        await group.startMany(3);
        const reader = await group.start('reader', [...servers, ...successors], { listen: false });
        const host = await group.start('host', servers, { listen });
        await host.register({ name });
        group.kill(host, { silent: true });
        for (let i = 0; i < 12; i++)
          await Promise.all([reader.find({ name }).catch(() => {}), group.runtime.sleep(10_000)]);
        const finds = Array.from({ length: 40 }, async (_, second) => {
          await group.runtime.sleep(1_000 * second);
          return reader.find({ name }).catch(({ code }) => code);
        });
        await deploy(group);
        expect(new Set(await Promise.all(finds))).to.deep.equal(new Set([undefined]));
      }));

  it('lets a host be found again that was given up while it was cut off', () =>
    new SimulatedGroup().run(async (group) => {
      await group.startMany(3);
      const host = await group.start('host', [...servers, ...successors]);
      await host.register({ name, data: 1 });
      const heal = group.cutOff(host);
      for (let i = 0; i < 10; i++)
        await Promise.all([group.get('node-0').find({ name }), group.runtime.sleep(10_000)]);
      await deploy(group);
      expect(await group.get('next-0').find({ name })).to.equal(undefined);
      heal();
      await group.runtime.sleep(30_000);
      expect((await group.get('next-0').find({ name }))?.data).to.equal(1);
    }));

  describe('beside a signed name whose owner has closed', () => {
    const withOwnKey = (): StartOptions => {
      const identity = Identity.generate();
      return { id: identity.id, identity, requireIdentity: true, ...signed() };
    };

    for (const [minutes, outcome] of [
      [0, 'ERR_ID_KEY_MISMATCH'],
      [25, 'ERR_ID_KEY_MISMATCH'],
      [35, 'registered'],
    ] as const)
      it(`gives another key the outcome ${outcome} ${30 + minutes} minutes after the close`, () =>
        new SimulatedGroup(1, withOwnKey).run(
          async (group) => {
            await group.startMany(3);
            await (await group.start('owner', servers)).register({ name });
            await group.take('owner').close();
            await group.runtime.sleep(30 * MINUTE_MS);
            await deploy(group);
            await group.runtime.sleep(minutes * MINUTE_MS);
            const other = await group.start('other', successors);
            const registered = other.register({ name }).then(() => 'registered');
            expect(await registered.catch(({ code }) => code)).to.equal(outcome);
          },
          { maxMs: 120 * MINUTE_MS },
        ));
  });
});

describe('an entity whose arbiter merges its tags', () => {
  const merging = () => compose({ rest: vectorClock(), fields: { 'data.tags': union() } });
  const tagsAt = async (node: Disgover) => {
    const data = (await node.find({ name }))?.data as { tags: string[] } | undefined;
    return data?.tags.toSorted().join();
  };

  for (const [when, isOverlapping, tags] of [
    ['begins anew after its only host has crashed', false, 'new'],
    ['keeps the tags of a crashed host while another runs', true, 'new,old'],
  ] as const)
    it(when, () =>
      new SimulatedGroup(1, merging).run(async (group) => {
        await group.startMany(5);
        const begin = () => group.get('node-3').register({ name, data: { tags: ['new'] } });
        await group.get('node-4').register({ name, data: { tags: ['old'] } });
        if (isOverlapping) await begin();
        group.kill('node-4');
        await group.runtime.sleep(2 * MINUTE_MS);
        await begin();
        await group.runtime.sleep(MINUTE_MS);
        expect(new Set(await Promise.all(group.all.map(tagsAt)))).to.deep.equal(new Set([tags]));
      }),
    );
});
