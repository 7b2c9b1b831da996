import { expect } from 'chai';
import type { ContactId } from '../../../../../src/base/id/contact-id.ts';
import { limits } from '../../../../../src/base/limits.ts';
import { unconfirmedCopy } from '../../../../../src/dht/entities/contacts/copy.ts';
import { type Entry, Grants } from '../../../../../src/dht/entities/holder/readers/grants.ts';
import type { Reader } from '../../../../../src/dht/entities/holder/readers/reader.ts';
import { stateOf } from '../../../../../src/dht/entities/holder/readers/state.ts';
import { encodedOf } from '../../../../support/contacts.ts';

const host = encodedOf('host').id;
const state = stateOf([unconfirmedCopy(encodedOf('db'), Infinity, { stamp: 1, host })], false);
const newReader = (): Reader => ({ reach: undefined, notify() {} });
const reader = newReader();
/** More ids than either room takes. */
const FLOOD = 120_000;

function setUp() {
  const ended: string[] = [];
  const grants = new Grants((id) => void ended.push(id));
  const add = (id: string, isWatched: boolean, by = reader) => {
    grants.makeRoom(0);
    return grants.add(id as ContactId, state, by, isWatched);
  };
  const entryOf = (id: string) => grants.entryOf(id as ContactId) as Entry;
  return { grants, ended, add, entryOf };
}

describe('the grants of a holder', () => {
  it('end the oldest when finds fill their room, and forget none without its notice', () => {
    const { grants, ended, add, entryOf } = setUp();
    let mostBytes = 0;
    for (let i = 0; i < FLOOD; i++) {
      add(`cold-${i}`, false);
      mostBytes = Math.max(mostBytes, grants.bytesOfFinds);
    }
    expect(mostBytes).to.be.within(0.99 * limits.findGrantBytes, limits.findGrantBytes);
    expect(ended.every((id, i) => id === `cold-${i}`)).to.equal(true);
    expect(ended.length + [...grants.entries()].length).to.equal(FLOOD);
    expect(entryOf(`cold-${FLOOD - 1}`)).to.not.equal(undefined);
  });

  it('keep watches and names in use through a flood of finds, and take new watches during it', () => {
    const { ended, add, entryOf } = setUp();
    add('watched', true);
    add('used', false);
    entryOf('used').usedUntil = 1;
    for (let i = 0; i < FLOOD; i++) add(`cold-${i}`, false);
    expect(ended.filter((id) => !id.startsWith('cold'))).to.deep.equal([]);
    expect(add('late', true)).to.include({ isWatched: true });
  });

  it('end names in use too, if those alone fill the room', () => {
    const { grants, add, entryOf } = setUp();
    for (let i = 0; i < FLOOD / 3; i++) {
      add(`used-${i}`, false);
      entryOf(`used-${i}`).usedUntil = 1;
    }
    expect(grants.bytesOfFinds).to.be.at.most(limits.findGrantBytes);
  });

  it('decline a watch when the room of watches is full, and still take finds', () => {
    const { grants, ended, add } = setUp();
    for (let i = 0; i < FLOOD; i++) add(`watched-${i}`, true);
    expect(grants.bytesOfWatches).to.be.within(0.99 * limits.watchGrantBytes, limits.watchGrantBytes);
    expect([add('late', true), ended]).to.deep.equal([undefined, []]);
    expect(add('watched-0', true)).to.include({ isWatched: true });
    expect(add('found', false)).to.include({ isWatched: false });
  });

  it('are one for each reader of an id, and leave nothing behind', () => {
    const { grants, ended, add, entryOf } = setUp();
    const [other, third] = [newReader(), newReader()];
    expect(add('db', false)).to.equal(add('db', true));
    add('db', false, other);
    add('db', true, third);
    expect(grants.entriesOfHost(host)).to.deep.equal([entryOf('db')]);
    grants.end(entryOf('db'), (grant) => grant.reader === other);
    expect([ended.length, grants.bytesOfFinds]).to.deep.equal([1, 0]);
    grants.end(entryOf('db'));
    expect([ended.length, grants.bytesOfWatches, entryOf('db')]).to.deep.equal([3, 0, undefined]);
    expect(grants.entriesOfHost(host)).to.deep.equal([]);
  });
});
