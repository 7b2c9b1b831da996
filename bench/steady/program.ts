// The process with the nodes of one version.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Actors } from '../../src/actors/index.ts';
import type { Disgover, DisgoverOptions } from '../../src/index.ts';
import { tapped } from '../../src/testing/hops/engine/tapped-transport.ts';
import { exportsOf } from '../../test/support/built/released.ts';
import { freePort } from '../../test/support/free-port.ts';
import { serve } from '../../test/support/processes/child.ts';
import { inFlight } from '../../test/support/runs/in-flight.ts';
import { median } from '../../test/support/runs/stats.ts';
import { crash, ended, former } from './age.ts';
import { CALLS, type Call, type Cost, costOf, DATA, heapBytes, sent } from './cost.ts';

type Package = typeof import('../../src/index.ts') &
  typeof import('../../src/actors/index.ts') &
  typeof import('../../src/testing/index.ts') &
  typeof import('../../transports/memory/index.ts') &
  typeof import('../../transports/tcp/index.ts');

const NODES = 20;
const KEEPERS = 3;
/** An actor's announce follows its start within this time. */
const ANNOUNCE_MS = 250;
const SETTLE_MS = 30_000;
const ROUND_TRIP_MS = 20;
const HOUR_MS = 3_600_000;
const CACHED_NAMES = Array.from({ length: 100 }, (_, i) => `cart-${i}`);

const loading = exportsOf<Package>(process.argv[2] as string, [
  '',
  '/actors',
  '/testing',
  '/transports/memory',
  '/transports/tcp',
]);
let overTcp: Group;

/** Each kind of call goes through the same names, at each host in turn. */
class Group {
  readonly #nodes: Disgover[] = [];
  readonly #made = { register: 0, find: 0, unregister: 0, claim: 0 };
  /** The hosts of actors at each node, by their option `announce`. */
  readonly #hosts = new Map<boolean, Actors<unknown>[]>();
  #started = 0;

  /** @param seeds The addresses of the first nodes, which are the keepers. */
  async start(seeds: readonly string[], optionsOf: (i: number) => DisgoverOptions): Promise<this> {
    const { Disgover } = await loading;
    const start = (i: number) => Disgover.start({ ...optionsOf(i), keepers: seeds, seeds, replicas: 5 });
    this.#nodes.push(...(await Promise.all(seeds.map((_, i) => start(i)))));
    while (this.#nodes.length < NODES) this.#nodes.push(await start(this.#nodes.length));
    return this;
  }

  /** Resolves when the actors are announced too. */
  async startActors(announce: boolean, width: number, count: number): Promise<void> {
    const { actors } = await loading;
    const options = { prefix: announce ? 'a/' : 'b/', announce, data: DATA, idleMs: Infinity };
    const hosts =
      this.#hosts.get(announce) ??
      this.#nodes.map((node) => actors<unknown>(node, { ...options, activate: () => ({}) }));
    this.#hosts.set(announce, hosts);
    await inFlight(width, count, async () => {
      const number = this.#started++;
      const location = await hosts[number % NODES]?.locate(`cart-${number}`);
      if (!location?.isMine) throw new Error(`actor number ${number} has not started`);
    });
    if (announce) await sleep(ANNOUNCE_MS);
  }

  /** Finds one of the first names, always at the same node, which is not its host. */
  async findAgain(number: number): Promise<void> {
    const i = number % CACHED_NAMES.length;
    if (!(await this.#nodes[(i + 1) % NODES]?.find({ name: CACHED_NAMES[i] as string })))
      throw new Error(`${CACHED_NAMES[i]} is not found`);
  }

  async make(call: Call): Promise<void> {
    const number = this.#made[call]++;
    const name = `cart-${number}`;
    const [host, other] = [number, number + 1].map((i) => this.#nodes[i % NODES]) as [Disgover, Disgover];
    const calls = {
      register: () => host.register({ name, data: DATA }),
      find: () => other.find({ name }),
      unregister: () => host.unregister({ name }),
      claim: async () => (await host.claim({ name: `room-${number}`, data: DATA })).isMine,
    };
    if (!(await calls[call]())) throw new Error(`${call} number ${number} has failed`);
  }
}

async function simulate<Result>(
  use: (group: Group, runtime: InstanceType<Package['VirtualRuntime']>) => Promise<Result>,
) {
  const { VirtualRuntime, SimulatedNetwork, memory } = await loading;
  const runtime = new VirtualRuntime({ seed: 1 });
  const network = new SimulatedNetwork(runtime, { latencyMs: ROUND_TRIP_MS / 2 });
  const play = async () => {
    const seeds = Array.from({ length: KEEPERS }, (_, i) => `memory://host-${i}:1`);
    const group = await new Group().start(seeds, (i) => ({
      runtime,
      transport: memory({ network, host: `host-${i}`, port: 1 }),
    }));
    await runtime.sleep(SETTLE_MS);
    return use(group, runtime);
  };
  return runtime.run(play, { maxMs: 4 * HOUR_MS });
}

const commands = {
  ended,
  crash,
  former,

  async start() {
    const { tcp, Identity } = await loading;
    const replace = (frame: Uint8Array) => {
      sent.frames++;
      sent.bytes += frame.length;
      return frame;
    };
    const ports = await Promise.all(Array.from({ length: KEEPERS }, freePort));
    const seeds = ports.map((port) => `tcp://127.0.0.1:${port}`);
    overTcp = await new Group().start(seeds, (i) => ({
      // The ids decide how many requests a call needs. Both versions get the same ones, so that they do the same work.
      identity: new Identity(new Uint8Array(32).fill(i)),
      transport: tapped(tcp({ host: '127.0.0.1', port: ports[i] ?? 0 }), () => ({ onFrame() {}, replace })),
    }));
    await sleep(SETTLE_MS);
  },

  measure: (call: Call, width: number, count: number) => costOf(width, count, () => overTcp.make(call)),

  /** The names must have been registered. */
  async measureCached(count: number): Promise<Cost> {
    let number = 0;
    const find = () => overTcp.findAgain(number++);
    await inFlight(1, CACHED_NAMES.length, find);
    return costOf(1, count, find);
  },

  async measureStarts(announce: boolean, width: number, count: number): Promise<Cost> {
    const { us, frames, bytes } = await costOf(1, 1, () => overTcp.startActors(announce, width, count));
    return { us: us / count, frames: frames / count, bytes: bytes / count };
  },

  /** The median of each call, in virtual time. */
  roundTrips: () =>
    simulate(async (group, runtime) => {
      const trips = {} as Record<Call, number>;
      for (const call of CALLS) {
        const times: number[] = [];
        await inFlight(1, 200, async () => {
          const from = runtime.now();
          await group.make(call);
          times.push(runtime.now() - from);
        });
        trips[call] = median(times) / ROUND_TRIP_MS;
      }
      return trips;
    }),

  idle: (claims: number) =>
    simulate(async (group, runtime) => {
      const before = heapBytes();
      await inFlight(1, claims, () => group.make('claim'));
      const grown = heapBytes() - before;
      const { us } = await costOf(1, 1, () => runtime.sleep(HOUR_MS));
      return {
        'heap of a claimed name in all nodes, bytes': grown / claims,
        'an idle hour in all nodes, cpu s': us / 1e6,
      };
    }),
};

export type Commands = typeof commands;

serve(({ name, given }: { name: keyof Commands; given: [never, never, never] }) => commands[name](...given));
