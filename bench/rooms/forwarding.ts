// The throughput of a host that forwards, beside a bare proxy to the same owner.

import { Pool } from 'undici';
import { inFlight } from '../actors/nodes.js';
import type { Figure } from '../lib/figures.js';
import { cpuMsOf } from '../lib/processor-time.js';
import { median } from '../lib/stats.js';
import { type RoomProcess, withProcesses } from './processes.js';

const ROOMS = 100;
const REQUESTS = 10_000;
const IN_FLIGHT = 32;
const ROUNDS = 5;
const body = 'x'.repeat(200);

async function measure(url: string, { pid }: RoomProcess, count = REQUESTS) {
  const pool = new Pool(url);
  const [startedAt, cpuMs] = [performance.now(), cpuMsOf(pid)];
  let next = 0;
  await inFlight(IN_FLIGHT, count, async () => {
    const response = await pool.request({ method: 'POST', path: `/${next++ % ROOMS}`, body });
    if ((await response.body.text()) !== 'ok') throw new Error(`${url} has answered ${response.statusCode}`);
  });
  const result = { rate: (1_000 * count) / (performance.now() - startedAt), cpuMs: cpuMsOf(pid) - cpuMs };
  await pool.close();
  return result;
}

export function forwarding(): Promise<Figure[]> {
  return withProcesses(3, async (processes) => {
    const [owner, front, proxy] = processes as [RoomProcess, RoomProcess, RoomProcess];
    await front.call('join', { seeds: [await owner.call('join', { seeds: [] })] });
    const [ownerUrl, frontUrl] = [await owner.call('host'), await front.call('host')];
    const proxyUrl = await proxy.call('proxy', ownerUrl);
    await measure(ownerUrl, owner, ROOMS);
    const all = [];
    for (let round = 0; round <= ROUNDS; round++)
      all.push({ bare: await measure(proxyUrl, proxy), ours: await measure(frontUrl, front) });
    // The first round warms up.
    const rounds = all.slice(1);
    const of = (figure: (round: (typeof rounds)[number]) => number) => median(rounds.map(figure));
    return [
      { name: 'POSTs through a bare proxy', value: Math.round(of(({ bare }) => bare.rate)), unit: '/s' },
      {
        name: 'through a host, over that',
        value: of(({ bare, ours }) => ours.rate / bare.rate),
        unit: '',
        least: 0.8,
      },
      {
        name: "the proxy's processor time over the host's",
        value: of(({ bare, ours }) => bare.cpuMs / ours.cpuMs),
        unit: '',
      },
    ];
  });
}
