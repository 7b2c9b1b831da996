import { expect } from 'chai';
import { compose } from '../../../../arbiters/compose.ts';
import { gSet } from '../../../../arbiters/g-set.ts';
import { lastWriteWins } from '../../../../arbiters/last-write-wins.ts';
import { signed } from '../../../../arbiters/signed.ts';
import { union } from '../../../../arbiters/union.ts';
import { advance, vectorClock } from '../../../../arbiters/vector-clock.ts';
import { type Contact, type Disgover, Identity } from '../../../../src/index.ts';
import { expectCode } from '../../../support/expect-code.ts';
import { plainArbiters } from '../../../support/plain-arbiters.ts';
import { SimulatedGroup, type StartOptions } from '../../../support/simulated-group.ts';

const name = 'billing';
const dataOf = (load: number) => ({ load, workers: { ada: 1 } });
const found = async (node: Disgover) => (await node.find({ name }, { fresh: true }))?.data;
const warningsOf = (node: Disgover) => node.snapshot().warnings.map(({ code }) => code);
const revisionOf = (contact?: Contact) => Number(contact?.revision ?? 0);

const sets = {
  gSet: () => gSet({ path: 'workers' }),
  'gSet with leases': () => gSet({ path: 'workers', leases: true }),
  compose: () => compose({ rest: vectorClock(), fields: { 'data.workers': union() } }),
};
const versioned: Record<string, () => StartOptions> = {
  vectorClock,
  lastWriteWins,
  signed: () => {
    const identity = Identity.generate();
    return { ...signed(), identity, id: identity.id };
  },
  'a custom arbiter': () => ({
    arbiter: (old, next) => (old && revisionOf(old) >= revisionOf(next) ? old : next),
    arbiterDefaults: (contact, { known }) => ({ revision: revisionOf(known) + 1, ...contact }),
  }),
  ...sets,
};

function withHosts(options: () => StartOptions, test: (host: Disgover, other: Disgover) => Promise<void>) {
  const nodes = new SimulatedGroup(1);
  return nodes.run(async () => {
    await nodes.start('seed', [], options());
    await test(
      await nodes.start('host', ['seed'], options()),
      await nodes.start('other', ['seed'], options()),
    );
  });
}

describe('unregister with a contact', () => {
  for (const [label, options] of Object.entries(versioned)) {
    it(`ends each registration of that contact, with ${label}`, () =>
      withHosts(options, async (host, other) => {
        const contact = { name, data: dataOf(0) };
        for (let round = 0; round < 3; round++) {
          await host.register(contact);
          expect(await host.unregister(contact)).to.equal(true);
          // A grow-only set remains.
          expect((await found(other)) === undefined).to.equal(label !== 'gSet');
        }
      }));

    it(`keeps a registration that the arbiter prefers, with ${label}`, () =>
      withHosts(options, async (host, other) => {
        const old = await host.register({ name, data: dataOf(0) });
        await host.register({ name, data: dataOf(0) });
        expect(await host.unregister(old)).to.equal(false);
        expect(await found(other)).to.deep.equal(dataOf(0));
      }));
  }

  for (const [label, options] of Object.entries({ ...sets, 'a plain merge': () => plainArbiters.set }))
    it(`ends a contribution to a set that others have added to, with ${label}`, () =>
      withHosts(options, async (host, other) => {
        const part = (worker: string) => ({ name, data: { workers: { [worker]: 1 } } });
        await host.register(part('ada'));
        await host.register(part('alan'));
        await other.register(part('grace'));
        expect(await host.unregister(part('alan'))).to.equal(true);
        const returned = await host.register(part('ada'));
        await other.register(part('edsger'));
        expect(await host.unregister(returned)).to.equal(true);
        expect(await other.unregister(part('edsger'))).to.equal(true);
      }));

  it('ends the registration of a standby that is found again after the winner has exited', () =>
    withHosts(vectorClock, async (host, other) => {
      const contact = await host.register({ name, data: 'standby' });
      await other.register({ name, data: 'primary' });
      await other.close({ withdraw: false });
      expect(await found(host)).to.equal('standby');
      expect(await host.unregister(contact)).to.equal(true);
    }));

  it('refuses earlier data, and a host that is outranked', () =>
    withHosts(vectorClock, async (host, other) => {
      for (const data of ['a', 'b']) await host.register({ name, data });
      expect(await host.unregister({ name, data: 'a' })).to.equal(false);
      await other.register({ name, data: 'b' });
      expect(await host.unregister({ name, data: 'b' })).to.equal(false);
    }));
});

describe('register with an edited copy of an earlier result', () => {
  const { 'gSet with leases': _, ...copyable } = versioned;
  for (const [label, options] of Object.entries(copyable))
    it(`applies each update, with ${label}`, () =>
      withHosts(options, async (host, other) => {
        const first = await host.register({ name, data: dataOf(0) });
        for (const load of [3, 2, 0, 1]) {
          await host.register({ ...first, data: dataOf(load) });
          expect(await found(other)).to.deep.equal(dataOf(load));
        }
        expect(warningsOf(host)).to.deep.equal([]);
      }));

  it('applies the last update of a burst', () =>
    withHosts(vectorClock, async (host, other) => {
      const first = await host.register({ name });
      await Promise.all(Array.from({ length: 500 }, (_, data) => host.register({ ...first, data })));
      expect(await found(other)).to.equal(499);
    }));

  it('does not take the name back from another host', () =>
    withHosts(vectorClock, async (host, other) => {
      const first = await host.register({ name });
      await other.register({ name, data: 'moved' });
      for (const data of ['x', 'y', 'z']) await Promise.allSettled([host.register({ ...first, data })]);
      expect(await found(other)).to.equal('moved');
    }));

  const stated: Record<string, (old: Contact) => object> = {
    advance: (old) => advance(old),
    'a changed clock': (old) => ({ ...old, vectorClock: 1 }),
    'a written clock': ({ id }) => ({ id, vectorClock: 0 }),
    'a deep copy': (old) => structuredClone(old),
  };
  for (const [label, baseOf] of Object.entries(stated))
    for (const options of [vectorClock, sets.compose])
      it(`is refused if ${label} states an old version, with ${options.name}`, () =>
        withHosts(options, async (host, other) => {
          const first = await host.register({ name, data: dataOf(0) });
          const second = await host.register({ ...first, data: dataOf(1) });
          await host.register({ ...second, data: dataOf(2) });
          const outdated = { ...baseOf(first), data: { load: 9, workers: { grace: 1 } } };
          await expectCode(host.register(outdated), 'ERR_SUPERSEDED');
          expect(await found(other)).to.include({ load: 2 });
        }));
});
