import { expect } from 'chai';
import { limits } from '../../../../src/base/limits.ts';
import { ANY_COPY, type Freshness } from '../../../../src/base/wire/messages.ts';
import { type HostCopy, UNCONFIRMED } from '../../../../src/dht/entities/contacts/copy.ts';
import { Holder, type HolderDeps } from '../../../../src/dht/entities/holder/holder.ts';
import { AskedHosts, answerAbout, hostedAt, isLeased, union } from '../../../support/asked-hosts.ts';

const thing = hostedAt('host');
const usual = { maxAgeMs: 30_000, waitMs: 250, alive: false };

function holding(fields: Partial<HostCopy> = {}) {
  const world = new AskedHosts();
  world.contacts.held.set(thing.id, [world.copy(thing, 60_000, fields)]);
  const holder = new Holder({ ...world, options: { runtime: world.runtime } } as unknown as HolderDeps);
  const serve = (freshness: Freshness = usual) =>
    world.runtime.run(Promise.resolve(holder.contactToServe(thing.id, freshness)));
  return { world, holder, serve };
}

describe('Holder.contactToServe', () => {
  it('confirms an old copy once for all later askers', async () => {
    const { world, serve } = holding();
    world.answers.set('host', answerAbout(thing));
    expect((await serve())?.facts).to.include({ ageMs: 0, silence: 'none' });
    await world.runtime.advance(20_000);
    expect((await serve())?.facts.ageMs).to.be.closeTo(20_000, 20);
    expect(world.asked).to.deep.equal(['host']);
  });

  it('answers when the wait of the asker ends, and says that the host is silent', async () => {
    const { world, serve } = holding();
    const start = world.now;
    expect((await serve())?.facts).to.include({ ageMs: 60_000, silence: 'all' });
    expect(world.now - start).to.be.within(250, 266);
  });

  it('gives the lifetime 0 to a copy that its host has never confirmed', async () => {
    for (const freshness of [usual, ANY_COPY])
      expect((await holding(UNCONFIRMED).serve(freshness))?.ttlMs).to.equal(0);
  });

  it('gives an outranked copy an age that makes askers of every release confirm it', async () => {
    const answer = await holding({ status: 'outranked' }).serve(ANY_COPY);
    expect(answer?.facts.ageMs).to.be.above(limits.registrationMs);
  });

  it('leaves a dead host out of a set with leases for `alive`, even if a handoff has used up the wait', async () => {
    const world = new AskedHosts(union, isLeased);
    const parts = ['living', 'dead'].map((host) => hostedAt(host, { data: [host] }));
    world.contacts.held.set(
      thing.id,
      parts.map((part) => world.copy(part, 60_000)),
    );
    world.answers.set('living', answerAbout(parts[0]));
    const holder = new Holder({ ...world, options: { runtime: world.runtime } } as unknown as HolderDeps);
    const served = holder.contactToServe(thing.id, { ...usual, waitMs: 0, alive: true });
    expect((await world.runtime.run(Promise.resolve(served)))?.contact.contact.data).to.eql(['living']);
  });

  it('has the asker confirm a young copy whose host has hung up, if a handoff has used up the wait', async () => {
    const { world, serve } = holding();
    const copy = world.copy(thing, 1_000);
    world.contacts.held.set(thing.id, [copy]);
    const withoutWait = { ...usual, waitMs: 0 };
    expect((await serve(withoutWait))?.facts.ageMs).to.equal(1_000);
    world.contacts.hosts.report(copy, { type: 'linkEnded' });
    expect((await serve(withoutWait))?.facts.ageMs).to.be.above(limits.registrationMs);
  });

  it('leaves a killed host out of a set with leases, even if a handoff has used up the wait', async () => {
    const world = new AskedHosts(union, isLeased);
    const parts = ['living', 'killed'].map((host) => world.copy(hostedAt(host, { data: [host] }), 1_000));
    const killed = parts[1] as HostCopy;
    world.contacts.held.set(thing.id, parts);
    world.contacts.hosts.report(killed, { type: 'linkEnded' });
    world.contacts.hosts.report(killed, { type: 'refused', askedAt: world.now });
    const holder = new Holder({ ...world, options: { runtime: world.runtime } } as unknown as HolderDeps);
    const served = holder.contactToServe(thing.id, { ...usual, waitMs: 0 });
    expect((await world.runtime.run(Promise.resolve(served)))?.contact.contact.data).to.eql(['living']);
  });

  it('leaves the confirmation to the asker when too many answers wait', () => {
    const { holder } = holding();
    for (let i = 0; i < limits.answersWaiting; i++) void holder.contactToServe(thing.id, usual);
    expect(holder.contactToServe(thing.id, usual)).to.have.nested.property('facts.ageMs', 60_000);
  });
});
