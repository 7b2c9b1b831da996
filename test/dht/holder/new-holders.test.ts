import { expect } from 'chai';
import { compareDistance } from '../../../src/base/id/distance.js';
import type { EncodedContact } from '../../../src/base/wire/contact-codec.js';
import { type Changes, newHoldersOf } from '../../../src/dht/holder/new-holders.js';
import { contactAtDistance, encodedOf } from '../../support/contacts.js';
import { keyOfName } from '../../support/ids.js';

const target = keyOfName('thing');
const thing = encodedOf('thing');
const K = 3;
/** Nodes by their distance to the key of the contact. */
const nodes = new Map([0, 1, 2, 3, 4, 5, 6, 7].map((far) => [far, contactAtDistance(target, far)]));
const at = (far: number) => nodes.get(far) as EncodedContact;

interface Case {
  /** The distances of the nodes that there are now. */
  readonly live: readonly number[];
  readonly joined?: readonly number[];
  readonly settling?: readonly number[];
  readonly gone?: readonly number[];
  /** The node that hosts the entity, where it is one of them. */
  readonly host?: number;
  readonly senderCount?: number;
}

/** Which node hands the contact to which: `1>4`. */
function handedBy({ live, joined = [], settling = [], gone = [], host, senderCount }: Case): string[] {
  const idsOf = (places: readonly number[]) => new Set(places.map((far) => at(far).id));
  const changes: Changes = {
    joinedIds: idsOf(joined),
    settlingIds: idsOf(settling),
    departedKeys: gone.map((far) => at(far).key),
  };
  const contact = host === undefined ? thing : encodedOf('thing', { transport: at(host).contact.transport });
  const former = live.filter((far) => !joined.includes(far));
  return former.flatMap((own) => {
    const others = live.filter((far) => far !== own).map(at);
    const closest = others.sort((a, b) => compareDistance(target, a.key, b.key)).slice(0, K);
    const heirs = newHoldersOf(contact, at(own), closest, K, changes, senderCount);
    return heirs.map((heir) => `${own}>${live.find((far) => at(far) === heir)}`);
  });
}

describe('newHoldersOf', () => {
  it('names no node if nothing has changed near the key', () => {
    expect(handedBy({ live: [1, 2, 3, 4] })).to.deep.equal([]);
    expect(handedBy({ live: [1, 2, 3, 4, 7], joined: [7] })).to.deep.equal([]);
    expect(handedBy({ live: [1, 2, 3, 4], gone: [7] })).to.deep.equal([]);
  });

  it('lets only the closest holder hand over to a newcomer', () => {
    expect(handedBy({ live: [1, 2, 4, 5], joined: [5] })).to.deep.equal([]);
    expect(handedBy({ live: [1, 4, 5, 6], joined: [5] })).to.deep.equal(['4>5']);
    expect(handedBy({ live: [1, 2, 3, 7], joined: [3] })).to.deep.equal(['2>3']);
  });

  it('lets one holder hand over to the node that replaces a lost holder', () => {
    expect(handedBy({ live: [1, 3, 4, 5], gone: [2] }))
      .to.include('1>4')
      .and.not.include('3>4');
    expect(handedBy({ live: [1, 6, 7], gone: [2, 3] })).to.include.members(['1>6', '1>7']);
  });

  it('hands over only to the newcomer if it replaces a lost holder', () => {
    expect(handedBy({ live: [1, 2, 3, 6], joined: [3], gone: [5] })).to.deep.equal(['2>3']);
  });

  it('lets the holder that a newcomer has pushed out hand over, if no other is as close to it', () => {
    expect(handedBy({ live: [1, 2, 6, 7], joined: [6] })).to.include('7>6');
  });

  it('does not choose a sender that has only just joined', () => {
    expect(handedBy({ live: [1, 4, 5, 6], joined: [5], settling: [4] })).to.deep.equal(['1>5', '6>5']);
  });

  it('chooses another sender if the closest holder is the host', () => {
    expect(handedBy({ live: [1, 4, 5, 6], joined: [5], host: 4 })).to.deep.equal(['1>5', '6>5']);
  });

  it('chooses several senders on request', () => {
    expect(handedBy({ live: [1, 4, 5, 6], joined: [5], senderCount: 3 })).to.deep.equal([
      '1>5',
      '4>5',
      '6>5',
    ]);
  });

  it('hands over to every newcomer if there are fewer than k nodes', () => {
    expect(handedBy({ live: [1, 6], joined: [6] })).to.deep.equal(['1>6']);
  });
});
