// @slow

import { expect } from 'chai';
import type { Browser, Page, Worker } from 'playwright-core';
import type { Agent } from '../../../src/agent/index.ts';
import type { Contact, LookupTrace, RoutingHealth } from '../../../src/index.ts';
import { assertArbiter } from '../../../src/testing/index.ts';
import { launchChromium } from '../../support/chromium.ts';
import { importArbiter } from '../../support/import-arbiter.ts';
import { sample } from '../../support/manual.ts';
import { needs } from '../../support/needs.ts';
import { readInRoot } from '../../support/programs.ts';
import { until } from '../../support/until.ts';
import { start } from '../http/running-agent.ts';

const markup = '<img src=x onerror=alert(1)>';

/** Runs in the thread of the nodes, and keeps what their `trace` returns. */
const KEEP_TRACES = `{
  const prototype = Object.getPrototypeOf([...nodes.values()][0]);
  const { trace } = prototype;
  prototype.trace = async function (...args) {
    return (globalThis.lastTrace = { asker: this.id, ...(await trace.apply(this, args)) });
  };
  undefined;
}`;

describe('the explorer', () => {
  let agent: Agent;
  let browser: Browser;
  let page: Page;
  let network: Worker;
  const faults: string[] = [];
  const requests: string[] = [];

  const part = (name: string) => page.getByRole('region', { name });
  const press = (name: string) => page.getByRole('button', { name, exact: true }).first().press('Enter');
  const steps = () => page.getByLabel('Steps').getByRole('listitem');
  const lastTrace = () => network.evaluate<LookupTrace & { asker: string }>('lastTrace');
  const host = () => page.locator('.outcome .host button').innerText();
  const attributes = (selector: string, name: string) =>
    page.locator(selector).evaluateAll((all, key) => all.map((one) => one.getAttribute(key)), name);

  async function find(name: string, { registers = true } = {}) {
    await page.getByLabel('Name', { exact: true }).fill(name);
    if (registers) await press('Register');
    if (registers) await page.getByText('has registered the name').waitFor();
    await press('Find');
    await page.getByText(`looks for ${name}`).waitFor();
  }

  /** Resolves to the contacts that the find, the cache and the k-bucket end with. */
  async function paste(source: string, ...inputs: [object, object]): Promise<Contact[]> {
    await page.getByLabel('Your own').check();
    await page.getByLabel('Your arbiter').fill(source);
    for (const [i, data] of inputs.entries())
      await page.getByLabel(`Node ${'AB'[i]} registers`).fill(JSON.stringify({ data }));
    await page.locator('#conflict[aria-busy=false]').waitFor();
    const kept = await page.locator('#conflict .thirds > :last-child pre').allTextContents();
    expect(kept, (await page.locator('#conflict .fault').allTextContents()).join()).to.have.length(3);
    return kept.map((text) => JSON.parse(text));
  }

  before(async function () {
    needs(this, 'chromium');
    const tokens = [{ token: 'a-token-of-this-test', scopes: ['read'] }] as const;
    agent = await start({ http: { host: '127.0.0.1', port: 0, tokens } });
    browser = await launchChromium();
    page = await browser.newPage({ viewport: { width: 1_280, height: 800 }, reducedMotion: 'reduce' });
    page.setDefaultTimeout(150_000);
    page.on('pageerror', ({ message }) => faults.push(message));
    page.on('request', (request) => requests.push(request.url()));
    [network] = await Promise.all([page.waitForEvent('worker'), page.goto(`${agent.http}/explorer`)]);
    await page.getByText('Found in').waitFor();
    await network.evaluate(KEEP_TRACES);
  });

  afterEach(() => expect(faults.splice(0)).to.deep.equal([]));
  after(() => Promise.all([browser?.close(), agent?.close()]));

  it('opens on a lookup of several hops among 100 nodes, which can be replayed', async () => {
    await page.getByText(/Found in [3-9] hops/).waitFor();
    expect(await page.locator('#lookup .dot').count()).to.equal(100);
    const count = await steps().count();
    await press('Back');
    expect([await steps().count(), await page.locator('.arrow').count()]).to.eql([count - 1, count - 1]);
    await press('Next');
    await page.getByText(`step ${count} of ${count}`).waitFor();
  });

  it('draws what `trace` returns', async () => {
    await find('printer');
    const { asker, steps: traced, hops } = await lastTrace();
    await page.getByText(`Found in ${hops} hop`).waitFor();
    expect(await attributes('.arrow', 'data-to')).to.eql(traced.map(({ id }) => id));
    expect(await attributes('.arrow', 'data-from')).to.eql(traced.map(({ toldBy }) => toldBy ?? asker));
    for (const [index, { id, hop, distanceBits, named, found }] of traced.entries()) {
      expect(await attributes(`#lookup [data-shared="${256 - distanceBits}"] .dot`, 'data-id')).to.include(
        id,
      );
      expect(await steps().nth(index).textContent())
        .to.include(`Hop ${hop}: FIND-NODE to ${atob(id)}`)
        .and.include(`< 2${distanceBits}`)
        .and.include(found ? 'returns the contact' : `names ${named} node`);
    }
    expect(await attributes('.holder.on-way', 'data-id')).to.eql([traced.at(-1)?.id]);
  });

  it('answers a second find from the cache, and says when a name is absent', async () => {
    await find('scanner');
    await press('Find');
    await page.getByText('Found in the cache').waitFor();
    await press('Skip the cache');
    await page.getByText(/Found in \d hop/).waitFor();
    await find('absent', { registers: false });
    await page.getByText('Not found.').waitFor();
  });

  it('caches a name that is registered after it was not found', async () => {
    await find('late', { registers: false });
    await page.getByText('Not found.').waitFor();
    await find('late');
    await page.getByText(/Found in \d hop/).waitFor();
    await press('Find');
    await page.getByText('Found in the cache').waitFor();
  });

  it('looks up the name that was last registered, from a chosen node', async () => {
    await page.getByLabel('Name', { exact: true }).fill('cart');
    await press('Register');
    await page.getByText('has registered the name').waitFor();
    await page.locator(`#lookup [data-id="${btoa('n9')}"]`).click();
    await page.getByText('Inside n9').waitFor();
    await press('Look up from here');
    await page.getByText('looks for cart').waitFor();
  });

  it('says how long a name may be', async () => {
    await page.getByLabel('Name', { exact: true }).fill('n'.repeat(300));
    await press('Find');
    await page.getByText('A name can have at most 255 bytes').waitFor();
  });

  it('shows the routing table of a node that is clicked', async () => {
    await page.locator(`#lookup [data-id="${btoa('n7')}"]`).click();
    await page.getByText('Inside n7').waitFor();
    const routing = `nodes.get(btoa('n7')).routing`;
    const contacts = await network.evaluate<Contact[]>(`${routing}.contacts()`);
    const { buckets } = await network.evaluate<RoutingHealth>(`${routing}.health()`);
    expect(await attributes('#node .known', 'data-id')).to.have.members(contacts.map(({ id }) => id));
    for (const { index, size } of buckets)
      expect(await page.locator(`#node [data-shared="${255 - index}"] .known`).count()).to.equal(size);
    expect(await page.locator('.buckets tr:has(td)').allTextContents()).to.have.members(
      contacts.map(
        ({ id, data, transport }) =>
          `${atob(id)} ${id}${JSON.stringify(data)}memory://${Object(transport).host}:6742`,
      ),
    );
  });

  it('finds a name at another node after the one that had it was killed', async () => {
    await find('database');
    const holder = (await lastTrace()).steps.at(-1)?.id as string;
    await press(atob(holder));
    await page.getByText(`Inside ${atob(holder)}:`).waitFor();
    await press('Kill it, and look up again');
    await page.getByText('stop asking it').waitFor();
    await page.getByText(/Found in \d hop/).waitFor();
    expect(await attributes('#lookup .dead', 'data-id')).to.eql([holder]);
    expect((await lastTrace()).steps.at(-1)?.id).to.not.equal(holder);
  });

  it('draws the notice of a changed address, from the holder that has answered to the reader', async () => {
    await find('shop');
    const { asker, steps: traced } = await lastTrace();
    const [holder, name] = [traced.at(-1)?.id as string, await host()];
    await press('Change its address');
    await page.getByText(`Notice from ${atob(holder)} to ${atob(asker)} about shop`).waitFor();
    expect(await attributes('.arrow.notice', 'data-from')).to.include(holder);
    expect(new Set(await attributes('.arrow.notice', 'data-to'))).to.eql(new Set([asker]));
    // The focus has moved to the button that finds it again.
    await page.keyboard.press('Enter');
    await page.getByText(/Found in \d hop/).waitFor();
    expect(await page.locator('.outcome .id').textContent()).to.include(`http://${name}:8081`);
    expect(await page.locator('.arrow.notice').count()).to.equal(0);
  });

  it('draws no second notice for a reader that has not asked again', async () => {
    await find('twice');
    await press('Change its address');
    await page.getByText('Notice from').first().waitFor();
    await press('Register');
    await page.getByText('No notice was sent.').waitFor();
    expect(await page.locator('.arrow.notice').count()).to.equal(0);
  });

  it('draws a notice when a host is killed, and then finds nothing until the name has a new host', async () => {
    await find('moving');
    const former = await host();
    await press('Kill its host');
    await page.getByText(`${former} is killed`).waitFor();
    expect(await attributes('.arrow.notice', 'data-to')).to.include((await lastTrace()).asker);
    await press('Find');
    await page.getByText('have given it up').waitFor();
    await find('moving');
    await page.getByText(/Found in \d hop/).waitFor();
    const current = await host();
    expect(current).to.not.equal(former);
    await press('Find');
    await page.getByText('Found in the cache').waitFor();
    expect(await host()).to.equal(current);
  });

  it('shows the notice above the lookup that follows the kill of a host', async () => {
    await find('mail');
    const name = await host();
    expect((await lastTrace()).found?.data).to.eql({ url: `http://${name}:8080` });
    await press(name);
    await page.getByText(`Inside ${name}:`).waitFor();
    await press('Kill it, and look up again');
    await page.getByText('stop asking it').waitFor();
    expect(await page.locator('#lookup .panel').textContent()).to.match(
      /Notice from.+looks for mail.+Not found/,
    );
  });

  it('asks the network again when 30 seconds have passed', async () => {
    await find('clock');
    await press('Find');
    await page.getByText('Found in the cache').waitFor();
    await press('Let 30 seconds pass');
    await page.getByText('30 seconds have passed').waitFor();
    await press('Find');
    await page.getByText(/Found in \d hop/).waitFor();
  });

  it('keeps a name whose holders are all killed, if time passes between the crashes', async () => {
    await find('lasting');
    for (const holder of await attributes('#lookup .dot.holder', 'data-id')) {
      await page.getByLabel('Node', { exact: true }).selectOption(holder);
      await page.getByText(`Inside ${atob(holder as string)}:`).waitFor();
      await press('Kill it, and look up again');
      await page.getByText('stop asking it').waitFor();
      await press('Let 30 seconds pass');
      await page.getByText('seconds have passed').waitFor();
    }
    await press('Find');
    await page.getByText(/Found in \d hop/).waitFor();
  });

  it('settles a conflict with the vector clock and with the G-Set', async () => {
    const result = part('A conflict').getByRole('status');
    await result.getByText('the contact of A').waitFor();
    await page.getByLabel('Node B registers').fill('{ "vectorClock": 3 }');
    await result.getByText('the contact of B').waitFor();
    await page.getByLabel('G-Set').check();
    await result.getByText('"ada", "alan", "grace"').waitFor();
  });

  it("runs the user's own arbiter", async () => {
    await page.getByLabel('Your own').check();
    await page.getByText('the contact of B').waitFor();
    const rules = await importArbiter(await page.getByLabel('Your arbiter').inputValue());
    expect(assertArbiter(rules).text).to.not.include('Advice');
    await page.getByLabel('Your arbiter').fill('(a, b) => (a?.data.priority < b.data.priority ? a : b)');
    await page.getByText('the contact of A').waitFor();
  });

  const better = { number: 1, priority: 5, role: 'primary' };
  const worse = { number: 2, priority: 1, role: 'standby' };

  for (const name of ['priority-arbiter', 'plain-arbiter', 'tutorial-arbiter', 'broken-arbiter'])
    it(`lets the manual's ${name} keep the better contact in a find, a cache and a k-bucket`, async () => {
      for (const { data } of await paste(sample(name), better, worse)) expect(data).to.eql(better);
      for (const name of ['In a cache', 'In a k-bucket'])
        expect(await page.getByRole('article', { name }).textContent())
          .to.include('standby')
          .and.include('keeps the incumbent');
    });

  it('lets an arbiter that expects two contacts replace the incumbent', async () => {
    const source = '(a, b) => (a.data.priority > b.data.priority ? a : b)';
    for (const { data } of await paste(source, worse, better)) expect(data).to.eql(better);
    expect(await page.getByText('takes the candidate').count()).to.equal(2);
  });

  it("lets the README's arbiter keep the better contact in all three places", async () => {
    for (const { data } of await paste(sample('readme-arbiter'), better, worse)) expect(data).to.eql(better);
  });

  const program = `
    import { Disgover } from 'disgover';
    import { gSet } from 'disgover/arbiters/g-set';
    import { tcp } from 'disgover/transports/tcp';

    const start = (...seeds) => Disgover.start({ transport: tcp(), seeds, ...gSet({ path: 'workers' }) });
    const first = await start();
    await first.register({ name: 'pool', data: { workers: { ada: 1 } } });
    await first.close();`;

  for (const [title, source] of [
    ["the manual's merging arbiter", sample('merging-arbiter')],
    ['the arbiter of a whole program', program.replaceAll(/^ +/gm, '')],
  ] as const)
    it(`lets ${title} merge in all three places`, async () => {
      for (const { data } of await paste(source, { workers: ['ada'] }, { workers: ['grace'] }))
        expect(data).to.eql({ workers: ['ada', 'grace'] });
    });

  it('runs a plain function that merges sets, and has no warning', async () => {
    const source = `function arbiter(incumbent, candidate) {
      if (!incumbent?.data?.workers) return candidate;
      if (!candidate.data?.workers) return incumbent;
      const workers = Object.assign(incumbent.data.workers, candidate.data.workers);
      return { id: incumbent.id, data: { workers } };
    }`;
    for (const { data } of await paste(source, { workers: { ada: 1 } }, { workers: { grace: 2 } }))
      expect(data).to.eql({ workers: { ada: 1, grace: 2 } });
    expect((await page.getByRole('alert').allTextContents()).join('')).to.equal('');
  });

  it('says that it has not tried the merge if the contacts are not two sets', async () => {
    await paste(sample('merging-arbiter'), { workers: ['ada'] }, { port: 80 });
    await page.getByRole('alert').getByText('The merge was not tried').waitFor();
  });

  for (const [title, source, expected] of [
    ['a set', sample('shared-set'), '"workers":["a","b"]'],
    ['signed()', sample('signed-node'), '"signature"'],
    ['byPrefix()', sample('prefix-arbiter'), '"vectorClock"'],
    ['lastWriteWins()', 'lastWriteWins()', '"timestamp"'],
    ['compose()', "compose({ rest: vectorClock(), fields: { 'data.tags': union() } })", '"tags":["a","b"]'],
    ['the example package', readInRoot('examples/arbiter-package/index.js'), '"counts":{"a":1,"b":1}'],
    [
      'a module that renames',
      "import { lastWriteWins as last } from 'disgover/arbiters/last-write-wins'\nconst rule = last()\nexport { rule as arbiter }",
      '"timestamp"',
    ],
  ] as const)
    it(`runs ${title} as it is pasted`, async () => {
      const dataOf = (key: string) => ({ workers: [key], tags: [key], counts: { [key]: 1 } });
      const [found] = await paste(source, dataOf('a'), dataOf('b'));
      expect(JSON.stringify(found)).to.include(expected);
    });

  for (const [source, message] of [
    ["import rule from './rule.mjs';", 'cannot import ./rule.mjs'],
    ['(a, b) => {', 'does not compile: SyntaxError'],
    ['function arbiter(a, b) {\n  return a +;\n}', 'in line 2'],
    ['(a, b) => (a.data.priority > b.data.priority ? a : b)', 'fails if there is no incumbent'],
    [`() => { throw new Error('${markup}') }`, `has failed: Error: ${markup}`],
    ['(a, b) => b', 'which contact arrives first'],
    ['(a, b) => ({ ...b, data: { priority: (a?.data.priority ?? 0) + b.data.priority } })', 'arrives again'],
    ['() => { for (;;); }', 'has not returned'],
  ] as const)
    it(`shows the mistake in ${source.replaceAll('\n', '')}`, async () => {
      await page.getByLabel('G-Set').check();
      await page.getByLabel('Your own').check();
      await page.getByLabel('Your arbiter').fill(source);
      await page.getByRole('alert').getByText(message).waitFor();
    });

  it('counts the hops of a hundred lookups, which are fewer in a smaller network', async () => {
    const countsOf = async (name: string) => {
      const table = part('Hops').getByRole('table', { name });
      await table.waitFor();
      return (await table.getByRole('cell').allTextContents()).map(Number);
    };
    const large = await countsOf('100 nodes, k = 3, alpha = 2');
    for (const [name, value] of Object.entries({ nodes: '25', k: '8', alpha: '3' }))
      await page.getByRole('slider', { name, exact: true }).fill(value);
    const small = await countsOf('25 nodes, k = 8, alpha = 3');
    for (const counts of [large, small]) expect(counts.reduce((sum, count) => sum + count)).to.equal(100);
    // A holder needs no hop.
    expect(small[0]).to.be.above(2 * (large[0] as number));
    await page.getByRole('slider', { name: 'k', exact: true }).fill('2');
    await countsOf('25 nodes, k = 2, alpha = 2');
  });

  it('agrees with `disgover hops` on 300 nodes with k = 20', async () => {
    for (const [name, value] of Object.entries({ nodes: '300', k: '20', alpha: '3' }))
      await page.getByRole('slider', { name, exact: true }).fill(value);
    const chart = part('Hops').getByRole('table', { name: '300 nodes, k = 20, alpha = 3' });
    await chart.waitFor();
    const counts = (await chart.getByRole('cell').allTextContents()).map(Number);
    expect(counts.reduce((sum, count, hops) => sum + count * hops, 0) / 100).to.be.closeTo(0.96, 0.15);
  });

  it('moves to the result of a find on a phone', async () => {
    await page.setViewportSize({ width: 360, height: 800 });
    await find('phone');
    const outcome = page.getByText(/Found in \d hop/);
    await until(async () => {
      const { y = -1 } = (await outcome.boundingBox()) ?? {};
      return y >= 0 && y < 800;
    });
  });

  it('keeps a notice and its explanation in view on a phone', async () => {
    await page.setViewportSize({ width: 360, height: 800 });
    await find('pocket');
    await press('Change its address');
    for (const shown of [page.locator('#lookup .label').first(), page.getByText('Notice from').first()])
      await until(async () => {
        const { y = -1 } = (await shown.boundingBox()) ?? {};
        return y >= 0 && y < 800;
      });
  });

  it('shows markup in a name as text, and fits a phone', async () => {
    await page.setViewportSize({ width: 360, height: 800 });
    await find(markup.repeat(3));
    expect(await page.locator('img').count()).to.equal(0);
    expect(await page.evaluate('document.documentElement.scrollWidth')).to.equal(360);
    const linesOfCells = await page.evaluate<
      number[]
    >(`[...document.querySelectorAll('.buckets td.id')].map((cell) => {
      const range = new Range();
      range.selectNodeContents(cell);
      return range.getClientRects().length;
    })`);
    expect(new Set(linesOfCells)).to.eql(new Set([1]));
  });

  it('loads nothing but itself, and lets no code reach the agent', async () => {
    expect(requests.filter((url) => !url.startsWith('blob:'))).to.eql([`${agent.http}/explorer`]);
    expect(await network.evaluate(`fetch('${agent.http}/v1/live').then(() => true, () => false)`)).to.equal(
      false,
    );
  });

  it("is one click from the agent's page", async () => {
    await page.getByRole('link', { name: 'Agent’s page' }).click();
    await page.getByRole('link', { name: 'explorer' }).waitFor();
  });
});
