// Whole clusters in virtual time: what `npm run bench -- members` measures, in small.

import { expect } from 'chai';
import {
  measureDeath,
  measureJoin,
  measureLoad,
  measureLoss,
  measurePartition,
  measureReturn,
  measureUpdate,
} from '../../../bench/members/scenarios.js';
import { membersParts as parts } from '../../support/members.js';
import { sized } from '../../support/size.js';

const seeds = Array.from({ length: sized(2, 10) }, (_, i) => i + 1);

describe('members of a cluster', () => {
  for (const members of [2, 3, 5]) {
    it(`take one of ${members} for dead within 3 s of its end`, () => {
      for (const seed of seeds) {
        const { seenAfter, falseDeaths } = measureDeath(parts, { members, seed }, 'kill');
        expect([seenAfter.length, falseDeaths]).to.deep.equal([members - 1, 0]);
        expect(Math.max(...seenAfter)).to.be.within(2_000, 3_000);
      }
    });
  }

  it('take one of 5 whose host is silent for dead within 8 s', () => {
    for (const seed of seeds) {
      const { seenAfter, falseDeaths } = measureDeath(parts, { members: 5, seed }, 'stop');
      expect([seenAfter.length, falseDeaths]).to.deep.equal([4, 0]);
      expect(Math.max(...seenAfter)).to.be.below(8_000);
    }
  });

  it('take a member back that stood still, and are taken for dead by none', () => {
    for (const members of [2, 5, sized(20, 50)]) {
      const { doubts, backMs, falseDeaths } = measureReturn(parts, { members, seed: 1 }, 15_000);
      expect([doubts, falseDeaths]).to.deep.equal([members - 1, 0]);
      expect(backMs).to.be.below(5_000);
    }
  });

  it('know a newcomer at once, and it knows them', () => {
    for (const members of [1, 5, 100]) {
      const { joinedMs, listed, bytes } = measureJoin(parts, { members, seed: 1 });
      expect(listed).to.equal(members + 1);
      expect(joinedMs).to.be.below(1_000);
      expect(bytes).to.be.below(10_000);
    }
  });

  it('hear of a change in a few rounds, all of them', () => {
    const rounds = measureUpdate(parts, { members: 100, seed: 1 });
    expect(rounds).to.have.length(99);
    expect(Math.max(...rounds)).to.be.below(7.5);
  });

  for (const seed of seeds) {
    it(`take nobody for dead that lives, where 30 % of all frames are lost (seed ${seed})`, () => {
      const { suspicions, falseDeaths } = measureLoss(parts, { members: 50, seed }, 0.3, 2);
      expect(suspicions).to.be.above(100);
      expect(falseDeaths).to.equal(0);
    });
  }

  it('are in one list again soon after a partition of 5 minutes', () => {
    const half = sized(10, 25);
    const { doubts, healedMs } = measurePartition(parts, { members: 2 * half, seed: 1 }, 5);
    expect(doubts).to.equal(2 * half * half);
    expect(healedMs).to.be.below(15_000);
  });

  it('have as much to do in a large cluster as in a small one', () => {
    const [small, large] = [100, sized(400, 1_000)].map((members) =>
      measureLoad(parts, { members, seed: 1 }),
    ) as [number, number];
    expect(large / small).to.be.within(1 / 1.5, 1.5);
    expect(large).to.be.below(5_000);
  });
});
