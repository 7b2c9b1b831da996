// What hosts have written down about their claims, and the search for two owners in it.
//
// All processes of a machine share the monotonic clock. A host reads it before and after it calls `stillOwns()`, because it
// may be paused in between. False is final, so a claim was owned from the end of its first check to the start of its last.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** One line of a journal. */
export interface Check {
  readonly before: number;
  readonly after: number;
  /** The names for which `stillOwns()` was true, by a key that is unique to each claim. */
  readonly owned: Readonly<Record<string, string>>;
}

export interface Tenure {
  readonly claim: string;
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

export function readJournals(folder: string): Check[] {
  return readdirSync(folder)
    .filter((file) => file.endsWith('.journal'))
    .flatMap((file) => readFileSync(join(folder, file), 'utf8').split('\n').slice(0, -1))
    .map((line) => JSON.parse(line));
}

export function tenuresOf(checks: readonly Check[]): Tenure[] {
  const tenures = new Map<string, Tenure>();
  for (const { before, after, owned } of checks)
    for (const [claim, name] of Object.entries(owned))
      tenures.set(claim, { claim, name, from: tenures.get(claim)?.from ?? after, to: before });
  return [...tenures.values()];
}

export function overlapsOf(tenures: readonly Tenure[]): [Tenure, Tenure][] {
  return tenures.flatMap((a, i) =>
    tenures
      .slice(i + 1)
      .filter((b) => a.name === b.name && a.from < b.to && b.from < a.to)
      .map((b): [Tenure, Tenure] => [a, b]),
  );
}
