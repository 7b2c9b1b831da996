// Each random history of plain nodes twice: with all nodes of an earlier release, and with half of them new.

import { shrink } from '../../test/histories/agents/history.js';
import type { Print } from '../../test/histories/agents/scene.js';
import type { Build } from '../../test/histories/finds/build.js';
import { type History, historyOf, titleOf } from '../../test/histories/finds/history.js';
import { commandOf, runScene } from '../../test/histories/finds/run.js';
import { printFigures } from '../lib/figures.js';
import { exportsOf, packagesOf } from '../lib/released.js';
import { printTable } from '../lib/report.js';
import { record } from '../lib/results.js';
import type { Parameters } from './flags.js';
import { type Half, MixedScene, type Network } from './mixed-scene.js';

const ARBITERS = ['compose', 'g-set', 'last-write-wins', 'signed', 'union', 'vector-clock'];
/** Runs of a shrunk history with other ids and delays. They tell chance from a cause. */
const VARIANTS = 20;

type Play = (history: History, network: Network, until?: string, print?: Print) => Promise<MixedScene>;

export async function runMixed(parameters: Parameters, folder: string): Promise<void> {
  const { seed: first, seeds, only, trace } = parameters;
  const subPaths = ['', '/transports/memory', ...ARBITERS.map((name) => `/arbiters/${name}`)];
  const released = await exportsOf<Build>(packagesOf(folder, '').old, subPaths);
  const play: Play = (history, network, until, print) =>
    runScene(new MixedScene(history, released, network, print), until);

  const wrong: { seed: number; network: Network; kind: string; half: Half }[] = [];
  const suspects: { history: History; kind: string }[] = [];
  for (let seed = first; seed < first + seeds; seed++) {
    const whole = historyOf(seed, false);
    const history = {
      ...whole,
      steps: whole.steps.filter(({ index }) => only.length === 0 || only.includes(index)),
    };
    const kinds = { released: [] as string[], mixed: [] as string[] };
    for (const network of ['released', 'mixed'] as const) {
      if (trace) console.log(`\n${titleOf(whole)}, ${network}`);
      const scene = await play(history, network, undefined, trace ? console.log : undefined);
      wrong.push(...scene.wrong.map((one) => ({ seed, network, ...one })));
      kinds[network] = [...scene.failures.keys()];
    }
    const added = kinds.mixed.filter((kind) => !hasKind(kinds.released, kind));
    if (added.length > 0)
      console.log(`seed ${seed}, ${titleOf(whole)}, only when mixed: ${added.join('; ')}`);
    suspects.push(...added.map((kind) => ({ history, kind })));
  }
  for (const { history, kind } of suspects.slice(0, trace ? 0 : parameters.shrink))
    console.log(`\n${await explain(play, history, kind)} --released ${folder}`);

  const among = (network: Network, kind?: string, half?: Half) =>
    wrong.filter(
      (one) => one.network === network && one.kind === (kind ?? one.kind) && one.half === (half ?? one.half),
    );
  const historiesOf = (some: typeof wrong) => new Set(some.map(({ seed }) => seed)).size;
  const cellOf = (some: typeof wrong) => `${some.length} (${historiesOf(some)})`;
  console.log('\nWrong answers (histories), by the half of the nodes that gave them');
  printTable([
    [
      'kind',
      'first half, released',
      'in the mixed network',
      'second half, released',
      'new, in the mixed network',
    ],
    ...[...[...new Set(wrong.map(({ kind }) => kind))].sort(), undefined].map((kind) => [
      kind ?? 'all',
      ...(['kept', 'upgraded'] as const).flatMap((half) => [
        cellOf(among('released', kind, half)),
        cellOf(among('mixed', kind, half)),
      ]),
    ]),
  ]);
  const [alone, mixed] = [among('released'), among('mixed')];
  const figures = [
    { name: 'histories', value: seeds, unit: '' },
    { name: 'wrong ones, released', value: historiesOf(alone), unit: '' },
    { name: 'wrong ones, mixed', value: historiesOf(mixed), unit: '', most: historiesOf(alone) },
    { name: 'wrong answers, released', value: alone.length, unit: '' },
    { name: 'wrong answers, mixed', value: mixed.length, unit: '', most: alone.length },
    {
      name: 'with a kind of fault only when mixed',
      value: new Set(suspects.map(({ history }) => history)).size,
      unit: '',
    },
  ];
  printFigures({ histories: { figures } });
  record(parameters.json, { bench: 'histories', parameters, figures, wrong });
}

/** The same fault may show in a find or in `register`, and during the faults or after them. */
function hasKind(kinds: Iterable<string>, kind: string): boolean {
  const bare = (one: string) => one.replace(/^register: |, during faults$/g, '');
  return [...kinds].some((one) => bare(one) === bare(kind));
}

/** The story of the shortest part that fails in this way when mixed, and how often each network fails in it. */
async function explain(play: Play, history: History, kind: string): Promise<string> {
  const short = await shrink(history, async (part) => (await play(part, 'mixed', kind)).failures.has(kind));
  const { story, failures } = await play(short, 'mixed', kind);
  const failed = { released: 0, mixed: 0 };
  for (let i = 0; i < VARIANTS; i++)
    for (const network of ['released', 'mixed'] as const) {
      // The remainder by 4 decides whether the steps begin while the network is new.
      const scene = await play({ ...short, seed: (short.seed + 4 * i) % 2 ** 32 }, network, kind);
      if (hasKind(scene.failures.keys(), kind)) failed[network]++;
    }
  return [
    titleOf(history),
    ...story.slice(0, story.indexOf(failures.get(kind) as string) + 1),
    `Of ${VARIANTS} runs with other ids and delays, ${failed.mixed} fail so when mixed, and ${failed.released} when released.`,
    commandOf(history, short.steps),
  ].join('\n');
}
