// Histories that are kept in files. A file has the network and the list of steps, so it does not depend on a generator.

import { readFileSync, writeFileSync } from 'node:fs';
import { type FamilyName, families } from './families.js';
import type { History } from './history.js';

export interface SavedHistory {
  /** One sentence, which becomes the title of the test. */
  readonly covers: string;
  readonly family: FamilyName;
  readonly history: History;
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
