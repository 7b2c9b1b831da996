// Random histories of plain nodes in virtual time, compared with the reference models in test/histories/finds,
// test/histories/owners and test/histories/actors.

import * as actorHistories from '../../test/histories/actors/history.js';
import * as actorRuns from '../../test/histories/actors/run.js';
import * as findHistories from '../../test/histories/finds/history.js';
import * as findRuns from '../../test/histories/finds/run.js';
import * as ownerHistories from '../../test/histories/owners/history.js';
import * as ownerRuns from '../../test/histories/owners/run.js';
import { type Figure, printFigures } from '../lib/figures.js';
import { record } from '../lib/results.js';
import type { Parameters } from './flags.js';

interface AnyHistory {
  readonly nodes: number;
  readonly steps: readonly { readonly index: number }[];
}

interface Family<History extends AnyHistory> {
  historyOf(seed: number): History;
  titleOf(history: History): string;
  run(history: History, options: findRuns.RunOptions): Promise<findRuns.Outcome>;
  explain(history: History, kind: string): Promise<string>;
  commandOf(history: History): string;
}

const families = {
  finds: (parameters: Parameters) =>
    runFamily<findHistories.History>({ ...findHistories, ...findRuns }, parameters),
  owners: (parameters: Parameters) =>
    runFamily<ownerHistories.History>({ ...ownerHistories, ...ownerRuns }, parameters),
  actors: (parameters: Parameters) =>
    runFamily<actorHistories.History>({ ...actorHistories, ...actorRuns }, parameters),
};

export async function runPlain(parameters: Parameters): Promise<void> {
  const results: Record<string, { figures: Figure[]; wrong: number[] }> = {};
  for (const name of parameters.family) results[name] = await families[name](parameters);
  printFigures(results);
  if (Object.values(results).some(({ wrong }) => wrong.length > 0)) process.exitCode = 1;
  record(parameters.json, { bench: 'histories', parameters, ...results });
}

async function runFamily<History extends AnyHistory>(family: Family<History>, parameters: Parameters) {
  const { historyOf, titleOf, run: runHistory, explain, commandOf } = family;
  const { seed: first, seeds, only, shrink, trace } = parameters;
  const byKind = new Map<string, number[]>();
  const total = { checks: 0, exact: 0 };
  const before = process.cpuUsage();
  for (let seed = first; seed < first + seeds; seed++) {
    const whole = historyOf(seed);
    const steps = whole.steps.filter(({ index }) => only.length === 0 || only.includes(index));
    if (trace) console.log(titleOf(whole));
    const { failures, story, counts } = await runHistory(
      { ...whole, steps },
      { print: trace ? console.log : undefined },
    );
    total.checks += counts.checks;
    total.exact += counts.exact;
    if (failures.size === 0) continue;
    for (const kind of failures.keys()) byKind.set(kind, [...(byKind.get(kind) ?? []), seed]);
    console.log(`seed ${seed}, ${titleOf(whole)}: ${[...failures.keys()].join('; ')}`);
    if (only.length > 0 && !trace) console.log(story.join('\n'));
  }
  const { user, system } = process.cpuUsage(before);
  const kinds = [...byKind].sort(([, a], [, b]) => b.length - a.length);
  for (const [kind, wrong] of kinds.slice(0, trace || only.length > 0 ? 0 : shrink)) {
    const smallest = wrong.map((seed) => historyOf(seed)).reduce((a, b) => (b.nodes < a.nodes ? b : a));
    console.log(`\n${await explain(smallest, kind)}`);
  }
  for (const [kind, wrong] of kinds) {
    console.log(`\n${wrong.length} × ${kind}: seeds ${wrong.slice(0, 20).join(' ')}`);
    console.log(`  ${commandOf(historyOf(wrong[0] as number))}`);
  }
  const wrong = [...new Set(kinds.flatMap(([, some]) => some))].sort((a, b) => a - b);
  const figures: Figure[] = [
    { name: 'histories', value: seeds, unit: '' },
    { name: 'wrong ones', value: wrong.length, unit: '', most: 0 },
    ...checkFigures(total),
    { name: 'processor time of a history', value: (user + system) / 1_000 / seeds, unit: 'ms' },
  ];
  return { figures, wrong };
}

/** A model that allows several outcomes in most checks finds few faults. */
export function checkFigures({ checks, exact }: { checks: number; exact: number }): Figure[] {
  return [
    { name: 'checks', value: checks, unit: '' },
    { name: 'checks that allow one outcome', value: (100 * exact) / Math.max(1, checks), unit: '%' },
  ];
}
