import { expect } from 'chai';
import { DisgoverError } from '../../../../src/base/errors.ts';
import { Announcements } from '../../../../src/dht/entities/contacts/announcements.ts';
import { answerAbout, hostedAt } from '../../../support/asked-hosts.ts';
import { encodedNodeOf } from '../../../support/contacts.ts';
import { expectCode } from '../../../support/expect-code.ts';
import { Finding } from '../../../support/finding.ts';

const thing = hostedAt('host', { clock: 1 });

/** All three holders have `thing`. */
function held(facts: Finding['facts'], finding = new Finding({ start: [1, 2, 3] })): Finding {
  for (const distance of [1, 2, 3]) finding.holds.set(distance, thing.contact);
  finding.facts = facts;
  return finding;
}

describe('Search', () => {
  it('asks the host only if the copy of the holder is older than wanted', async () => {
    for (const [maxAgeMs, asked] of [
      [20_000, []],
      [19_999, ['host']],
    ] as const) {
      const finding = held({ ageMs: 20_000 });
      finding.hosts.answers.set('host', answerAbout(thing));
      expect(await finding.find({ maxAgeMs })).to.deep.equal(thing.contact);
      expect([...new Set(finding.hosts.asked)]).to.deep.equal(asked);
    }
  });

  it('passes the age on to the cache', async () => {
    const finding = held({ ageMs: 20_000 });
    await finding.find();
    finding.holds.clear();
    await finding.runtime.advance(9_000);
    expect(await finding.find()).to.deep.equal(thing.contact);
    await finding.runtime.advance(1_001);
    expect(await finding.find()).to.equal(undefined);
  });

  it("returns a silent host's contact, but not if only living hosts are wanted", async () => {
    const finding = held({ ageMs: 60_000, silence: 'all' });
    expect(await finding.find()).to.deep.equal(thing.contact);
    expect([await finding.find({ alive: true }), finding.hosts.asked]).to.deep.equal([undefined, []]);
  });

  it('answers from its own replica only while it is a holder', async () => {
    for (const isTooFar of [false, true]) {
      const finding = Object.assign(new Finding({ start: [1] }), { isTooFar });
      new Announcements(finding.contacts).storeAnnounced(thing, {
        from: encodedNodeOf('host'),
        isAddressProved: true,
      });
      finding.holds.set(1, hostedAt('other', { clock: 2 }).contact);
      expect(await finding.find()).to.include({ clock: isTooFar ? 2 : 1 });
    }
  });

  it('tells the losing host when holders disagree', async () => {
    const finding = held({});
    finding.holds.set(2, hostedAt('other', { clock: 2 }).contact);
    expect(await finding.find({ agree: 2 })).to.include({ clock: 2 });
    expect(finding.told.map(({ contact }) => contact.contact)).to.deep.equal([thing.contact]);
  });

  context('when no node has the id', () => {
    it('misses if most of the closest nodes deny it', async () => {
      const finding = new Finding({ start: [1, 2, 3] });
      finding.dead.add(1);
      expect(await finding.find()).to.equal(undefined);
    });

    it('rejects, and caches no miss, if most of them are silent', async () => {
      const finding = new Finding({ start: [1, 2, 3] });
      finding.dead.add(1).add(2);
      await expectCode(finding.find(), 'ERR_LOOKUP_TIMEOUT');
      expect(finding.contacts.cache.notFoundCount).to.equal(0);
    });

    it('counts the silent nodes that lookups skip for 30 seconds, but not those that refuse', async () => {
      const after = (code: 'TIMEOUT' | 'DIAL_FAILED') => {
        const finding = new Finding({ start: [3] });
        for (const node of finding.network.all(1, 2))
          finding.liveness.recordFailure(
            node,
            new DisgoverError(code, 'x', { cause: { code: 'ECONNREFUSED' } }),
            true,
          );
        return finding;
      };
      expect(await after('DIAL_FAILED').find()).to.equal(undefined);
      const finding = after('TIMEOUT');
      await expectCode(finding.find(), 'ERR_LOOKUP_TIMEOUT');
      await finding.runtime.advance(30_000);
      expect(await finding.find()).to.equal(undefined);
    });

    it('rejects if the only bridge does not answer', async () => {
      const finding = new Finding({ start: [1] });
      finding.knowsOutOfReach.add(1);
      finding.lostFor.add(1);
      await expectCode(finding.find(), 'ERR_LOOKUP_TIMEOUT');
    });

    it('misses when it is alone only if it expects no other node', async () => {
      expect(await new Finding({ start: [], expected: 1 }).find()).to.equal(undefined);
      await expectCode(new Finding({ start: [] }).find(), 'ERR_NO_NODES');
    });
  });
});
