// Saves a history in a file, and replays such a file.

import { families } from '../../histories/families.js';
import { run } from '../../histories/runner.js';
import { readHistory, type SavedHistory, writeHistory } from '../../histories/saved.js';
import { UsageError } from '../../support/runs/usage-error.js';
import { adjusted, familiesOf, type Parameters } from './flags.js';

/** Runs one history, from a file or from a seed. It is saved first, because a wrong history may never end. */
export async function runSaved(parameters: Parameters): Promise<void> {
  const { save, trace } = parameters;
  if (parameters.released !== undefined) throw new UsageError('--released: not with --save or --replay');
  const whole = parameters.replay === undefined ? generate(parameters) : read(parameters.replay);
  const saved = { ...whole, history: adjusted(whole.history, parameters) };
  if (save !== undefined) writeHistory(save, saved);
  const { failures, story } = await run(families[saved.family], saved.history, {
    print: trace ? console.log : undefined,
  });
  console.log(failures.size > 0 ? story.join('\n') : 'The history agrees with the model.');
  if (save !== undefined) console.log(`Saved in ${save}. Say in its field "covers" what it tests.`);
  if (failures.size > 0) process.exitCode = 1;
}

function generate(parameters: Parameters): SavedHistory {
  const [family, another] = familiesOf(parameters);
  if (family === undefined || another !== undefined) throw new UsageError('--save: name one --family');
  return { covers: '', family, history: families[family].historyOf(parameters.seed, parameters.steps) };
}

function read(path: string): SavedHistory {
  try {
    return readHistory(path);
  } catch (error) {
    throw new UsageError(`--replay: ${(error as Error).message}`);
  }
}
