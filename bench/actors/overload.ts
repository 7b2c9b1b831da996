// Hosts on a CPU quota are overloaded by a pause or by kills, under traffic that does not slow down for them. The
// same job on Redis runs at the same relative load, and on an earlier release with the same quota.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Contact } from '../../src/index.js';
import { SeededRandom } from '../../src/testing/seeded-random.js';
import {
  pauseAll,
  type RoomProcess,
  releasedFolder,
  root,
  withProcesses,
} from '../../test/long-runs/actors/processes.js';
import type { GroupOptions } from '../../test/long-runs/actors/program.js';
import { limitProgram } from '../../test/long-runs/actors/quota.js';
import { freePort } from '../../test/support/free-port.js';
import type { ProcessGroup } from '../../test/support/processes/process-group.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { inFlight } from '../../test/support/runs/in-flight.js';
import type { Parameters } from './flags.js';

const HOSTS = 5;
const WARM_UP_MS = 35_000;
const WINDOW_MS = 5_000;
const GIVE_UP_MS = 40_000;
const LONGEST_RECOVERY_MS = 180_000;
const LATE_MS = 1_000;
/** Service is full when this share of the POSTs succeeds without being late, in two windows in a row. */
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
    title: 'a pause of 6 s',
    play: pauseAll,
  },
  kills: {
    load: 0.6,
    title: 'five kills',
    async play(group: ProcessGroup, hosts: Host[], addHost: () => Promise<void>) {
      for (let i = 0; i < HOSTS; i++) {
        void group.kill((hosts.shift() as Host).process);
        await Promise.all([addHost(), sleep(i < HOSTS - 1 ? 10_000 : 0)]);
      }
    },
  },
};

type Cause = (typeof causes)[keyof typeof causes];

