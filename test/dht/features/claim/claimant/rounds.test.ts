import { expect } from 'chai';
import { type HostCopy, unconfirmedCopy } from '../../../../../src/dht/entities/contacts/copy.js';
import {
  afterFind,
  countVotes,
  type Tally,
  type VoteKind,
} from '../../../../../src/dht/features/claim/claimant/rounds.js';
import { hostedAt } from '../../../../support/asked-hosts.js';

const contact = hostedAt('host');
const copyOf = (stamp: number, leaseMs?: number): HostCopy =>
  unconfirmedCopy(contact, Infinity, { stamp, leaseMs });
/** The host has been silent since the time 0, and voters have named `stamp` then. */
const at = (findStartedAt: number, stamp = 7) => ({
  findStartedAt,
  deadAfterMs: 5_000,
  newestRegistration: { stamp, firstSeenAt: 0 },
});

describe('the step of a claim after a find', () => {
  const silent = (copy: HostCopy) => ({ type: 'silent', copy, silentSince: 0 }) as const;

  it('is to lose to a living owner', () => {
    expect(afterFind({ type: 'living', contact }, at(60_000))).to.deep.equal({
      type: 'lose',
      owner: contact,
    });
  });

  it('is to wait for a silent host, unless the find has started after `deadAfterMs`', () => {
    const copy = copyOf(7);
    expect(afterFind(silent(copy), at(4_999))).to.deep.equal({ type: 'awaitHost', copy, until: 5_000 });
    expect(afterFind(silent(copy), at(5_000))).to.deep.equal({
      type: 'ballot',
      dead: { stamp: 7, owner: copy },
    });
  });

  it("is to wait for the owner's lease, if that is longer", () => {
    expect(afterFind(silent(copyOf(7, 13_000)), at(5_000))).to.include({ type: 'awaitHost', until: 13_000 });
    expect(afterFind(silent(copyOf(7, 2_000)), at(2_000))).to.include({ type: 'awaitHost', until: 5_000 });
  });

  it('is to find again if voters have just named a later copy than that of the dead host', () => {
    const timing = { ...at(5_000), newestRegistration: { stamp: 8, firstSeenAt: 4_000 } };
    expect(afterFind(silent(copyOf(7)), timing)).to.deep.equal({ type: 'findAgain' });
  });

  it('is to search only briefly for a later copy if pledges protect its owner', () => {
    const copy = copyOf(7, 5_000);
    const pledged = { type: 'pledged', copy, silentSince: 0 } as const;
    const timingAt = (ms: number) => ({ ...at(ms, 8), pledgedSearchMs: 100 });
    expect(afterFind(pledged, timingAt(99))).to.deep.equal({ type: 'findAgain' });
    expect(afterFind(pledged, timingAt(100))).to.deep.include({ dead: { stamp: 8, owner: copy } });
    expect(afterFind({ type: 'none' }, timingAt(100))).to.deep.equal({ type: 'ballot', dead: { stamp: 8 } });
  });

  it('counts a copy that finds miss as dead only after `deadAfterMs`', () => {
    expect(afterFind({ type: 'none' }, at(4_999))).to.deep.equal({ type: 'ballot', dead: { stamp: 0 } });
    expect(afterFind({ type: 'none' }, at(5_000))).to.deep.equal({ type: 'ballot', dead: { stamp: 7 } });
  });

  it("never takes an id that the cluster's list has", () => {
    expect(afterFind({ type: 'listed', contact }, at(4_999))).to.deep.equal({ type: 'findAgain' });
    expect(afterFind({ type: 'listed', contact }, at(5_000))).to.deep.equal({ type: 'lose', owner: contact });
  });
});

describe('the count of a ballot', () => {
  const cases: [votes: string, kindOfBallot: '' | 'of a take-over' | 'of the k closest', tally: Tally][] = [
    ['grants grants grants', '', 'granted'],
    ['grants grants grants', 'of a take-over', 'needsQuorum'],
    ['grants grants silent', '', 'needsQuorum'],
    ['grants silent silent', '', 'needsQuorum'],
    ['silent silent silent', '', 'undecided'],
    ['grants grants unsure', '', 'granted'],
    ['grants unsure unsure', '', 'changing'],
    ['unsure silent silent', '', 'changing'],
    ['grants grants abstains', '', 'granted'],
    ['grants abstains abstains', '', 'abstained'],
    ['grants grants silent', 'of the k closest', 'granted'],
    ['grants grants silent silent', 'of the k closest', 'undecided'],
  ];
  for (const [votes, kindOfBallot, tally] of cases)
    it(`${kindOfBallot} is ${tally} with: ${votes}`.trim(), () => {
      const voteKinds = votes.split(' ') as VoteKind[];
      const options = {
        isTakeOver: kindOfBallot === 'of a take-over',
        allClosestNodesVote: kindOfBallot === 'of the k closest',
      };
      expect(countVotes(voteKinds, options)).to.equal(tally);
    });
});
