// Random histories of real agents in virtual time, compared with the reference model in test/histories.

import { historyOf, titleOf } from '../../test/histories/agents/history.js';
import { explain, runScene } from '../../test/histories/agents/run.js';
import { Scene } from '../../test/histories/agents/scene.js';
import { printFigures } from '../lib/figures.js';
import { record } from '../lib/results.js';
import { UsageError } from '../lib/usage-error.js';
import type { Parameters } from './flags.js';
import { runMixed } from './mixed.js';
import { checkFigures, runPlain } from './plain.js';
import { runSaved } from './saved.js';

export { flags } from './flags.js';

export async function run(given: Parameters): Promise<void> {
  const parameters = { ...given, seed: given.from ?? given.seed };
  if (parameters.save !== undefined || parameters.replay !== undefined) return runSaved(parameters);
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