class Traffic {
  readonly failures = new Map<string, number>();
  /** Successful POSTs that have taken longer than LATE_MS. */
  late = 0;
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
    const random = new SeededRandom(seed);
    const postAndCount = async () => {
      const sentAt = performance.now();
      const status = await this.post(random.integer(rooms));
      if (status !== '200') this.failures.set(status, (this.failures.get(status) ?? 0) + 1);
      else if (performance.now() - sentAt < LATE_MS) this.#quick++;
      else this.late++;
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

interface Setup {
  readonly startHost: StartHost;
  /** The quota of each host, in cores. By default, the traffic takes the cause's `load` of it. */
  readonly givenShare?: number;
  /** Of the hosts' package. */
  readonly folder?: string;
  /** Gets the quota of one host. It is nearly idle before the fault, so its own load cannot set one. */
  readonly server?: ChildProcess;
}

function measure(
  parameters: Parameters,
  cause: Cause,
  { startHost, givenShare, folder = root, server }: Setup,
) {
  return withProcesses(Array(2 * HOSTS).fill({ folder }), async (processes, group) => {
    const [spare, hosts] = [[...processes], [] as Host[]];
    const traffic = new Traffic(hosts);
    const total = async (call: 'usedMs' | 'lostRooms') =>
      (await Promise.all(hosts.map((host) => host.process.call(call)))).reduce((sum, one) => sum + one);
    let share: number | undefined;
    const addHost = async () => {
      const process = spare.shift() as RoomProcess;
      await process.call('setHandlerMs', parameters['handler-ms']);
      const host = await startHost(process, hosts);
      if (share !== undefined) await host.process.call('limit', share);
      hosts.push(host);
    };
    try {
      for (let i = 0; i < HOSTS; i++) await addHost();
      let room = 0;
      await inFlight(50, parameters.rooms, () => traffic.post(room++));
      void traffic.run(parameters);
      await sleep(WARM_UP_MS);
      const before = await total('usedMs');
      await sleep(2 * WINDOW_MS);
      const usedShare = ((await total('usedMs')) - before) / (2 * WINDOW_MS * HOSTS);
      share = givenShare ?? usedShare / (parameters.load ?? cause.load);
      await Promise.all(hosts.map((host) => host.process.call('limit', share)));
      if (server !== undefined) limitProgram(server, share);
      await sleep(WINDOW_MS);
      traffic.late = 0;
      await cause.play(group, hosts, addHost);
      const recoveryMs = await traffic.recoveryMs(parameters);
      return {
        share,
        load: usedShare / share,
        recoveryMs,
        failures: new Map(traffic.failures),
        late: traffic.late,
        lostRooms: await total('lostRooms'),
      };
    } finally {
      traffic.stop();
    }
  });
}

const startWithDisgover =
  (options: GroupOptions): StartHost =>
  async (process, others) => {
    const seeds = others.map(({ contact }) => contact as Contact);
    const contact = await process.call('join', { seeds, replicas: 20, ...options });
    return { process, contact, url: await process.call('host') };
  };

async function measureOnRedis(parameters: Parameters, cause: Cause) {
  const port = await freePort();
  const redis = spawn('redis-server', ['--bind', '127.0.0.1', '--port', `${port}`, '--save', ''], {
    stdio: 'ignore',
  });
  await once(redis, 'spawn');
  const startHost: StartHost = async (process) => ({ process, url: await process.call('hostOnRedis', port) });
  return measure(parameters, cause, { startHost, server: redis }).finally(() => redis.kill('SIGKILL'));
}

const sumOf = (failures: ReadonlyMap<string, number>) =>
  [...failures.values()].reduce((sum, count) => sum + count, 0);

type Measured = Awaited<ReturnType<typeof measure>>;

/** A pause must cost no room and no request. Kills must cost no more than with the earlier release, if that has run. */
function figuresOf(
  cause: Cause,
  { share, load, recoveryMs, failures, late, lostRooms }: Measured,
  released?: Measured,
): Figure[] {
  const isPause = cause === causes.pause;
  const [failed, refused] = [sumOf(failures), failures.get('503') ?? 0];
  const longestMs = isPause ? 10_000 : (released?.recoveryMs ?? 90_000);
  return [
    { name: `${cause.title} at ${Math.round(100 * load)} % load: quota`, value: share, unit: 'cores' },
    { name: '  full service after', value: recoveryMs / 1_000, unit: 's', most: longestMs / 1_000 },
    {
      name: '  rooms that the remaining hosts have lost',
      value: lostRooms,
      unit: '',
      ...(isPause && { most: 0 }),
    },
    {
      name: '  POSTs that failed or were late',
      value: failed + late,
      unit: '',
      ...(released && { most: sumOf(released.failures) + released.late }),
    },
    { name: '  POSTs that failed', value: failed, unit: '' },
    ...Array.from(failures, ([status, value]) => ({
      name: `    with ${status}`,
      value,
      unit: '',
      ...(isPause && status === '503' && { most: 0 }),
    })),
    // Some requests were under way at the fault, and cannot get a 503.
    ...(failed >= 1_000 ? [{ name: '  share of 503', value: refused / failed, unit: '', least: 0.9 }] : []),
  ];
}

function figuresOfBaseline(title: string, baseline: Measured | undefined): Figure[] {
  if (baseline === undefined) return [];
  return [
    { name: `  ${title}: quota`, value: baseline.share, unit: 'cores' },
    { name: `  ${title}: load`, value: baseline.load, unit: '' },
    { name: `  ${title}: full service after`, value: baseline.recoveryMs / 1_000, unit: 's' },
    { name: `  ${title}: POSTs that failed`, value: sumOf(baseline.failures), unit: '' },
    { name: `  ${title}: POSTs that were late`, value: baseline.late, unit: '' },
  ];
}

export async function overload(parameters: Parameters): Promise<Figure[]> {
  const { baseline, proved } = parameters;
  const level = proved ? { quorum: 3, maxLeaseMs: 5_000 } : {};
  const old = baseline === 'released' ? releasedFolder('this baseline', parameters.released) : undefined;
  const figures: Figure[] = [];
  for (const cause of parameters.overloads.map((name) => causes[name])) {
    const ours = await measure(parameters, cause, { startHost: startWithDisgover(level) });
    const redis = baseline === 'redis' ? await measureOnRedis(parameters, cause) : undefined;
    const released = old
      ? await measure(parameters, cause, {
          startHost: startWithDisgover(level),
          givenShare: ours.share,
          folder: old,
        })
      : undefined;
    figures.push(
      ...figuresOf(cause, ours, released),
      ...figuresOfBaseline('on Redis', redis),
      ...figuresOfBaseline('the release', released),
    );
  }
  return figures;
}
