// Hosts on a processor quota are overloaded by a pause or by kills, under traffic that does not slow down for them. The
// same job on Redis gets the same quota.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Contact } from '../../src/index.js';
import { freePort } from '../../test/support/free-port.js';
import { inFlight } from '../actors/nodes.js';
import type { Figure } from '../lib/figures.js';
import { chooser } from '../lib/random.js';
import type { Parameters } from './flags.js';
import { type RoomProcess, withProcesses } from './processes.js';

const HOSTS = 5;
const WARM_UP_MS = 35_000;
const WINDOW_MS = 5_000;
const GIVE_UP_MS = 40_000;
const LONGEST_RECOVERY_MS = 180_000;
/** Service is full when this share of the POSTs gets its answer within a second, in two windows in a row. */
const FULL_SERVICE = 0.95;

interface Host {
  readonly process: RoomProcess;
  readonly url: string;
  readonly contact?: Contact;
}

type StartHost = (process: RoomProcess, others: readonly Host[]) => Promise<Host>;

const causes = {
  pause: {
    load: 0.8,
    title: 'a pause of 6 s at 80 % load',
    async play(hosts: Host[]) {
      for (const { process: child } of hosts) process.kill(child.pid, 'SIGSTOP');
      await sleep(6_000);
      for (const { process: child } of hosts) process.kill(child.pid, 'SIGCONT');
    },
  },
  kills: {
    load: 0.6,
    title: 'five kills at 60 % load',
    async play(hosts: Host[], addHost: () => Promise<void>) {
      for (let i = 0; i < HOSTS; i++) {
        hosts.shift()?.process.end();
        await Promise.all([addHost(), sleep(i < HOSTS - 1 ? 10_000 : 0)]);
      }
    },
  },
};

type Cause = (typeof causes)[keyof typeof causes];

class Traffic {
  readonly failures = new Map<string, number>();
  readonly #hosts: readonly Host[];
  readonly #agent = new Agent({ keepAlive: true, timeout: 2_000 });
  #turn = 0;
  #quick = 0;
  #isStopped = false;

  constructor(hosts: readonly Host[]) {
    this.#hosts = hosts;
  }

  /** Resolves to the status, or to the code of the error. */
  post(room: number): Promise<string> {
    const { url } = this.#hosts[this.#turn++ % this.#hosts.length] as Host;
    const options = { method: 'POST', agent: this.#agent, signal: AbortSignal.timeout(GIVE_UP_MS) };
    return new Promise((resolve) => {
      const outgoing = request(`${url}/${room}`, options, (response) =>
        resolve(String(response.resume().statusCode)),
      );
      outgoing.on('error', ({ code }: NodeJS.ErrnoException) => resolve(String(code))).end('1');
    });
  }

  async run({ rooms, rate, seed }: Parameters): Promise<void> {
    const choose = chooser(seed);
    const postAndCount = async () => {
      const sentAt = performance.now();
      const status = await this.post(choose(rooms));
      if (status !== '200') this.failures.set(status, (this.failures.get(status) ?? 0) + 1);
      else if (performance.now() - sentAt < 1_000) this.#quick++;
    };
    for (let dueAt = performance.now(); !this.#isStopped; await sleep(10))
      for (; dueAt < performance.now(); dueAt += 1_000 / rate) void postAndCount();
  }

  /** The time until the first of two windows with full service begins. */
  async recoveryMs({ rate }: Parameters): Promise<number> {
    for (let ms = 0, fullWindows = 0; ms < LONGEST_RECOVERY_MS; ms += WINDOW_MS) {
      this.#quick = 0;
      await sleep(WINDOW_MS);
      fullWindows = this.#quick >= (FULL_SERVICE * rate * WINDOW_MS) / 1_000 ? fullWindows + 1 : 0;
      if (fullWindows === 2) return ms - WINDOW_MS;
    }
    return Number.POSITIVE_INFINITY;
  }

  stop(): void {
    this.#isStopped = true;
    this.#agent.destroy();
  }
}

/** Without `givenShare`, the quota is such that the traffic takes the cause's `load` of it. */
function measure(parameters: Parameters, cause: Cause, startHost: StartHost, givenShare?: number) {
  return withProcesses(2 * HOSTS, async (processes) => {
    const [spare, hosts] = [[...processes], [] as Host[]];
    const traffic = new Traffic(hosts);
    const usedMs = async () =>
      (await Promise.all(hosts.map((host) => host.process.call('usedMs')))).reduce((sum, ms) => sum + ms);
    let share: number | undefined;
    const addHost = async () => {
      const host = await startHost(spare.shift() as RoomProcess, hosts);
      if (share !== undefined) await host.process.call('limit', share);
      hosts.push(host);
    };
    try {
      for (let i = 0; i < HOSTS; i++) await addHost();
      let room = 0;
      await inFlight(50, parameters.rooms, () => traffic.post(room++));
      void traffic.run(parameters);
      await sleep(WARM_UP_MS);
      const before = await usedMs();
      await sleep(2 * WINDOW_MS);
      const usedShare = ((await usedMs()) - before) / (2 * WINDOW_MS * HOSTS);
      share = givenShare ?? usedShare / cause.load;
      await Promise.all(hosts.map((host) => host.process.call('limit', share)));
      await sleep(WINDOW_MS);
      await cause.play(hosts, addHost);
      const recoveryMs = await traffic.recoveryMs(parameters);
      return { share, load: usedShare / share, recoveryMs, failures: new Map(traffic.failures) };
    } finally {
      traffic.stop();
    }
  });
}

const startWithDisgover: StartHost = async (process, others) => {
  const seeds = others.map(({ contact }) => contact as Contact);
  const contact = await process.call('join', { seeds, replicas: 20 });
  return { process, contact, url: await process.call('host') };
};

async function measureOnRedis(parameters: Parameters, cause: Cause, share: number) {
  const port = await freePort();
  const redis = spawn('redis-server', ['--bind', '127.0.0.1', '--port', `${port}`, '--save', ''], {
    stdio: 'ignore',
  });
  await once(redis, 'spawn');
  const startHost: StartHost = async (process) => ({ process, url: await process.call('hostOnRedis', port) });
  return measure(parameters, cause, startHost, share).finally(() => redis.kill());
}

const sumOf = (failures: ReadonlyMap<string, number>) =>
  [...failures.values()].reduce((sum, count) => sum + count, 0);

export async function overload(parameters: Parameters): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const cause of parameters.overloads.map((name) => causes[name])) {
    const ours = await measure(parameters, cause, startWithDisgover);
    const redis = await measureOnRedis(parameters, cause, ours.share);
    const failed = sumOf(ours.failures);
    figures.push(
      { name: `${cause.title}: quota`, value: ours.share, unit: 'cores' },
      { name: '  full service after', value: ours.recoveryMs / 1_000, unit: 's', most: 90 },
      ...Array.from(ours.failures, ([status, value]) => ({
        name: `  POSTs that failed with ${status}`,
        value,
        unit: '',
      })),
      // A few requests were under way at the fault, and cannot get a 503.
      {
        name: '  share of 503',
        value: (ours.failures.get('503') ?? 0) / failed,
        unit: '',
        ...(failed >= 100 && { least: 0.9 }),
      },
      { name: '  on Redis: load', value: redis.load, unit: '' },
      { name: '  on Redis: full service after', value: redis.recoveryMs / 1_000, unit: 's' },
      { name: '  on Redis: POSTs that failed', value: sumOf(redis.failures), unit: '' },
    );
  }
  return figures;
}
