import { expect } from 'chai';
import { RefreshState } from '../../../src/dht/routing/refresh-state.js';
import { keyAtDistance, keyOfName } from '../../support/ids.js';

const own = keyOfName('own');
const inBucket = (index: number) => keyAtDistance(own, 1n << BigInt(index));

const age = () => 900;

describe('Refresh', () => {
  it('names every bucket as far as the furthest neighbour, when none was filled', () => {
    expect(new RefreshState(own).stale(253, 0, age)).to.deep.equal([255, 254, 253]);
    expect(new RefreshState(own).stale(256, 0, age)).to.deep.equal([]);
  });

  it('names none that was filled within the time', () => {
    const refresh = new RefreshState(own);
    refresh.filled(255, 100);
    expect(refresh.stale(254, 1_000, age)).to.deep.equal([254]);
    expect(refresh.stale(254, 1_001, age)).to.deep.equal([255, 254]);
  });

  it('names none that was filled once, and looked up within the time', () => {
    const refresh = new RefreshState(own);
    refresh.filled(255, 100);
    refresh.lookedUp(inBucket(255), 500);
    expect(refresh.stale(255, 1_400, age)).to.deep.equal([]);
  });

  it('names one that was looked up, and never filled', () => {
    const refresh = new RefreshState(own);
    refresh.lookedUp(inBucket(255), 500);
    expect(refresh.stale(255, 500, age)).to.deep.equal([255]);
  });

  it('names one that has lost an entry', () => {
    const refresh = new RefreshState(own);
    refresh.filled(255, 100);
    refresh.lost(255);
    expect(refresh.stale(255, 100, age)).to.deep.equal([255]);
  });

  it('names all again once they are forgotten', () => {
    const refresh = new RefreshState(own);
    refresh.filled(255, 100);
    refresh.filled(254, 100);
    refresh.forgetFilled();
    expect(refresh.stale(254, 100, age)).to.deep.equal([255, 254]);
  });

  it('knows whether our neighbours were looked for', () => {
    const refresh = new RefreshState(own);
    expect(refresh.hasRunSelfLookup).to.equal(false);
    refresh.lookedUp(own, 100);
    expect(refresh.hasRunSelfLookup).to.equal(true);
  });

  it('knows when a bucket was looked up', () => {
    const refresh = new RefreshState(own);
    refresh.lookedUp(own, 1);
    refresh.lookedUp(inBucket(7), 5);
    expect([refresh.lookedUpAt(7), refresh.lookedUpAt(8)]).to.deep.equal([5, undefined]);
  });
});
