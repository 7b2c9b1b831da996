import { expect } from 'chai';
import { compareDistance } from '../../../src/base/id/distance.js';
import { limits } from '../../../src/base/limits.js';
import { EncodedContact } from '../../../src/base/wire/contact-codec.js';
import { HeldContacts } from '../../../src/dht/contacts/held-contacts.js';
import { contactOfLength, encodedNodeOf, encodedOf } from '../../support/contacts.js';
import { idOf, keyOfName } from '../../support/ids.js';

const own = keyOfName('own');

class Holder {
  now = 0;
  readonly held = new HeldContacts(
    own,
    () => this.now,
    (_incumbent, candidate) => candidate,
  );

  /** As a merging arbiter decides: items of both. */
  merge(contact: EncodedContact): void {
    const before = this.held.get(contact.id)?.contact;
    const items = [before, contact].flatMap((each) => (each?.contact.data as string[] | undefined) ?? []);
    const union = [...new Set(items)].sort();
    const sameAs = (each: EncodedContact) => String(each.contact.data) === String(union);
    const standing =
      before !== undefined && sameAs(before)
        ? before
        : sameAs(contact)
          ? contact
          : encodedOf('set', { data: union });
    this.held.announce(before, contact, standing);
  }

  /** Nothing else is there, or `standing` wins over it. */
  announce(contact: EncodedContact, standing = contact): void {
    this.held.announce(this.held.get(contact.id)?.contact, contact, standing);
  }

  dataOf(name: string): unknown {
    return this.held.get(idOf(name))?.contact.contact.data;
  }
}

/** What host `name` announces of the set. */
const partOf = (name: string, ...items: readonly string[]) =>
  EncodedContact.from({ ...encodedNodeOf(name).contact, id: idOf('set'), data: items });

const HOUR = limits.registrationMs;
const contact = encodedOf('a', { data: 1 });

