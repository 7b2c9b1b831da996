// Saves a history in a file, and replays such a file.

import * as actors from '../../test/histories/actors/history.js';
import * as agents from '../../test/histories/agents/history.js';
import * as finds from '../../test/histories/finds/history.js';
import * as owners from '../../test/histories/owners/history.js';
import { readHistory, replay, type SavedHistory, writeHistory } from '../../test/histories/saved.js';
import { UsageError } from '../lib/usage-error.js';
import type { Parameters } from './flags.js';

/** Runs one history, from a file or from a seed. It is saved first, because a wrong history may never end. */
export async function runSaved(parameters: Parameters): Promise<void> {
  const { only, save, trace } = parameters;
  if (parameters.released !== undefined) throw new UsageError('--released: not with --save or --replay');
  const whole = parameters.replay === undefined ? generate(parameters) : read(parameters.replay);
  const steps = whole.history.steps.filter(({ index }) => only.length === 0 || only.includes(index));
  const saved = { ...whole, history: { ...whole.history, steps } };
  if (save !== undefined) writeHistory(save, saved);
  const story = await replay(saved, trace ? console.log : undefined);
  console.log(story ?? 'The history agrees with the model.');
  if (save !== undefined) console.log(`Saved in ${save}. Say in its field "covers" what it tests.`);
  if (story !== undefined) process.exitCode = 1;
}

function generate({ plain, family: [family, another], seed, steps, control }: Parameters): SavedHistory {
  if (!plain) return { covers: '', family: 'agents', history: agents.historyOf(seed, steps, control) };
  if (family === undefined || another !== undefined) throw new UsageError('--save: name one --family');
  return { covers: '', family, history: { finds, owners, actors }[family].historyOf(seed) };
}

function read(path: string): SavedHistory {
  try {
    return readHistory(path);
  } catch (error) {
    throw new UsageError(`--replay: ${(error as Error).message}`);
  }
}
