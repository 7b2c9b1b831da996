// The CPU time for ordinary contacts, beside that of a release. The two take turns, so that noise hits both.

import type * as built from '../../test/support/built/disgover.js';
import { exportsOf, type Packages } from '../../test/support/built/released.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { SimulatedGroup } from '../../test/support/simulated-group.js';

type Build = Pick<typeof built, 'Disgover' | 'memory'>;

const ROUNDS = 31;
const NAMES = 300;
const FINDS_OF_A_NAME = 5;

export async function smallContacts(packages: Packages): Promise<Figure[]> {
  const load = (folder: string) => exportsOf<Build>(folder, ['', '/transports/memory']);
  const [current, released] = [await load(packages.new), await load(packages.old)];
  const ratios = { register: [] as number[], find: [] as number[] };
  for (let round = 0; round < ROUNDS; round++) {
    const early = round % 2 ? await costsOf(released, round) : undefined;
    const now = await costsOf(current, round);
    const before = early ?? (await costsOf(released, round));
    ratios.register.push(now.register / before.register);
    ratios.find.push(now.find / before.find);
  }
  return Object.entries(ratios).map(([call, values]) => ({
    name: `${call}: the median ratio to the release`,
    value: values.sort((a, b) => a - b)[ROUNDS >> 1] as number,
    unit: '',
    most: 1.05,
  }));
}

async function costsOf(build: Build, seed: number) {
  const costs = { register: 0, find: 0 };
  await new SimulatedGroup(seed, { build }).run(async (group) => {
    await group.startMany(30);
    costs.register = await timeOf(NAMES, (i) =>
      group.any().register({ name: `name-${i}`, data: { port: i } }),
    );
    costs.find = await timeOf(FINDS_OF_A_NAME * NAMES, (i) =>
      group.any().find({ name: `name-${i % NAMES}` }, { fresh: true }),
    );
  });
  return costs;
}

async function timeOf(count: number, call: (i: number) => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  for (let i = 0; i < count; i++) await call(i);
  const { user, system } = process.cpuUsage(before);
  return user + system;
}
