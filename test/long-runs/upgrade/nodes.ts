// Library nodes of two releases in real processes. Each release dials the other, with and without a secret.

import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Packages, Version } from '../../support/built/released.ts';
import type { Child } from '../../support/processes/child.ts';
import { ProcessGroup } from '../../support/processes/process-group.ts';
import type { Figure } from '../../support/runs/figures.ts';
import { holdsSoon } from './agents/mixed-cluster.ts';
import type { Calls, Start } from './node-program.ts';

export const PROGRAM = new URL('./node-program.ts', import.meta.url);
/** The release of the seed, and that of the node that dials it. */
const DIRECTIONS = [
  ['old', 'new'],
  ['new', 'old'],
] as const;
const CASES = [undefined, randomBytes(32).toString('base64')].flatMap((secret) =>
  DIRECTIONS.map(([seed, dialler]) => ({
    seed,
    dialler,
    secret,
    title: `${dialler} dials ${seed}${secret ? ' with a secret' : ''}`,
  })),
);

type Node = Child<Calls>;

/** Runs a check on new nodes. The first is the seed of the others. */
function withNodes<Result>(
  folders: readonly string[],
  options: Pick<Start, 'hasSets' | 'secret'>,
  check: (nodes: readonly Node[]) => Promise<Result>,
): Promise<Result> {
  return new ProcessGroup().run(async (group) => {
    const [first, ...others] = folders.map((folder) => ({ folder, node: group.start<Calls>(PROGRAM) }));
    if (first === undefined) throw new Error('a check needs nodes');
    const seed = await first.node.call('start', { folder: first.folder, seeds: [], ...options });
    for (const { folder, node } of others) await node.call('start', { folder, seeds: [seed], ...options });
    return check([first, ...others].map(({ node }) => node));
  });
}

/** Resolves to the number of nodes that do not come to the expected answer. */
async function countWrong(nodes: readonly Node[], read: (node: Node) => Promise<unknown>, expected: unknown) {
  const isRight = (node: Node) => holdsSoon(async () => isDeepStrictEqual(await read(node), expected));
  return (await Promise.all(nodes.map(isRight))).filter((right) => !right).length;
}

/** Each node registers, changes and unregisters a name, which all nodes find and watch. */
async function changeNames(nodes: readonly Node[]): Promise<{ finds: number; watches: number }> {
  const wrong = { finds: 0, watches: 0 };
  for (const [i, host] of nodes.entries()) {
    const name = `name-${i}`;
    for (const node of nodes) await node.call('watch', name);
    for (const data of [{ version: 1 }, { version: 2 }, undefined]) {
      await (data === undefined ? host.call('unregister', name) : host.call('register', { name, data }));
      wrong.finds += await countWrong(nodes, (node) => node.call('find', name), data);
      wrong.watches += await countWrong(nodes, (node) => node.call('watched', name), data);
    }
  }
  return wrong;
}

/** Each node adds an element to one set. Resolves to the number of nodes that do not find them all. */
async function fillSet(nodes: readonly Node[]): Promise<number> {
  for (const [i, node] of nodes.entries())
    await node.call('register', { name: 'pool', data: { members: { [`worker-${i}`]: i } } });
  const members = Object.fromEntries(nodes.map((_, i) => [`worker-${i}`, i]));
  return countWrong(nodes, (node) => node.call('find', 'pool'), { members });
}

export async function countComplaints(nodes: readonly Node[]): Promise<number> {
  const said = await Promise.all(nodes.map((node) => node.call('said')));
  const complaints = said.flatMap(({ warnings, refusals }) => [...warnings, ...refusals]);
  for (const text of complaints) console.error(`WRONG: ${text}`);
  return complaints.length;
}

export async function inOneGroup(packages: Packages): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const { seed, dialler, secret, title } of CASES) {
    const folders = [seed, dialler, dialler, seed].map((version) => packages[version]);
    const names = await withNodes(folders, { secret }, async (nodes) => ({
      ...(await changeNames(nodes)),
      complaints: await countComplaints(nodes),
    }));
    const counts = {
      'wrong finds': names.finds,
      'wrong watches': names.watches,
      'incomplete sets': await withNodes(folders, { secret, hasSets: true }, fillSet),
      'warnings and refusals': names.complaints,
    };
    for (const [name, value] of Object.entries(counts))
      figures.push({ name: `${title}: ${name}`, value, unit: '', most: 0 });
  }
  return figures;
}

/** `packages.old` is a release that is refused. */
export async function keptApart(packages: Packages): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const { seed, dialler, secret, title } of CASES)
    await withNodes([packages[seed], packages[dialler]], { secret }, async (nodes) => {
      const nodeOf = (version: Version) => nodes[version === seed ? 0 : 1] as Node;
      for (const version of ['new', 'old'] as const) {
        const node = nodeOf(version);
        const isOldSeed = version === 'old' && version === seed;
        // An old seed with a secret cannot read the first message, so it never learns the dialler's version.
        const code = isOldSeed && secret ? 'HELLO_EXPECTED' : 'VERSION_MISMATCH';
        // An old seed has no warning for a peer that it refuses, only the event `refused`.
        const channel = isOldSeed ? 'refusals' : 'warnings';
        const reason = async () => (await node.call('said'))[channel].find((text) => text.includes(code));
        const hasSaidWhy = await holdsSoon(async () => (await reason()) !== undefined);
        console.log(`${title}, ${channel} of the ${version} node: ${await reason()}`);
        const name = `${title}: the ${version} node`;
        figures.push(
          { name: `${name} says why`, value: Number(hasSaidWhy), unit: '', least: 1 },
          {
            name: `${name} has peers`,
            value: await countWrong([node], (one) => one.call('peers'), 0),
            unit: '',
            most: 0,
          },
        );
      }
    });
  return figures;
}
