// Histories that are kept in files. A file has the network and the list of steps, so it does not depend on a generator.

import { readFileSync, writeFileSync } from 'node:fs';
import * as actors from './actors/run.js';
import * as agents from './agents/run.js';
import type { Print } from './agents/scene.js';
import * as finds from './finds/run.js';
import * as owners from './owners/run.js';

const families = { agents, finds, owners, actors };

export type Family = keyof typeof families;

export interface SavedHistory {
  /** One sentence, which becomes the title of the test. */
  readonly covers: string;
  readonly family: Family;
  /** A `History` of that family. */
  readonly history: { readonly steps: readonly { readonly index: number }[] };
}

export function readHistory(path: string | URL): SavedHistory {
  const saved: SavedHistory = JSON.parse(readFileSync(path, 'utf8'));
  if (!Object.hasOwn(families, saved.family) || !Array.isArray(saved.history?.steps))
    throw new Error(`${path} is not a saved history`);
  return saved;
}

/** Puts each step on one line. */
export function writeHistory(path: string, saved: SavedHistory): void {
  const text = JSON.stringify(saved, null, 2);
  writeFileSync(path, `${text.replace(/\{\s+"index"[^}]*\}/g, (step) => step.replace(/\s+/g, ' '))}\n`);
}

/** Resolves to the story of the history if something is wrong in it. */
export async function replay({ family, history }: SavedHistory, print?: Print): Promise<string | undefined> {
  if (family === 'agents') return agents.run(history as never, print);
  const { failures, story } = await families[family].run(history as never, { print });
  return failures.size > 0 ? story.join('\n') : undefined;
}
