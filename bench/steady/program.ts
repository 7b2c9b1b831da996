// The process with the nodes of one version.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Disgover, DisgoverOptions } from '../../src/index.js';
import { tapped } from '../../src/testing/hops/engine/tapped-transport.js';
import { exportsOf } from '../../test/support/built/released.js';
import { serve } from '../../test/support/processes/child.js';
import { inFlight } from '../../test/support/runs/in-flight.js';
import { median } from '../../test/support/runs/stats.js';
import { crash, ended, former } from './age.js';
import { CALLS, type Call, costOf, DATA, heapBytes, sent } from './cost.js';

type Package = typeof import('../../src/index.js') &
  typeof import('../../src/testing/index.js') &
  typeof import('../../transports/memory/index.js') &
  typeof import('../../transports/tcp/index.js');

const NODES = 20;
const SETTLE_MS = 30_000;
const ROUND_TRIP_MS = 20;
const HOUR_MS = 3_600_000;

const loading = exportsOf<Package>(process.argv[2] as string, [
  '',
  '/testing',
  '/transports/memory',
  '/transports/tcp',
]);
let overTcp: Group;

/** Each kind of call goes through the same names, at each host in turn. */
class Group {
  readonly #nodes: Disgover[] = [];
  readonly #made = { register: 0, find: 0, unregister: 0, claim: 0 };

  async start(optionsOf: (i: number) => DisgoverOptions): Promise<this> {
    for (let i = 0; i < NODES; i++) {
      const seeds = this.#nodes.slice(0, 1).map(({ contact }) => contact);
      this.#nodes.push(await (await loading).Disgover.start({ ...optionsOf(i), seeds, replicas: 5 }));
    }
    return this;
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
    const group = await new Group().start((i) => ({
      runtime,
      transport: memory({ network, host: `host-${i}` }),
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
    const { tcp } = await loading;
    const replace = (frame: Uint8Array) => {
      sent.frames++;
      sent.bytes += frame.length;
      return frame;
    };
    overTcp = await new Group().start(() => ({
      transport: tapped(tcp(), () => ({ onFrame() {}, replace })),
    }));
    await sleep(SETTLE_MS);
  },

  measure: (call: Call, width: number, count: number) => costOf(width, count, () => overTcp.make(call)),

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
