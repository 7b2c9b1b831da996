import { expect } from 'chai';
import type { ArbiterFunction, ArbiterParts } from '../../../../src/base/contracts/arbiter.ts';
import { limits } from '../../../../src/base/limits.ts';
import { EncodedContact } from '../../../../src/base/wire/contact-codec.ts';
import { Announcements } from '../../../../src/dht/entities/contacts/announcements.ts';
import { answerAbout, hostedAt } from '../../../support/asked-hosts.ts';
import { contactOf, encodedNodeOf } from '../../../support/contacts.ts';
import { expectCode } from '../../../support/expect-code.ts';
import { Finding } from '../../../support/finding.ts';
import type { LookupNetworkOptions } from '../../../support/lookup-network.ts';

const union: ArbiterFunction = (incumbent, candidate) => {
  const items = [incumbent, candidate].flatMap((contact) => (contact?.data as string[] | undefined) ?? []);
  return { id: candidate.id, data: [...new Set(items)].sort() };
};

describe('Finder', () => {
  describe('find', () => {
    context('when the id is registered here', () => {
      it('asks no node while the answer of the holders is young', async () => {
        const finding = new Finding({ start: [1] });
        const registered = EncodedContact.from(finding.thing({ data: 'mine' }));
        finding.contacts.register(registered);
        finding.contacts.registrations.onAnnounced(finding.id, finding.runtime.now());
        expect(await finding.find()).to.deep.equal(registered.contact);
        expect(finding.requests).to.equal(0);
        await finding.runtime.advance(limits.cacheMs + 1);
        finding.holds.set(1, hostedAt('host', { clock: 1 }).contact);
        expect(await finding.find()).to.include({ clock: 1 });
      });

      it('asks the network when a fresh answer is wanted: the entity may have moved', async () => {
        const finding = new Finding({ start: [1, 2, 3] });
        const registered = EncodedContact.from(finding.thing({ clock: 1 }));
        finding.contacts.register(registered);
        expect(await finding.find({ fresh: true }), 'nobody holds it').to.deep.equal(registered.contact);
        finding.holds.set(2, finding.thing({ clock: 2 }));
        expect(await finding.find({ fresh: true })).to.include({ clock: 2 });
        expect(await finding.find()).to.include({ clock: 2 });
      });

      it('returns the registration when no node answers', async () => {
        const finding = new Finding({ start: [1] });
        const registered = EncodedContact.from(finding.thing());
        finding.contacts.register(registered);
        finding.dead.add(1);
        expect(await finding.find({ fresh: true })).to.deep.equal(registered.contact);
      });
    });

    context('when a node holds it', () => {
      it('stops at the first holder, and aborts the other requests', async () => {
        const finding = new Finding({ start: [8, 9, 10], knows: { 8: [1] } });
        finding.holds.set(8, finding.thing({ data: 'there' }));
        finding.silent.add(9);
        expect(await finding.find()).to.deep.equal(finding.thing({ data: 'there' }));
        expect(finding.asked).to.deep.equal([8, 9]);
        expect(finding.aborted).to.deep.equal([9]);
        expect([finding.inFlight, finding.runtime.pendingTimers, finding.lookupRunner.size]).to.deep.equal([
          0, 0, 0,
        ]);
      });

      it('remembers it for as long as the holder does', async () => {
        const finding = new Finding({ start: [1] });
        finding.holds.set(1, finding.thing());
        finding.ttlSeconds = 20;
        await finding.find();
        await finding.runtime.advance(19_000);
        await finding.find();
        expect(finding.requests).to.equal(1);
        await finding.runtime.advance(1_001);
        await finding.find();
        expect(finding.requests).to.equal(2);
      });

      it('asks again when a fresh answer is wanted', async () => {
        const finding = new Finding({ start: [1] });
        finding.holds.set(1, finding.thing({ clock: 1 }));
        await finding.find();
        finding.holds.set(1, finding.thing({ clock: 2 }));
        expect(await finding.find()).to.include({ clock: 1 });
        expect(await finding.find({ fresh: true })).to.include({ clock: 2 });
      });

      it('believes the holder, although the arbiter prefers the cached contact', async () => {
        const finding = new Finding({ start: [1] });
        finding.holds.set(1, finding.thing({ clock: 5 }));
        await finding.find();
        finding.holds.set(1, finding.thing({ clock: 4 }));
        expect(await finding.find({ fresh: true })).to.include({ clock: 4 });
      });

      it('trusts the contact of a host that it cannot dial only if the holder has confirmed it', async () => {
        const finding = new Finding({ start: [1] });
        const thing = hostedAt('host');
        finding.holds.set(1, thing.contact);
        finding.hosts.canDial = false;
        expect(await finding.find({ fresh: true, alive: true })).to.deep.equal(thing.contact);
        finding.ttlSeconds = 0;
        expect(await finding.find({ fresh: true, alive: true })).to.equal(undefined);
      });

      it('asks the host if the holder reports no remaining lifetime', async () => {
        const finding = new Finding({ start: [1] });
        const thing = hostedAt('host');
        finding.holds.set(1, thing.contact);
        finding.ttlSeconds = 0;
        finding.hosts.answers.set('host', answerAbout());
        expect(await finding.find()).to.equal(undefined);
        finding.hosts.answers.set('host', answerAbout(thing));
        expect(await finding.find({ fresh: true })).to.deep.equal(thing.contact);
      });
    });

    context('when a node has a stale replica, and is no longer among the k closest', () => {
      const former = () => {
        const finding = new Finding({ start: [9], knows: { 9: [1, 2, 3] } });
        finding.holds.set(9, hostedAt('host', { data: 'old' }).contact);
        return finding;
      };

      it('goes on to a holder', async () => {
        const finding = former();
        finding.holds.set(2, hostedAt('host', { data: 'new' }).contact);
        expect(await finding.find()).to.include({ data: 'new' });
        expect(finding.hosts.asked).to.deep.equal([]);
      });

      it('returns the answer of the host if no holder has the contact', async () => {
        const finding = former();
        finding.hosts.answers.set('host', answerAbout(hostedAt('host', { data: 'now' })));
        expect(await finding.find()).to.include({ data: 'now' });
        expect([finding.requests, finding.hosts.asked]).to.deep.equal([4, ['host']]);
      });

      for (const host of ['none', undefined] as const)
        it(`finds nothing where the host ${host ? 'has it no more' : 'is gone'}`, async () => {
          const finding = former();
          if (host) finding.hosts.answers.set('host', answerAbout());
          expect(await finding.find()).to.equal(undefined);
        });

      it('accepts the replica if that node is the host, and confirms it', async () => {
        const finding = former();
        const { transport } = finding.network.at(9).contact;
        finding.holds.set(9, finding.thing({ transport }));
        finding.hosts.answers.set('at-9', answerAbout(hostedAt('at-9')));
        expect(await finding.find()).to.deep.include({ transport });
      });
    });

    context('when holders have a set', () => {
      const isPart: ArbiterParts = ({ data }) => Array.isArray(data);

      it('merges the replies of three holders, and caches the result', async () => {
        const finding = new Finding({ start: [1, 2, 3, 4] }, union, isPart);
        for (const [distance, members] of [['a'], ['a', 'b'], ['a', 'c'], ['d']].entries())
          finding.holds.set(distance + 1, finding.thing({ data: members }));
        expect((await finding.find())?.data).to.deep.equal(['a', 'b', 'c']);
        const { requests } = finding;
        await finding.find();
        expect(finding.requests).to.equal(requests);
      });

      it('returns the set also if fewer holders have it', async () => {
        const finding = new Finding({ start: [1, 2, 3] }, union, isPart);
        finding.holds.set(2, finding.thing({ data: ['a'] }));
        expect((await finding.find())?.data).to.deep.equal(['a']);
      });
    });

    context('when no node has it', () => {
      it('resolves to undefined once the k closest have said so', async () => {
        const finding = new Finding({ start: [8], knows: { 8: [1, 2, 3] } });
        expect(await finding.find()).to.equal(undefined);
        expect(finding.asked).to.deep.equal([8, 1, 2, 3]);
      });

      it('asks 8 of the k closest, and all of them when a fresh answer is wanted', async () => {
        const start = Array.from({ length: 12 }, (_, i) => i + 1);
        const finding = new Finding({ start, k: 12 });
        expect(await finding.find()).to.equal(undefined);
        expect(finding.requests).to.equal(8);
        await finding.find({ fresh: true });
        expect(finding.requests).to.equal(8 + 12);
      });

      it('caches the miss for 5 seconds', async () => {
        const finding = new Finding({ start: [1] });
        await finding.find();
        await finding.find();
        expect(finding.requests).to.equal(1);
        await finding.runtime.advance(limits.missMs + 1);
        await finding.find();
        expect(finding.requests).to.equal(2);
      });

      it('ignores the cached miss in a fresh find', async () => {
        const finding = new Finding({ start: [1] });
        await finding.find();
        finding.holds.set(1, finding.thing());
        expect(await finding.find({ fresh: true })).to.deep.equal(finding.thing());
      });

      it('remembers nothing when no node was reached', async () => {
        const finding = new Finding({ start: [1] });
        finding.dead.add(1);
        await expectCode(finding.find(), 'ERR_NO_NODES');
        expect(finding.contacts.cache.notFoundCount).to.equal(0);
      });
    });

    context('when many ask at once', () => {
      it('runs once', async () => {
        const finding = new Finding({ start: [1, 2, 3] });
        finding.holds.set(3, finding.thing());
        const found = await finding.runtime.run(
          Promise.all(Array.from({ length: 1_000 }, () => finding.finder.find(finding.id))),
        );
        expect(new Set(found.map((each) => each?.id))).to.deep.equal(new Set([finding.id]));
        expect(finding.requests).to.equal(3);
        expect(finding.finder.size).to.equal(0);
      });
    });

    context('when a node answers with another contact than was asked for', () => {
      it('refuses it, and goes on', async () => {
        const finding = new Finding({ start: [1, 2] });
        finding.holds.set(1, contactOf('other')).set(2, finding.thing());
        expect(await finding.find()).to.deep.equal(finding.thing());
        expect(finding.refusals.map(({ code }) => code)).to.deep.equal(['ID_MISMATCH']);
        expect(finding.contacts.cache.get(contactOf('other').id)).to.equal(undefined);
      });
    });

    context('when the found contact was reported as unreachable', () => {
      const thing = hostedAt('host');
      const reported = () => {
        const finding = new Finding({ start: [1, 2] });
        finding.holds.set(1, thing.contact).set(2, thing.contact);
        finding.unreachable.recordFailure(finding.id, finding.runtime.now(), thing);
        return finding;
      };

      it('has it confirmed, and returns it if its host answers', async () => {
        const finding = reported();
        expect(await finding.find()).to.deep.equal(thing.contact);
        expect(finding.queries[0]?.freshness?.maxAgeMs).to.equal(0);
      });

      it('resolves to undefined if its host is silent, and finds it again after the quarantine', async () => {
        const finding = reported();
        finding.facts = { silence: 'all' };
        expect(await finding.find()).to.equal(undefined);
        await finding.runtime.advance(limits.quarantineFirstMs + 1);
        expect(await finding.find()).to.deep.equal(thing.contact);
      });
    });

    context('when several holders are to agree', () => {
      it('asks until that many holders have answered, and arbitrates their contacts', async () => {
        const finding = new Finding({ start: [1, 2, 3, 4], k: 4 } as LookupNetworkOptions, union);
        for (const [at, item] of [...'abcd'].entries())
          finding.holds.set(at + 1, finding.thing({ data: [item] }));
        expect(await finding.find({ agree: 3 })).to.deep.equal(finding.thing({ data: ['a', 'b', 'c'] }));
      });

      it('returns the contact also if fewer holders have it', async () => {
        const finding = new Finding({ start: [1, 2, 3] }, union);
        finding.holds.set(2, finding.thing({ data: ['b'] }));
        expect(await finding.find({ agree: 3 })).to.deep.equal(finding.thing({ data: ['b'] }));
      });

      it('counts the local replica', async () => {
        const finding = new Finding({ start: [1, 2] }, union);
        const held = EncodedContact.from(finding.thing({ data: ['a'] }));
        new Announcements(finding.contacts).storeAnnounced(held, { from: encodedNodeOf('host') });
        finding.holds.set(1, finding.thing({ data: ['b'] }));
        expect(await finding.find({ agree: 2 })).to.deep.equal(finding.thing({ data: ['a', 'b'] }));
      });

      it('asks though it is cached', async () => {
        const finding = new Finding({ start: [1, 2] }, union);
        finding.holds.set(1, finding.thing({ data: ['a'] })).set(2, finding.thing({ data: ['b'] }));
        await finding.find();
        expect(await finding.find({ agree: 2 })).to.deep.equal(finding.thing({ data: ['a', 'b'] }));
      });
    });

    context('when the signal aborts', () => {
      it('rejects with its reason, at once where it has aborted before', async () => {
        const finding = new Finding({ start: [1] });
        const controller = new AbortController();
        controller.abort('enough');
        const outcome = finding.finder.find(finding.id, { signal: controller.signal });
        expect(await outcome.catch((reason) => reason)).to.equal('enough');
        expect(finding.requests).to.equal(0);
      });

      it('ends the requests in flight when no other caller waits', async () => {
        const finding = new Finding({ start: [1, 2] });
        finding.silent.add(1).add(2);
        const controller = new AbortController();
        const outcome = finding.finder
          .find(finding.id, { signal: controller.signal })
          .catch((reason) => reason);
        await finding.runtime.advance(20);
        controller.abort('enough');
        expect(await outcome).to.equal('enough');
        await finding.runtime.advance(0);
        expect(finding.aborted).to.deep.equal([1, 2]);
        expect([finding.lookupRunner.size, finding.runtime.pendingTimers]).to.deep.equal([0, 0]);
      });
    });

    context('when the arbiter always throws', () => {
      it('returns what the holder said', async () => {
        const finding = new Finding({ start: [1] }, () => {
          throw new Error('broken');
        });
        finding.holds.set(1, finding.thing());
        expect(await finding.find()).to.deep.equal(finding.thing());
      });
    });
  });

  describe('lookup', () => {
    const lookup = (finding: Finding) => finding.finder.lookup(finding.id, {});

    it('yields each step, and ends with the one that found it', async () => {
      const finding = new Finding({ start: [8, 9], knows: { 8: [1] } });
      finding.holds.set(1, finding.thing());
      const steps = await finding.runtime.run(async () => {
        const all = [];
        for await (const step of lookup(finding)) all.push(step);
        return all;
      });
      expect(steps.map(({ hop, named, found }) => [hop, named, found])).to.deep.equal([
        [1, 1, undefined],
        [1, 0, undefined],
        [2, 0, finding.thing()],
      ]);
    });

    it('asks the network also for a local registration', async () => {
      const finding = new Finding({ start: [1] });
      finding.contacts.register(EncodedContact.from(finding.thing()));
      await finding.runtime.run(async () => {
        for await (const _ of lookup(finding));
      });
      expect(finding.requests).to.equal(1);
    });

    for (const [where, heldAt] of [
      ['before it is found', undefined],
      ['where it is found', 1],
    ] as const) {
      it(`ends the requests in flight when the loop is left ${where}`, async () => {
        const finding = new Finding({ start: [1, 2] });
        if (heldAt !== undefined) finding.holds.set(heldAt, finding.thing());
        finding.silent.add(2);
        await finding.runtime.run(async () => {
          for await (const _ of lookup(finding)) break;
        });
        expect(finding.aborted).to.deep.equal([2]);
        expect([finding.lookupRunner.size, finding.runtime.pendingTimers]).to.deep.equal([0, 0]);
      });
    }
  });
});
