import { expect } from 'chai';
import { summaryOf } from '../../../src/cli/hops/csv.js';
import { reportPage } from '../../../src/cli/hops/report/page.js';
import { terminalLines } from '../../../src/cli/hops/terminal.js';
import type { Traffic } from '../../../src/testing/hops/traffic.js';
import { type HopsResult, measureHops } from '../../../src/testing/index.js';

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
