// Calls by name while the instances restart, and `names.fetch` beside plain `fetch`.

import { readFileSync } from 'node:fs';
import { Agent } from 'undici';
import type { Resolver } from '../../src/resolve/index.js';
import { AgentClient, resolver, startAgent, tcp } from '../../test/support/built/disgover.js';
import { gate } from '../../test/support/runs/figures.js';
import { choices, file, type Given, integer } from '../../test/support/runs/flags.js';
import { digits, printTable } from '../../test/support/runs/report.js';
import { record } from '../../test/support/runs/results.js';
import { median } from '../../test/support/runs/stats.js';
import { waysOf } from './calls.js';
import { Instances, LABELS } from './instances.js';
import { load, rateOf } from './load.js';
import { fixture, SECURE_NAME } from './shared.js';

const parts = ['restarts', 'speed'] as const;

export const flags = {
  what: choices(parts, 'what is measured', parts),
  restarts: integer(1, 1_000, 'restarts by SIGTERM, and as many by SIGKILL', 20),
  drain: integer(
    0,
    60_000,
    'milliseconds that an instance serves after it has ended its registration',
    1_000,
  ),
  pause: integer(0, 60_000, 'milliseconds between restarts', 1_000),
  callers: integer(1, 1_000, 'calls in flight for each way and resolver', 3),
  rounds: integer(1, 1_000, 'of speed: rounds of 500 requests for each kind of fetch', 61),
  json: file('where the figures are written'),
};

type Options = Omit<Given<typeof flags>, 'json'>;
type Resolvers = Readonly<Record<'cluster' | 'agent', Resolver>>;

export async function run(given: Given<typeof flags>): Promise<void> {
  const { restarts, speed } = await measure(given);
  if (restarts !== undefined) {
    const { outcomes, isSecure } = restarts;
    printTable([
      ['resolver and way', 'calls', 'failed in flight at a kill', 'failed otherwise', 'uneven, %'],
      ...outcomes.map(({ name, calls, inFlight, others, uneven }) => [
        name,
        ...[calls, inFlight, others.length].map(String),
        digits(uneven, 2),
      ]),
    ]);
    const others = outcomes.flatMap(({ name, others }) => others.map((message) => `${name}: ${message}`));
    for (const message of new Set(others)) console.error(message);
    const gets = outcomes.flatMap(({ isGet, inFlight, others }) => (isGet ? inFlight + others.length : []));
    gate(`${given.restarts} restarts by SIGTERM, ${given.restarts} by SIGKILL`, [
      { name: 'failed GETs', value: gets.reduce((a, b) => a + b), unit: '', most: 0 },
      { name: 'failed calls not in flight at a kill', value: others.length, unit: '', most: 0 },
      {
        name: 'most uneven load',
        value: Math.max(...outcomes.map((one) => one.uneven)),
        unit: '%',
        most: 10,
      },
      { name: 'answers by HTTPS', value: Number(isSecure), unit: '', least: 1 },
    ]);
  }
  if (speed !== undefined)
    gate('names.fetch beside fetch, medians', [
      { name: 'fetch', value: speed.plain, unit: '/s' },
      { name: 'of a cluster', value: 100 * speed.cluster, unit: '%', least: 90 },
      { name: 'of an agent', value: 100 * speed.agent, unit: '%', least: 90 },
    ]);
  record(given.json, { bench: 'resolve', parameters: given, results: { restarts, speed } });
}

export async function measure(options: Options) {
  const here = { host: '127.0.0.1', port: 0 };
  const agent = await startAgent({ node: { transport: tcp(here) }, http: here });
  const [address] = [agent.node.contact.transport].flat();
  const instances = new Instances({
    seed: `tcp://${address?.host}:${address?.port}`,
    drainMs: options.drain,
  });
  const client = new AgentClient({ url: agent.http as string });
  const resolvers = { cluster: resolver(agent.cluster), agent: resolver(client) };
  try {
    await Promise.all(LABELS.map((label) => instances.start(label)));
    const all = { min: LABELS.length, timeoutMs: 30_000 };
    await agent.cluster.services.waitFor(['web', 'db', 'rpc', SECURE_NAME], all);
    return {
      speed: options.what.includes('speed') ? await compare(resolvers, options) : undefined,
      restarts: options.what.includes('restarts') ? await restart(resolvers, instances, options) : undefined,
    };
  } finally {
    for (const names of Object.values(resolvers)) names.close();
    await instances.group.close();
    await agent.close();
  }
}

async function restart(resolvers: Resolvers, instances: Instances, { restarts, pause, callers }: Options) {
  const dispatcher = new Agent({ connect: { ca: readFileSync(fixture('ca.crt')) } });
  const secure = await resolvers.cluster.fetch(`https://${SECURE_NAME}/`, {
    dispatcher: dispatcher as never,
  });
  const isSecure = LABELS.includes(await secure.text());
  await dispatcher.close();

  const ways = Object.entries(resolvers).flatMap(([source, names]) => waysOf(names, source));
  const stop = new AbortController();
  const outcomes = Promise.all(ways.map((way) => load(way, callers, instances.kills, stop.signal)));
  try {
    const endings = (['shutDown', 'kill'] as const).flatMap((how) => Array(restarts).fill(how));
    await instances.restart(endings, pause);
  } finally {
    stop.abort();
    await outcomes;
    await Promise.all(ways.map((way) => way.close?.()));
  }
  return { outcomes: await outcomes, isSecure };
}

/** Short rounds in changing order, so that other work on the machine slows all kinds alike. */
async function compare({ cluster, agent }: Resolvers, { rounds }: Options) {
  const urls = (await cluster.endpoints('web')).map(({ host, port }) => `http://${host}:${port}/fast`);
  const kinds = Object.entries({
    plain: (i: number) => fetch(urls[i % urls.length] as string),
    cluster: () => cluster.fetch('http://web/fast'),
    agent: () => agent.fetch('http://web/fast'),
  });
  const rates: Record<string, number>[] = [];
  const warmUps = Math.ceil(rounds / 10);
  for (let round = 0; round < warmUps + rounds; round++) {
    const rate: Record<string, number> = {};
    kinds.push(...kinds.splice(0, 1));
    for (const [kind, get] of kinds) rate[kind] = await rateOf(get, 500);
    if (round >= warmUps) rates.push(rate);
  }
  const ratio = (kind: string) => median(rates.map((rate) => Number(rate[kind]) / Number(rate.plain)));
  return {
    plain: median(rates.map(({ plain }) => Number(plain))),
    cluster: ratio('cluster'),
    agent: ratio('agent'),
  };
}
