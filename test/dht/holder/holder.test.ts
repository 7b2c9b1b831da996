import { expect } from 'chai';
import { limits } from '../../../src/base/limits.js';
import { ANY_COPY, type Wanted } from '../../../src/base/wire/messages.js';
import { type HostCopy, UNCONFIRMED } from '../../../src/dht/contacts/copy.js';
import { Holder, type HolderDeps } from '../../../src/dht/holder/holder.js';
import { AskedHosts, answerAbout, hostedAt } from '../../support/asked-hosts.js';

const thing = hostedAt('host');
const usual = { maxAgeMs: 30_000, waitMs: 250, alive: false };

function holding(fields: Partial<HostCopy> = {}) {
  const world = new AskedHosts();
  world.contacts.held.set(thing.id, [world.copy(thing, 60_000, fields)]);
  const holder = new Holder({ ...world, options: { runtime: world.runtime } } as unknown as HolderDeps);
  const exact = (wanted: Wanted = usual) =>
    world.runtime.run(Promise.resolve(holder.contactToServe(thing.id, wanted)));
  return { world, holder, exact };
}

describe('Holder.exact', () => {
  it('confirms an old copy once for all later askers', async () => {
    const { world, exact } = holding();
    world.answers.set('host', answerAbout(thing));
    expect((await exact())?.facts).to.include({ ageMs: 0, silence: 'none' });
    await world.runtime.advance(20_000);
    expect((await exact())?.facts.ageMs).to.be.closeTo(20_000, 20);
    expect(world.asked).to.deep.equal(['host']);
  });

  it('answers when the wait of the asker ends, and says that the host is silent', async () => {
    const { world, exact } = holding();
    const start = world.now;
    expect((await exact())?.facts).to.include({ ageMs: 60_000, silence: 'all' });
    expect(world.now - start).to.be.within(250, 266);
  });

  it('gives the lifetime 0 to a copy that its host has never confirmed', async () => {
    for (const wanted of [usual, ANY_COPY])
      expect((await holding(UNCONFIRMED).exact(wanted))?.ttlMs).to.equal(0);
  });

  it('gives an outranked copy an age that makes askers of every release confirm it', async () => {
    const exact = await holding({ status: 'outranked' }).exact(ANY_COPY);
    expect(exact?.facts.ageMs).to.be.above(limits.registrationMs);
  });

  it('leaves the confirmation to the asker when too many answers wait', () => {
    const { holder } = holding();
    for (let i = 0; i < limits.answersWaiting; i++) void holder.contactToServe(thing.id, usual);
    expect(holder.contactToServe(thing.id, usual)).to.have.nested.property('facts.ageMs', 60_000);
  });
});
