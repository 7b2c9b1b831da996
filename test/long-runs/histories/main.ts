// Random histories in virtual time, compared with their reference models.

import { families } from '../../histories/families.ts';
import { type History, titleOf } from '../../histories/history.ts';
import { explain, type Family, run as runHistory, shrink } from '../../histories/runner.ts';
import { type Figure, printFigures } from '../../support/runs/figures.ts';
import { refuseGiven } from '../../support/runs/flags.ts';
import { record } from '../../support/runs/results.ts';
import { adjusted, familiesOf, type Parameters, repeatedFlags } from './flags.ts';
import { runMixed } from './mixed.ts';
import { runSaved } from './saved.ts';
import { runTimed } from './timed.ts';

export { flags } from './flags.ts';

export async function run(given: Parameters): Promise<void> {
  const parameters = { ...given, seed: given.from ?? given.seed };
  if (parameters.seconds !== undefined) return runTimed(parameters, parameters.seconds);
  refuseGiven(parameters, ['loopback-only'], 'only with --seconds');
  if (parameters.replay === undefined) refuseGiven(parameters, ['reseed'], 'only with --replay');
  if ((parameters.save ?? parameters.replay ?? parameters.mark) !== undefined) return runSaved(parameters);
  if (parameters.released !== undefined) {
    await runMixed(parameters, parameters.released);
    return;
  }
  const results: Record<string, { figures: Figure[]; wrong: number[] }> = {};
  for (const name of familiesOf(parameters)) results[name] = await runFamily(families[name], parameters);
  printFigures(results);
  if (Object.values(results).some(({ wrong }) => wrong.length > 0)) process.exitCode = 1;
  record(parameters.json, { bench: 'histories', parameters, ...results });
}

async function runFamily(family: Family, parameters: Parameters) {
  const { seed: first, seeds, only, trace } = parameters;
  const wrong: number[] = [];
  const byKind = new Map<string, History[]>();
  let [checks, exact, prompt] = [0, 0, 0];
  const before = process.cpuUsage();
  for (let seed = first; seed < first + seeds; seed++) {
    const history = adjusted(family.historyOf(seed, parameters.steps), parameters);
    if (trace) console.log(titleOf(history));
    const { failures, story, counts } = await runHistory(family, history, {
      print: trace ? console.log : undefined,
    });
    checks += counts.checks;
    exact += counts.exact;
    prompt += counts.prompt;
    if (failures.size === 0) continue;
    wrong.push(seed);
    for (const kind of failures.keys()) byKind.set(kind, [...(byKind.get(kind) ?? []), history]);
    const lines = only.length > 0 && !trace ? story : failures.values();
    console.log([`${family.name}, seed ${seed}: ${titleOf(history)}`, ...lines].join('\n'));
  }
  const { user, system } = process.cpuUsage(before);
  if (!trace && only.length === 0) await explainKinds(family, byKind, parameters);
  const figures: Figure[] = [
    { name: 'histories', value: seeds, unit: '' },
    { name: 'wrong ones', value: wrong.length, unit: '', most: 0 },
    { name: 'checks', value: checks, unit: '' },
    // A model that allows several outcomes in most checks finds few faults.
    { name: 'checks that allow one outcome', value: (100 * exact) / Math.max(1, checks), unit: '%' },
    ...(prompt > 0 ? [{ name: 'checks that demand a notice', value: prompt, unit: '' }] : []),
    { name: 'processor time of a history', value: (user + system) / 1_000 / seeds, unit: 'ms' },
  ];
  return { figures, wrong };
}

/** Lists the kinds of failure, and shrinks one history of each of the most frequent ones. */
async function explainKinds(family: Family, byKind: Map<string, History[]>, parameters: Parameters) {
  const kinds = [...byKind].sort(([, a], [, b]) => b.length - a.length);
  for (const [rank, [kind, histories]] of kinds.entries()) {
    const seeds = histories.slice(0, 20).map(({ seed }) => seed);
    console.log(`\n${histories.length} × ${kind}: seeds ${seeds.join(' ')}`);
    if (rank >= parameters.shrink) continue;
    const shortest = histories.reduce((a, b) => (b.steps.length < a.steps.length ? b : a));
    console.log(
      (await explain(family, await shrink(family, shortest, kind), kind)) + repeatedFlags(parameters),
    );
  }
}
