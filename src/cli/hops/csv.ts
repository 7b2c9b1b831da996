// The results of a sweep as CSV (RFC 4180, UTF-8, LF), with one row for each lookup.

import { figureNames, type HopsLookup } from '../../testing/hops/figures.js';
import type { HopsResult } from '../../testing/hops/measure-hops.js';
import { type HopsCell, holdersOf, parameterNames, parameters } from '../../testing/hops/parameters.js';
import { type Origin, spelled } from './labels.js';

type Value = string | number | boolean | undefined;

const ROWS_IN_PART = 1_000;

/** A lookup has its own `target`, which may be `absent`. `replicas` is last, so that no column has moved. */
const settings = parameterNames.filter((name) => name !== 'target' && name !== 'replicas');
const measured = ['target', 'found', ...figureNames] as const;

/** Yields the text in parts: the whole may not fit in memory. */
export function* csvOf(results: readonly HopsResult[], origin: Origin): Generator<string> {
  const names = ['version', 'mode', ...settings, 'latency', 'arbiter', 'network', 'lookup', ...measured];
  yield `${names.map((name) => spelled(name, '_')).join(',')},replicas\n`;
  for (const { cell, lookups } of results) {
    const start = fieldsOf(settingOf(cell, origin));
    const rowOf = (lookup: HopsLookup, i: number) =>
      `${start},${fieldsOf([lookup.network, i, ...measured.map((name) => rounded(lookup[name])), holdersOf(cell)])}\n`;
    for (let first = 0; first < lookups.length; first += ROWS_IN_PART)
      yield lookups
        .slice(first, first + ROWS_IN_PART)
        .map((lookup, i) => rowOf(lookup, first + i))
        .join('');
  }
}

/** A parameter of the other mode is empty. */
function settingOf(cell: HopsCell, { version, latency, arbiter }: Origin): Value[] {
  const { mode } = cell;
  const values = settings.map((name) => ((parameters[name].mode ?? mode) === mode ? cell[name] : undefined));
  return [
    version,
    mode,
    ...values,
    latency ?? 'lognormal',
    arbiter ?? (mode === 'engine' ? 'vector-clock' : ''),
  ];
}

function rounded(value: Value): Value {
  return typeof value === 'number' ? Math.round(value * 1e4) / 1e4 : value;
}

/** Booleans are 1 and 0, of which every tool can take a mean. */
function fieldsOf(values: readonly Value[]): string {
  const fields = values.map((value = '') => {
    if (typeof value !== 'string') return Number(value);
    return /[",\r\n]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value;
  });
  return fields.join(',');
}