describe('HeldContacts', () => {
  it('keeps an announced contact for an hour', () => {
    const holder = new Holder();
    holder.announce(contact);
    holder.now = HOUR - 1;
    expect(holder.held.get(contact.id)).to.deep.equal({ contact, ttlMs: 1 });
    holder.now = HOUR;
    expect(holder.held.get(contact.id)).to.equal(undefined);
  });

  it('frees the memory of expired contacts', () => {
    const holder = new Holder();
    holder.announce(contact);
    holder.held.bury(encodedOf('b'));
    holder.now = HOUR + 1;
    holder.held.dropExpired();
    expect([holder.held.size, holder.held.bytes, holder.held.tombstones.size]).to.deep.equal([0, 0, 0]);
  });

  it('keeps a merge as long as its longest-lived source', () => {
    for (const [first, second, seconds] of [
      [30, 60, 60],
      [30, undefined, 3_600],
    ]) {
      const holder = new Holder();
      const parts = [partOf('a', 'one'), partOf('b', 'two')] as const;
      parts[0].lifetimeSeconds = first;
      parts[1].lifetimeSeconds = second;
      for (const part of parts) holder.merge(part);
      expect(holder.held.get(idOf('set'))?.ttlMs).to.equal(1_000 * (seconds ?? 0));
    }
  });

  it('keeps it for another hour from each announce on', () => {
    const holder = new Holder();
    holder.announce(contact);
    holder.now = HOUR / 3;
    holder.announce(encodedOf('a', { data: 1 }), contact);
    expect(holder.held.get(contact.id)?.ttlMs).to.equal(HOUR);
    expect(holder.held.size).to.equal(1);
  });

  it('is not renewed by an announce that lost', () => {
    const holder = new Holder();
    holder.announce(contact);
    holder.now = HOUR / 2;
    holder.announce(encodedOf('a', { data: 0 }), contact);
    expect(holder.held.get(contact.id)?.ttlMs).to.equal(HOUR / 2);
  });

  it('does not hold a winner that it only knew from elsewhere', () => {
    const holder = new Holder();
    const cached = encodedOf('a', { data: 2 });
    holder.held.announce(cached, contact, cached);
    expect(holder.held.get(contact.id)).to.equal(undefined);
  });

  it('replaces a held contact and keeps its expiry time', () => {
    const holder = new Holder();
    holder.announce(contact);
    holder.now = HOUR / 2;
    holder.held.replace(encodedOf('a', { data: 2 }));
    expect(holder.dataOf('a')).to.equal(2);
    expect(holder.held.get(contact.id)?.ttlMs).to.equal(HOUR / 2);
    holder.held.replace(encodedOf('b'));
    expect(holder.held.size).to.equal(1);
  });

  context('when it holds a set', () => {
    it('is kept alive by each of them', () => {
      const holder = new Holder();
      for (const name of ['a', 'b', 'c']) holder.merge(partOf(name, name));
      expect(holder.dataOf('set')).to.deep.equal(['a', 'b', 'c']);
      for (let third = 0; third < 6; third++) {
        holder.now += HOUR / 3;
        holder.merge(partOf('b', 'b'));
      }
      expect(holder.dataOf('set')).to.deep.equal(['a', 'b', 'c']);
    });

    it('is kept alive by the others when one of them announces all of it', () => {
      const holder = new Holder();
      for (const name of ['a', 'b']) holder.merge(partOf(name, name));
      holder.merge(partOf('a', 'a', 'b'));
      for (let third = 0; third < 6; third++) {
        holder.now += HOUR / 3;
        holder.merge(partOf('b', 'b'));
      }
      expect(holder.dataOf('set')).to.deep.equal(['a', 'b']);
    });

    it('expires when none of them announces any more', () => {
      const holder = new Holder();
      for (const name of ['a', 'b']) holder.merge(partOf(name, name));
      holder.now = HOUR;
      expect(holder.held.get(idOf('set'))).to.equal(undefined);
      holder.merge(partOf('b', 'b'));
      expect(holder.dataOf('set')).to.deep.equal(['b']);
    });

    it('remembers no more than 128 of them', () => {
      const holder = new Holder();
      for (let i = 0; i < 130; i++) holder.merge(partOf(`host-${i}`, `item-${i}`));
      holder.now = HOUR / 2;
      holder.merge(partOf('host-0', 'item-0'));
      expect(holder.held.get(idOf('set'))?.ttlMs).to.equal(HOUR / 2);
      holder.merge(partOf('host-129', 'item-129'));
      expect(holder.held.get(idOf('set'))?.ttlMs).to.equal(HOUR);
    });
  });

  context('when a contact was withdrawn', () => {
    it('forgets it, and remembers that for an hour', () => {
      const holder = new Holder();
      holder.announce(contact);
      holder.held.bury(contact);
      expect(holder.held.get(contact.id)).to.equal(undefined);
      holder.now = HOUR - 1;
      expect(holder.held.tombstones.of(contact.id)).to.equal(contact);
      holder.now = HOUR;
      expect(holder.held.tombstones.of(contact.id)).to.equal(undefined);
      expect(holder.held.tombstones.size).to.equal(0);
    });

    it('forgets that when another is announced', () => {
      const holder = new Holder();
      holder.held.bury(contact);
      holder.announce(encodedOf('a', { data: 2 }));
      expect(holder.held.tombstones.of(contact.id)).to.equal(undefined);
    });

    it('remembers ten thousand, the last ones', () => {
      const { held } = new Holder();
      for (let i = 0; i <= limits.tombstones; i++) held.bury(encodedOf(`n${i}`));
      expect(held.tombstones.size).to.equal(limits.tombstones);
      expect(held.tombstones.of(idOf('n0'))).to.equal(undefined);
      expect(held.tombstones.of(idOf('n1'))).not.to.equal(undefined);
    });
  });

  context('when it holds as much as it may', () => {
    it('counts the bytes, and 200 for each entry', () => {
      const holder = new Holder();
      expect(holder.held.bytes).to.equal(0);
      holder.announce(contact);
      expect(holder.held.bytes).to.equal(contact.bytes.length + limits.heldEntryOverheadBytes);
      const longer = encodedOf('a', { data: 'longer' });
      holder.held.replace(longer);
      expect(holder.held.bytes).to.equal(longer.bytes.length + limits.heldEntryOverheadBytes);
      holder.announce(contact);
      holder.held.delete(contact.id);
      holder.held.delete(contact.id);
      expect([holder.held.bytes, holder.held.size]).to.deep.equal([0, 0]);
    });

    it('gives up the furthest keys first', () => {
      const holder = new Holder();
      const { length } = EncodedContact.from(contactOfLength(limits.contactBytes)).bytes;
      const most = Math.floor(limits.heldBytes / (length + limits.heldEntryOverheadBytes));
      const all = Array.from({ length: most + 1 }, (_, i) =>
        EncodedContact.from(contactOfLength(limits.contactBytes, `n${i}`)),
      );
      for (const each of all) holder.announce(each);
      expect(holder.held.bytes).to.be.at.most(limits.heldBytes);
      const closestFirst = [...all].sort((a, b) => compareDistance(own, a.key, b.key));
      const kept = closestFirst.map(({ id }) => holder.held.get(id) !== undefined);
      expect(kept.lastIndexOf(true) + 1).to.equal(holder.held.size);
      expect(holder.held.size).to.be.within(0.94 * most, most);
    });

    it('accepts only nearer contacts, and renews the held ones', () => {
      const holder = new Holder();
      const { length } = EncodedContact.from(contactOfLength(limits.contactBytes)).bytes;
      const most = Math.floor(limits.heldBytes / (length + limits.heldEntryOverheadBytes));
      const all = Array.from({ length: most + 3 }, (_, i) =>
        EncodedContact.from(contactOfLength(limits.contactBytes, `n${i}`)),
      ).sort((a, b) => compareDistance(own, a.key, b.key));
      const [nearest, ...others] = all as [EncodedContact, ...EncodedContact[]];
      const furthest = others.pop() as EncodedContact;
      for (const each of others) holder.announce(each);
      const { size } = holder.held;
      holder.announce(furthest);
      expect(holder.held.size).to.equal(size);
      holder.announce(nearest);
      expect(holder.held.size).to.equal(size + 1);
      holder.now = HOUR / 2;
      const last = others.filter(({ id }) => holder.held.get(id)).at(-1) as EncodedContact;
      holder.announce(last);
      expect(holder.held.get(last.id)?.ttlMs).to.equal(HOUR);
    });

    it('evicts expired contacts first', () => {
      const holder = new Holder();
      const longest = (i: number) => EncodedContact.from(contactOfLength(limits.contactBytes, `n${i}`));
      const most = Math.floor(limits.heldBytes / (longest(0).bytes.length + limits.heldEntryOverheadBytes));
      for (let i = 0; i < most; i++) {
        if (i === most - 1) holder.now = 1;
        holder.announce(longest(i));
      }
      holder.now = HOUR;
      holder.announce(longest(most));
      expect(holder.held.size).to.equal(2);
    });
  });
});
