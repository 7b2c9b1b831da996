import { expect } from 'chai';
import { asMerge, type Copy } from '../../../../src/dht/entities/contacts/copy.ts';
import { FindTally, type TallyOptions } from '../../../../src/dht/entities/reader/find-tally.ts';
import { AskedHosts, hostedAt } from '../../../support/asked-hosts.ts';
import { contactAtDistance } from '../../../support/contacts.ts';

const world = new AskedHosts();
const copy = world.copy(hostedAt('host'), 0);
const silent: Copy = { ...copy, silent: 'host' };
const at = (distance: number) => contactAtDistance(copy.contact.key, distance);

function tallyOf(options: Partial<TallyOptions> = {}): FindTally {
  const usual = { key: copy.contact.key, replicas: 4, agree: 1 };
  return new FindTally(world.contacts.values, { ...usual, ...options });
}

/** Adds the answers of holders, the closest first. Returns whether each has ended the find. */
const addResponses = (tally: FindTally, ...copies: readonly (Copy | undefined)[]) =>
  copies.map((each, i) => tally.add(at(i + 1), 'holder', each));

describe('FindTally', () => {
  it('ends with the first confirmed copy, although closer nodes lack it', () => {
    const tally = tallyOf();
    expect(addResponses(tally, undefined, undefined, copy)).to.deep.equal([false, false, true]);
    expect(tally.confirmedCopies()).to.deep.equal([copy]);
  });

  it('waits for three holders of a set', () => {
    const merge = asMerge(copy);
    expect(addResponses(tallyOf(), merge, merge, merge)).to.deep.equal([false, false, true]);
  });

  it('counts a holder once, however often it answers', () => {
    const tally = tallyOf({ agree: 2 });
    expect([1, 1, 2].map((i) => tally.add(at(i), 'holder', copy))).to.deep.equal([false, false, true]);
  });

  it('takes the second answer of a holder whose host was silent at first', () => {
    const tally = tallyOf();
    expect([silent, copy].map((each) => tally.add(at(1), 'holder', each))).to.deep.equal([false, true]);
    expect(tally.confirmedCopies()).to.deep.equal([copy]);
  });

  it('takes the copy of a node that is no holder as a hint', () => {
    const tally = tallyOf();
    expect(tally.add(at(9), 'other', copy)).to.equal(false);
    expect([tally.confirmedCopies(), tally.nonHolderCopies]).to.deep.equal([[], [copy]]);
  });

  it('keeps only the latest version of a host, even if the arbiter prefers an earlier one', () => {
    const tally = tallyOf({ agree: 2 });
    const later = { ...copy, stamp: 2 };
    addResponses(tally, world.copy(hostedAt('host', { clock: 9 }), 0, { stamp: 1 }), later);
    expect(tally.confirmedCopies()).to.deep.equal([later]);
  });

  it('takes our registration in place of the copies that holders have of it', () => {
    const own = world.copy(hostedAt('own'), 0);
    const tally = tallyOf();
    addResponses(tally, world.copy(hostedAt('own', { clock: 9 }), 0, { stamp: 5 }), copy);
    expect(tally.confirmedCopies(own)).to.deep.equal([own, copy]);
  });

  it("keeps a silent host's copy only if half of the closest nodes hold it", () => {
    const [half, fewer] = [tallyOf(), tallyOf()];
    expect(addResponses(half, silent, undefined, undefined, silent, undefined)).not.to.include(true);
    addResponses(fewer, silent, undefined, undefined, undefined, silent);
    expect([
      half.widelyHeldSilentCopies[0],
      half.confirmedCopies(),
      fewer.widelyHeldSilentCopies,
    ]).to.deep.equal([silent, [], []]);
  });

  it('does not expect the copy at nodes that its host cannot dial', () => {
    const tally = tallyOf();
    const transport = { type: 'ws', host: 'other', port: 1 };
    for (const i of [2, 3, 4])
      tally.add(contactAtDistance(copy.contact.key, i, { transport }), 'holder', undefined);
    addResponses(tally, silent);
    expect(tally.widelyHeldSilentCopies).to.deep.equal([silent]);
  });

  it("counts the holders that have a silent host's copy", () => {
    const tally = tallyOf({ replicas: 3 });
    addResponses(tally, silent, undefined);
    expect(tally.countHolders([1, 2, 3].map(at), [])).to.include({
      count: 3,
      unanswered: 1,
      withSilentCopy: 1,
    });
  });
});
