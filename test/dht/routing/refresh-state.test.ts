import { expect } from 'chai';
import { RefreshState } from '../../../src/dht/routing/refresh-state.js';
import { keyAtDistance, keyOfName } from '../../support/ids.js';

const own = keyOfName('own');
const inBucket = (index: number) => keyAtDistance(own, 1n << BigInt(index));

const age = () => 900;

describe('RefreshState', () => {
  it('lists every bucket down to that of the furthest neighbour as stale, if none was filled', () => {
    expect(new RefreshState(own).stale(253, 0, age)).to.deep.equal([255, 254, 253]);
    expect(new RefreshState(own).stale(256, 0, age)).to.deep.equal([]);
  });

  it('does not list a recently filled bucket', () => {
    const refresh = new RefreshState(own);
    refresh.filled(255, 100);
    expect(refresh.stale(254, 1_000, age)).to.deep.equal([254]);
    expect(refresh.stale(254, 1_001, age)).to.deep.equal([255, 254]);
  });

  it('does not list a filled bucket that had a recent lookup', () => {
    const refresh = new RefreshState(own);
    refresh.filled(255, 100);
    refresh.lookedUp(inBucket(255), 500);
    expect(refresh.stale(255, 1_400, age)).to.deep.equal([]);
  });

  it('lists a bucket that had a lookup, but was never filled', () => {
    const refresh = new RefreshState(own);
    refresh.lookedUp(inBucket(255), 500);
    expect(refresh.stale(255, 500, age)).to.deep.equal([255]);
  });

  it('lists a bucket that has lost an entry', () => {
    const refresh = new RefreshState(own);
    refresh.filled(255, 100);
    refresh.lost(255);
    expect(refresh.stale(255, 100, age)).to.deep.equal([255]);
  });

  it('lists all buckets again after forgetFilled', () => {
    const refresh = new RefreshState(own);
    refresh.filled(255, 100);
    refresh.filled(254, 100);
    refresh.forgetFilled();
    expect(refresh.stale(254, 100, age)).to.deep.equal([255, 254]);
  });

  it('knows when a bucket was looked up', () => {
    const refresh = new RefreshState(own);
    refresh.lookedUp(own, 1);
    refresh.lookedUp(inBucket(7), 5);
    expect([refresh.lookedUpAt(7), refresh.lookedUpAt(8)]).to.deep.equal([5, undefined]);
  });
});
