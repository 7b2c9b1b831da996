// Figures that have a limit: one that is beyond it ends the run with status 1.

import { type Figure, isReached } from './figures.js';
import { digits, printTable } from './report.js';

/** Prints them, and returns them for the record. */
export function gate(title: string, figures: readonly Figure[]): readonly Figure[] {
  printTable([
    [title, '', '', 'gate'],
    ...figures.map((figure) => [
      figure.name,
      `${digits(figure.value, 2)} ${figure.unit}`,
      isReached(figure) ? 'within' : 'BEYOND',
      limitOf(figure),
    ]),
  ]);
  if (!figures.every(isReached)) process.exitCode = 1;
  return figures;
}

function limitOf({ most, least }: Figure): string {
  if (most !== undefined) return `at most ${most.toLocaleString('en-US')}`;
  return least === undefined ? '' : `at least ${least.toLocaleString('en-US')}`;
}
