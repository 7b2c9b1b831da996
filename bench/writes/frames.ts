// The round trips and frames of writes in a group that no routing table holds whole. It runs in virtual time.

import type { Disgover } from '../../src/index.ts';
import type { Figure } from '../../test/support/runs/figures.ts';
import { inFlight } from '../../test/support/runs/in-flight.ts';
import { median } from '../../test/support/runs/stats.ts';
import { ID_OF_KEY, SimulatedGroup, WITH_KEEPERS } from '../../test/support/simulated-group.ts';
import { type Build, buildsOf } from '../lib/builds.ts';
import type { Parameters } from './flags.ts';

const ROUND_TRIP_MS = 50;
const SAMPLES = 21;
const CALLS = 640;
const WIDTH = 64;
/** Longer than the pause before a holder is sent a contact again. */
const QUIET_MS = 6_000;
const data = { url: 'http://10.0.0.7:8080' };

export async function frames(parameters: Parameters): Promise<Figure[]> {
  const { now, released } = await buildsOf(parameters.released);
  const ours = await figuresOf(now, parameters);
  const theirs = released && (await figuresOf(released, parameters));
  return ours.flatMap((figure, i) =>
    theirs ? [figure, { name: '  released', value: (theirs[i] as Figure).value, unit: figure.unit }] : figure,
  );
}

async function figuresOf(build: Build, { nodes, seed }: Parameters): Promise<Figure[]> {
  const options = { build, ...ID_OF_KEY, ...WITH_KEEPERS };
  const figures: Figure[] = [];
  await new SimulatedGroup(seed, options, { latencyMs: ROUND_TRIP_MS / 2 }).run(async (group) => {
    const { length: keeperCount } = await group.startKeepers();
    for (let i = keeperCount; i < nodes; i++) await group.start(`node-${i}`, [group.nameOf(group.any())]);
    await group.runtime.sleep(60_000);
    const [writer, registrant, claimant] = group.all.slice(-3) as [Disgover, Disgover, Disgover];
    const { update, unregister } = await roundTripsOf(group, writer);
    const registers = await framesOf(group, (name) => registrant.register({ name: `cart-${name}`, data }));
    const claims = await framesOf(group, (name) => claimant.claim({ name: `room-${name}`, data }));
    const many = `${CALLS}, with ${WIDTH} in flight`;
    figures.push(
      { name: 'an update', value: update, unit: 'round trips', most: 1.2 },
      { name: 'an unregister', value: unregister, unit: 'round trips', most: 1.2 },
      { name: `registers: ${many}`, value: registers, unit: 'frames', most: 2_500 },
      { name: `claims: ${many}`, value: claims, unit: 'frames', most: 15_000 },
    );
  });
  return figures;
}

/** Each is the median for several names. */
async function roundTripsOf(group: SimulatedGroup, host: Disgover) {
  const [updates, unregisters] = [[] as number[], [] as number[]];
  for (let i = 0; i < SAMPLES; i++) {
    const name = `job-${i}`;
    await host.register({ name, data });
    await group.runtime.sleep(QUIET_MS);
    updates.push(await group.msOf(host.register({ name, data: { ...data, load: 1 } })));
    unregisters.push(await group.msOf(host.unregister({ name })));
  }
  return { update: median(updates) / ROUND_TRIP_MS, unregister: median(unregisters) / ROUND_TRIP_MS };
}

/** The frames of the whole group, from the first call until the last one has resolved. */
async function framesOf({ network, runtime }: SimulatedGroup, call: (number: number) => Promise<unknown>) {
  await runtime.sleep(QUIET_MS);
  const before = network.counts.frames;
  let made = 0;
  await inFlight(WIDTH, CALLS, () => call(made++));
  return network.counts.frames - before;
}
