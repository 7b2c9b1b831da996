// @slow

import { expect } from 'chai';
import { summaryOf } from '../../../src/cli/hops/csv.ts';
import { reportPage } from '../../../src/cli/hops/report/page.ts';
import { bestOf, tradeOffPlots } from '../../../src/cli/hops/report/trade-off.ts';
import { terminalLines } from '../../../src/cli/hops/terminal.ts';
import type { Traffic } from '../../../src/testing/hops/traffic.ts';
import { type HopsResult, measureHops } from '../../../src/testing/index.ts';

const origin = { version: '1.2.3', command: 'disgover hops' };
const small = { nodes: 14, lookups: 20, networks: 1, k: 8, replicas: 2 };
const mean = (result: HopsResult | undefined, name: keyof Traffic) => result?.traffic?.[name]?.mean as number;

describe('the traffic of a cell', () => {
  let results: HopsResult[];
  before(async () => {
    results = await measureHops({ ...small, replicas: [2, 8], upkeep: 5 });
  });

  it('grows with the replicas', () => {
    for (const name of ['registerBytes', 'upkeepBytes'] as const)
      expect(mean(results[1], name), name).to.be.above(mean(results[0], name));
  });

  it('grows with k', async () => {
    const [narrow] = await measureHops({ ...small, k: 3, upkeep: 5 });
    for (const name of ['joinBytes', 'upkeepBytes'] as const)
      expect(mean(results[0], name), name).to.be.above(mean(narrow, name));
  });

  it('has the upkeep only on request, which changes no lookup', async () => {
    const [plain] = await measureHops(small);
    expect(plain?.traffic).to.have.keys('joinBytes', 'registerBytes');
    expect(plain?.lookups).to.deep.equal(results[0]?.lookups);
  });

  it('stays the same under a churn that replaces no node, and grows with real churn', async () => {
    const [none, heavy] = await measureHops({ ...small, upkeep: 5, churn: [1e-6, 4] });
    expect(mean(none, 'upkeepBytes')).to.equal(mean(results[0], 'upkeepBytes'));
    expect(mean(heavy, 'upkeepBytes')).to.be.above(1.2 * mean(none, 'upkeepBytes'));
    expect(heavy?.found).to.be.above(15);
  });

  it('grows as refresh and republishing get more frequent', async () => {
    for (const often of [{ refresh: 2 }, { republish: 2.5 }]) {
      const [result] = await measureHops({ ...small, upkeep: 5, ...often });
      expect(mean(result, 'upkeepBytes')).to.be.above(1.1 * mean(results[0], 'upkeepBytes'));
    }
  });

  it('has an interval for the upkeep of several networks', async () => {
    const [result] = await measureHops({ ...small, nodes: 6, upkeep: 1, networks: 2 });
    expect(result?.traffic?.upkeepBytes?.interval).to.be.above(0);
  });

  it('is plotted against the time of a lookup, where the best settings have letters', () => {
    const [plot, ...others] = tradeOffPlots(results);
    expect([others, plot?.notes?.[0]]).to.deep.equal([[], 'A: replicas 2']);
    expect(reportPage(results, origin)).to.include('Cost against latency');
    const settings = [
      [1, 9],
      [2, 5],
      [3, 6],
      [4, 1],
      [5, 2],
    ].map(([x = 0, y = 0]) => ({ x, y, name: '', isReliable: x !== 4 }));
    expect(bestOf(settings).map(({ x }) => x)).to.deep.equal([1, 2, 5]);
  });

  it('is in the tables, the plots, and the last columns of the summary', () => {
    expect(terminalLines(results, origin).join('\n')).to.match(/^upkeep bytes\/min +\d/m);
    expect(reportPage(results, origin)).to.include('upkeep (kB per node and minute)');
    const [names = [], row = []] = [...summaryOf(results, origin)].map((line) => line.split(','));
    expect(names[names.indexOf('upkeep') - 1]).to.equal('round_trips_ideal');
    expect(Number(row[names.indexOf('upkeep_bytes_mean')])).to.be.closeTo(
      mean(results[0], 'upkeepBytes'),
      1e-4,
    );
  });
});

describe('dead nodes that are silent', () => {
  it('make lookups slower than those that refuse connections', async () => {
    const [refused, silent] = await measureHops({
      nodes: 40,
      k: 4,
      // Parallel requests would hide most of the difference.
      alpha: 1,
      lookups: 50,
      networks: 1,
      dead: 0.3,
      failure: ['refused', 'silent'],
    });
    expect(silent?.figures.ms?.mean).to.be.above(1.2 * (refused?.figures.ms?.mean as number));
  });
});
