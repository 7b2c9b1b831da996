import { expect } from 'chai';
import { limits } from '../../../src/base/limits.js';
import { BroadcastQueue } from '../../../src/cluster/members/broadcast-queue.js';
import { claimBytes } from '../../../src/cluster/members/claim.js';
import { idOf } from '../../support/ids.js';
import { claimOn } from '../../support/members.js';

const peer = (number: number) => idOf(`peer-${number}`);
const PLENTY = 4_096;

/** How many of so many peers are told, each in its turn. */
function tell(spread: BroadcastQueue, peers: number): number {
  let told = 0;
  for (let i = 0; i < peers; i++) told += spread.take(peer(i), PLENTY).length;
  return told;
}

describe('BroadcastQueue', () => {
  it('retransmits a received claim 4 times for each power of ten of the members', () => {
    for (const [living, sends] of [
      [50, 8],
      [1_000, 16],
    ] as const) {
      const spread = new BroadcastQueue(() => living);
      spread.add(claimOn('one', 'dead', 1), idOf('teller'));
      expect(tell(spread, 49)).to.equal(sends);
      expect(spread.isEmpty).to.equal(true);
    }
  });

  it('sends its own claim to each member of a small cluster', () => {
    const spread = new BroadcastQueue(() => 50);
    spread.add(claimOn('one', 'dead', 1));
    expect(tell(spread, 49)).to.equal(49);
    expect(spread.isEmpty).to.equal(true);
  });

  it('sends a claim neither to its subject nor to members that are known to have it', () => {
    const spread = new BroadcastQueue(() => 50);
    const claim = claimOn('one', 'alive', 1);
    spread.add(claim, idOf('teller'));
    spread.knows(idOf('other'), claim);
    spread.take(peer(1), PLENTY);
    for (const id of [idOf('teller'), idOf('other'), idOf('one'), peer(1)])
      expect(spread.take(id, PLENTY)).to.deep.equal([]);
  });

  it('drops a claim that all other members have', () => {
    const spread = new BroadcastQueue(() => 3);
    spread.add(claimOn('one', 'dead', 1), idOf('teller'));
    spread.take(idOf('other'), PLENTY);
    expect(spread.isEmpty).to.equal(true);
  });

  it('replaces an older claim about a member with a newer one', () => {
    const spread = new BroadcastQueue(() => 50);
    const newer = claimOn('one', 'alive', 2);
    spread.add(claimOn('one', 'suspect', 1));
    spread.add(newer);
    expect(spread.take(peer(0), PLENTY)).to.deep.equal([newer]);
  });

  it('fills the budget with the least sent claims', () => {
    const spread = new BroadcastQueue(() => 1_000);
    const [old, fresh] = [claimOn('one', 'dead', 1), claimOn('two', 'dead', 1)];
    spread.add(old);
    spread.take(peer(0), PLENTY);
    spread.add(fresh);
    expect(spread.take(peer(1), claimBytes(fresh))).to.deep.equal([fresh]);
    expect(spread.take(peer(2), claimBytes(fresh) - 1)).to.deep.equal([]);
  });

  it('sends one correction to a member with an outdated claim', () => {
    const spread = new BroadcastQueue(() => 50);
    const claim = claimOn('one', 'alive', 2);
    spread.correct(peer(0), claim);
    expect(spread.isEmpty).to.equal(false);
    expect(spread.take(peer(1), PLENTY)).to.deep.equal([]);
    expect(spread.take(peer(0), PLENTY)).to.deep.equal([claim]);
    expect(spread.take(peer(0), PLENTY)).to.deep.equal([]);
  });

  it('keeps a bounded number of claims, and evicts the most sent ones', () => {
    const spread = new BroadcastQueue(() => 5_000);
    const first = claimOn('first', 'dead', 1);
    spread.add(first);
    spread.take(peer(0), PLENTY);
    for (let i = 0; i < limits.memberNews; i++) spread.add(claimOn(`member-${i}`, 'dead', 1));
    const kept = spread.take(peer(1), 1_000_000);
    expect(kept).to.have.length(limits.memberNews);
    expect(kept).not.to.include(first);
  });
});
