// @slow

import { expect } from 'chai';
import { DisgoverError } from '../../../src/base/errors.ts';
import {
  type HopsFigure,
  type HopsOptions,
  type HopsResult,
  measureHops,
} from '../../../src/testing/index.ts';
import { expectCode } from '../../support/expect-code.ts';
import { sized } from '../../support/size.ts';

const small = { nodes: sized(12, 30), k: 3, lookups: sized(30, 100), networks: 1 };
const measure = async (options: HopsOptions = {}) =>
  (await measureHops({ ...small, ...options }))[0] as HopsResult;
const twoSites = (ms: number) => [
  [2, ms],
  [ms, 2],
];
const remote = ({ lookups }: HopsResult) => lookups.filter(({ hops = 0 }) => hops > 0);

describe('measureHops', () => {
  let healthy: HopsResult;
  before(async () => {
    healthy = await measure();
  });

  it('finds every entity in a healthy network, and has a record of each lookup', () => {
    expect(healthy.found).to.equal(small.lookups);
    expect(healthy.lookups).to.have.length(small.lookups);
    expect(healthy.figures).to.have.keys('hops', 'requests', 'dials', 'bytes', 'roundTrips', 'ms', 'table');
  });

  it('counts nothing for a holder, and at least one request for each hop', () => {
    const local = healthy.lookups.filter(({ hops }) => hops === 0);
    expect(local.length).to.be.within(1, small.lookups / 2);
    for (const lookup of local) expect(lookup).to.include({ requests: 0, dials: 0, bytes: 0, ms: 0 });
    for (const { hops = 0, requests } of remote(healthy)) expect(requests).to.be.at.least(hops);
  });

  it('gives a cell the same result alone and in a sweep, and reports its progress', async () => {
    const shares: number[] = [];
    const [other, same] = await measureHops(
      { ...small, seed: [2, 1] },
      { onProgress: (share) => shares.push(share) },
    );
    expect(same).to.deep.equal(healthy);
    expect(other?.lookups).to.not.deep.equal(healthy.lookups);
    expect(shares.at(-1)).to.equal(1);
  });

  it('takes one round trip of the matrix for each request and each dial', async () => {
    const { lookups } = await measure({ latency: [[80]], alpha: 1 });
    const direct = lookups.filter(({ requests, dials = 0 }) => requests === 1 && dials <= 1);
    expect(direct).to.not.be.empty;
    for (const { dials = 0, ms, roundTrips = 0 } of direct) {
      expect(ms).to.equal(80 * roundTrips);
      // The holder of an old copy first pings its host, which may take a dial.
      expect(roundTrips - 1 - dials).to.be.oneOf([0, 1, 2]);
    }
    expect(direct.some(({ dials = 0, roundTrips }) => roundTrips === 1 + dials)).to.equal(true);
  });

  it('counts a node as found with the reply that names it', async () => {
    const result = await measure({ target: 'node', alpha: 1, hintBytes: 0, busy: 1, latency: [[80]] });
    expect(result.found).to.equal(small.lookups);
    const namedAtOnce = result.lookups.filter(({ ms }) => ms === 80);
    expect(namedAtOnce).to.not.be.empty;
    for (const lookup of namedAtOnce) expect(lookup).to.include({ hops: 1, requests: 1, dials: 0 });
  });

  it('follows lookups of absent ids to the k closest nodes', async () => {
    const { lookups, found, figures } = await measure({ absent: 4, networks: 2, nodes: 6 });
    expect(lookups.filter(({ target }) => target === 'absent').map(({ network }) => network)).to.deep.equal([
      0, 0, 1, 1,
    ]);
    expect(found).to.equal(small.lookups);
    expect(figures.recall?.mean).to.equal(1);
    expect(figures.requestsToEnd?.mean).to.be.at.least(small.k);
  });

  it('reports k replicas by default', async () => {
    const [result] = await measureHops({ model: true, nodes: 10, k: 4, lookups: 5 });
    expect(result?.cell.replicas).to.equal(4);
  });

  it('needs more hops with fewer replicas, as the model does', async () => {
    const hopsOf = async (options: object) => {
      const results = await measureHops({ ...small, ...options, replicas: [1, small.k] });
      return results.map(({ found, cell, figures }) => (found === cell.lookups && figures.hops?.mean) || 0);
    };
    for (const [few = 0, many = 0] of [await hopsOf({}), await hopsOf({ model: true })])
      expect(few).to.be.above(many).and.to.be.above(0);
  });

  it('dials dead nodes in vain', async () => {
    // In a smaller group, all nodes have links with the dead ones, and drop them at once.
    const { lookups } = await measure({ nodes: 30, dead: 0.5, alpha: 1, latency: [[80]] });
    expect(lookups.filter(({ dials = 0, requests = 0 }) => dials > requests)).to.not.be.empty;
  });

  for (const churn of [0, 1])
    it(`asks for no entity of a dead node, at a churn of ${churn}`, async () => {
      const { found } = await measure({ nodes: 20, k: 12, dead: 0.3, churn, lookups: 100 });
      expect(found).to.equal(100);
    });

  it('records the cost of lookups that lose their frames, without hops', async () => {
    const { lookups, found } = await measure({ loss: 0.9, lookups: 10 });
    const failed = lookups.filter((lookup) => !lookup.found);
    expect(failed.length)
      .to.equal(10 - found)
      .and.to.be.above(0);
    for (const lookup of failed) expect(lookup).to.have.property('ms').and.to.be.above(0);
    for (const lookup of failed) expect(lookup).to.not.have.property('hops');
  });

  it('replaces nodes under churn, and still finds the entities', async () => {
    let starts = 0;
    // Each node reads its options once.
    const arbiter = {
      get arbiterName() {
        starts++;
        return 'counting';
      },
    };
    const { found } = await measure({ nodes: 5, churn: 2, arbiter });
    expect(starts - 5).to.be.within(3, 20);
    expect(found).to.be.above(0.8 * small.lookups);
  });

  for (const attack of ['colluding', 'fresh', 'fabricating'] as const) {
    it(`misses entities if most nodes lie, ${attack}`, async () => {
      expect((await measure({ nodes: 30, adversaries: 0.7, attack, k: 2 })).found).to.be.within(
        1,
        small.lookups - 1,
      );
    });
  }

  it('needs fewer dials for a busy node', async () => {
    const { figures, lookups } = await measure({ busy: 1 });
    expect(lookups).to.have.length(small.lookups);
    expect(figures.dials?.mean).to.be.below(healthy.figures.dials?.mean as number);
  });

  it("gives the nodes the user's arbiter", async () => {
    const arbiterDefaults = <Contact>(contact: Contact) => ({ ...contact, note: 'x'.repeat(1_000) });
    const result = await measure({
      arbiter: { arbiter: (_incumbent, candidate) => candidate, arbiterDefaults },
    });
    for (const { bytes } of remote(result)) expect(bytes).to.be.above(1_000);
  });

  it('fails if long round trips split the network', async () => {
    await expectCode(measure({ nodes: 3, latency: [[60_000]] }), 'ERR_BAD_OPTION');
    await expectCode(measure({ latency: twoSites(60_000) }), 'ERR_BAD_OPTION');
  });

  it('counts time in the median round trip of the matrix', async () => {
    const { roundTripMs, lookups } = await measure({ nodes: 4, k: 1, latency: twoSites(90) });
    expect(roundTripMs).to.equal(46);
    for (const { ms = 0, roundTrips } of lookups) expect(roundTrips).to.equal(ms / 46);
  });

  it('counts the same hops for a node that asks for an entity again', async () => {
    const hops = (await measure({ nodes: 2, k: 1, lookups: 50 })).lookups.map(({ hops }) => hops);
    expect(hops).to.include(1);
    expect(hops).to.deep.equal(hops.map((_, i) => hops[i - (i % 5)]));
  });

  it('compares several paths with as many requests in flight', async () => {
    const [, ofPaths, ofAlpha] = await measureHops({ ...small, model: true, alpha: [1, 2], paths: [1, 2] });
    expect(ofPaths?.ideal).to.deep.equal(ofAlpha?.ideal);
  });

  // The sites of so few nodes differ much between networks.
  it('has intervals that hold the mean for most seeds', async () => {
    const [length, least] = sized<[number, number]>([20, 16], [100, 90]);
    const seed = Array.from({ length }, (_, i) => i + 1);
    const results = await measureHops({ nodes: 4, k: 1, lookups: 50, latency: twoSites(90), seed });
    const times = results.map(({ figures }) => figures.ms as HopsFigure);
    const all = times.reduce((sum, { mean }) => sum + mean, 0) / times.length;
    const held = times.filter(({ mean, interval = 0 }) => Math.abs(mean - all) <= interval);
    expect(held.length).to.be.at.least(least);
  });

  it('fails if the arbiter throws', async () => {
    const arbiter = () => {
      throw new DisgoverError('BAD_CLOCK', 'no clock');
    };
    await expectCode(measure({ arbiter: { arbiter } }), 'ERR_ARBITER_THREW');
  });

  // The figures are from an independent calculation. 4,000 lookups have a standard error of about 0.01 hops.
  it('gives the ideal figures of the textbook lookup, whatever fails in the cell', async () => {
    const { ideal } = await measure({ model: true, nodes: 1_000, k: 8, dead: 0.3, lookups: 200 });
    expect(ideal.hops).to.be.closeTo(1.83, 0.04);
    expect(ideal.requests).to.be.closeTo(5.3, 0.12);
    expect(ideal.roundTrips).to.be.closeTo(1.54, 0.05);
  });
});
