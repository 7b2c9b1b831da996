import { expect } from 'chai';
import { DisgoverError } from '../../../../../src/base/errors.ts';
import { Announcements } from '../../../../../src/dht/entities/contacts/announcements.ts';
import { SILENT } from '../../../../../src/dht/entities/contacts/confirm/questions.ts';
import type { HostCopy } from '../../../../../src/dht/entities/contacts/copy.ts';
import { AskedHosts, answerAbout, hostedAt } from '../../../../support/asked-hosts.ts';
import { encodedNodeOf } from '../../../../support/contacts.ts';

const thing = hostedAt('host');
const things = (world: AskedHosts, count: number) =>
  Array.from({ length: count }, (_, i) => world.copy(hostedAt('host', {}, `thing-${i}`)));
const askAll = (world: AskedHosts, copies: readonly HostCopy[]) =>
  Promise.all(copies.map((copy) => world.hostChecks.ask(copy)));
const askWithin = (world: AskedHosts, contact = thing, maxAgeMs = 30_000) =>
  world.runtime.run(world.hostChecks.askWithin(world.copy(contact), 5_000, maxAgeMs));

describe('HostChecks', () => {
  it('sends one PING at a time to a host, for all ids that wait', async () => {
    const world = new AskedHosts();
    world.answers.set('host', ({ digests = [] }) => ({ confirmed: digests.map(() => true) }));
    const copies = things(world, 30);
    const first = askAll(world, copies.slice(0, 10));
    await world.runtime.advance(1);
    const later = askAll(world, copies.slice(10));
    await world.runtime.advance(1);
    expect(world.pings).to.have.length(1);
    const words = (await world.runtime.run(Promise.all([first, later]))).flat();
    expect(words.map(({ type }) => type)).to.deep.equal(copies.map(() => 'confirmed'));
    expect(world.pings.map(({ digests }) => digests?.length)).to.deep.equal([10, 20]);
  });

  it('asks once for callers with the same copy, but shares no PING that was sent before the call', async () => {
    const world = new AskedHosts();
    world.answers.set('host', answerAbout(thing));
    void askAll(world, [world.copy(thing), world.copy(thing)]);
    await world.runtime.advance(1);
    await askWithin(world);
    expect(world.pings).to.have.length(2);
  });

  it('asks singly about the copies that the host does not confirm at once', async () => {
    const world = new AskedHosts();
    world.answers.set('host', ({ digests }) => (digests ? { confirmed: [true, false] } : answerAbout()));
    const words = await world.runtime.run(askAll(world, things(world, 2)));
    expect([words.map(({ type }) => type), world.pings.length]).to.deep.equal([['confirmed', 'denied'], 2]);
  });

  it('does not restore a copy whose withdrawal has overtaken its confirmation', async () => {
    const world = new AskedHosts();
    const { held } = world.contacts;
    const [withdrawn, other] = [world.copy(thing), world.copy(hostedAt('other'))];
    held.set(thing.id, [withdrawn, other]);
    world.answers.set('host', answerAbout(thing));
    const asking = world.hostChecks.ask(withdrawn);
    await world.runtime.advance(1);
    world.answers.set('host', answerAbout());
    held.set(thing.id, [other]);
    held.tombstones.add(thing);
    expect((await world.runtime.run(asking)).type).to.equal('denied');
    expect(held.copiesOf(thing.id).map(({ contact }) => contact)).to.deep.equal([other.contact]);
  });

  context('when a host is silent', () => {
    const silent = async () => {
      const world = new AskedHosts();
      expect(await askWithin(world)).to.deep.equal(SILENT);
      world.answers.set('host', answerAbout(thing));
      return world;
    };

    it('does not wait for it again, for any of its ids, but asks it in the background within 5 seconds', async () => {
      const world = await silent();
      await world.runtime.advance(1_000);
      expect(await askWithin(world, hostedAt('host', {}, 'other'))).to.deep.equal(SILENT);
      expect(world.pings).to.have.length(1);
      await world.runtime.advance(4_000);
      expect(world.pings).to.have.length(2);
      expect([(await askWithin(world)).type, world.contacts.hosts.size]).to.deep.equal(['confirmed', 0]);
    });

    it('asks again after a second for a fresh find', async () => {
      const world = await silent();
      expect((await askWithin(world, thing, 0)).type).to.equal('silent');
      await world.runtime.advance(1_000);
      expect((await askWithin(world, thing, 0)).type).to.equal('confirmed');
    });

    it('asks again once the host has announced', async () => {
      const world = await silent();
      world.hostChecks.onAnnounced({ contact: thing, host: encodedNodeOf('host').id }, 0);
      expect((await askWithin(world)).type).to.equal('confirmed');
    });
  });

  context('when the answer comes too late for the caller', () => {
    const askLate = async (
      answer: ReturnType<typeof answerAbout>,
      meanwhile = (_world: AskedHosts) => {},
    ) => {
      const world = new AskedHosts();
      const copy = world.copy(thing);
      world.contacts.held.set(thing.id, [copy]);
      world.answers.set('host', answer);
      world.answerMs = 1_000;
      const askedAt = world.now;
      expect(await world.runtime.run(world.hostChecks.askWithin(copy, 250, 0))).to.deep.equal(SILENT);
      meanwhile(world);
      await world.runtime.advance(1_000);
      return world.contacts.held
        .copiesOf(thing.id)
        .map(({ contact, seenAt }) => [contact.contact.clock, Number(seenAt) - askedAt]);
    };

    it('counts the age of the copy from the question', async () => {
      expect(await askLate(answerAbout(thing))).to.deep.equal([[undefined, 0]]);
    });

    it('stores a new version in place of the copy', async () => {
      expect(await askLate(answerAbout(hostedAt('host', { clock: 1 })))).to.deep.equal([[1, 0]]);
    });

    it('drops a denied copy, unless its host has announced it since', async () => {
      expect(await askLate(answerAbout())).to.deep.equal([]);
      const announce = ({ contacts }: AskedHosts) =>
        new Announcements(contacts).storeAnnounced(thing, {
          from: encodedNodeOf('host'),
          isAddressProved: true,
        });
      expect(await askLate(answerAbout(), announce)).to.have.length(1);
    });
  });

  for (const [code, confirmation, remembered] of [
    ['DIAL_FAILED', { type: 'silent', isRefused: true }, 1],
    ['BUSY', SILENT, 0],
    ['DIAL_DENIED', { type: 'trusted' }, 0],
  ] as const)
    it(`takes ${code} as ${confirmation.type}, and ${remembered ? 'remembers' : 'forgets'} it`, async () => {
      const world = new AskedHosts();
      world.answers.set('host', new DisgoverError(code, 'x', { cause: { code: 'ECONNREFUSED' } }));
      expect([await askWithin(world), world.contacts.hosts.size]).to.deep.equal([confirmation, remembered]);
    });

  for (const [who, answer, type] of [
    ['a busy host', answerAbout(hostedAt('host')), 'trusted'],
    ['a slow new process at its address', answerAbout(undefined, { isStarting: true }), 'silent'],
  ] as const)
    it(`takes a copy as ${type} if ${who} has answered only an earlier question`, async () => {
      const world = new AskedHosts();
      const copy = world.copy(hostedAt('host'));
      world.answerMs = 800;
      world.answers.set('host', answer);
      await world.runtime.run(async () => {
        void world.hostChecks.ask(copy);
        await world.runtime.sleep(100);
        expect((await world.hostChecks.askWithin(copy, 1_000, 0)).type).to.equal(type);
      });
    });

  it("does not trust a dead host's copy because a slow successor at its address has confirmed its own", async () => {
    const world = new AskedHosts();
    const old = world.copy(hostedAt('host', { data: 'old' }), 0, { host: encodedNodeOf('predecessor').id });
    world.answerMs = 800;
    world.answers.set('host', answerAbout(hostedAt('host')));
    await world.runtime.run(async () => {
      void world.hostChecks.ask(world.copy(hostedAt('host')));
      await world.runtime.sleep(100);
      expect((await world.hostChecks.askWithin(old, 1_000, 0)).type).to.equal('silent');
    });
  });

  it('reports an internal error, and does not reject', async () => {
    const world = new AskedHosts();
    const bug = new TypeError('a bug');
    world.answers.set('host', bug);
    expect([await askWithin(world), world.faults]).to.deep.equal([SILENT, [bug]]);
  });
});
