// Random histories of real agents in virtual time, compared with the reference model in test/histories.

import { historyOf, titleOf } from '../test/histories/history.js';
import { explain, runScene } from '../test/histories/run.js';
import { Scene } from '../test/histories/scene.js';
import { checkFigures, runPlain } from './find-histories.js';
import { choices, file, flag, type Given, integer, integers, seed, text } from './lib/parameters.js';
import { record } from './lib/results.js';
import { UsageError } from './lib/usage-error.js';
import { runMixed } from './mixed-histories.js';
import { printFigures } from './processes/figures.js';

const FAMILIES = ['finds', 'owners', 'actors'] as const;

export const flags = {
  seed: seed(1),
  from: integer(0, 2 ** 32 - 1, 'another name for --seed'),
  seeds: integer(1, 1_000_000, 'histories, with the seeds from --seed on', 2_000),
  steps: integer(1, 1_000, 'in each history of agents', 40),
  plain: flag('of plain nodes, without a cluster'),
  family: choices(
    FAMILIES,
    'with --plain: histories of registrations and finds, of claims and their owners, or of disgover/actors',
    FAMILIES,
  ),
  released: text('with --plain: a built clone of an earlier release, which half of the nodes run'),
  control: flag('with a control plane'),
  only: integers(0, 1_000, 'run only the steps with these numbers', []),
  shrink: integer(0, 1_000, 'wrong histories that are shrunk and told; with --plain, one of each kind', 3),
  trace: flag('print each step, and between them the logs, and the checks or the control state'),
  json: file('where the figures are written'),
};

export async function run(given: Given<typeof flags>): Promise<void> {
  const parameters = { ...given, seed: given.from ?? given.seed };
  if (parameters.released !== undefined) {
    if (!parameters.plain) throw new UsageError('--released: only with --plain');
    return runMixed(parameters, parameters.released);
  }
  if (parameters.plain) return runPlain(parameters);
  const { seed: first, seeds, only, shrink, control, trace } = parameters;
  const wrong: number[] = [];
  const total = { checks: 0, exact: 0 };
  for (let seed = first; seed < first + seeds; seed++) {
    const whole = historyOf(seed, parameters.steps, control);
    const steps = whole.steps.filter(({ index }) => only.length === 0 || only.includes(index));
    const scene = new Scene({ ...whole, steps }, trace ? console.log : undefined);
    const story = await runScene(scene);
    total.checks += scene.compared.checks;
    total.exact += scene.compared.exact;
    if (story === undefined) continue;
    wrong.push(seed);
    console.log(`seed ${seed}, ${titleOf(whole)}: ${/^WRONG.*/m.exec(story)}`);
    if (trace) continue;
    if (only.length > 0) console.log(story);
    else if (wrong.length <= shrink) console.log(await explain(whole));
  }
  const figures = [
    { name: 'histories', value: seeds, unit: '' },
    { name: 'wrong ones', value: wrong.length, unit: '', most: 0 },
    ...checkFigures(total),
  ];
  printFigures({ histories: { figures } });
  if (wrong.length > 0) process.exitCode = 1;
  record(parameters.json, { bench: 'histories', parameters, figures, wrong });
}
