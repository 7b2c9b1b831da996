// Reads the file of `--latency`: a square table of round trips, with or without the names of its sites.

import { DisgoverError, quote } from '../../base/errors.js';
import { MAX_ROUND_TRIP_MS, MAX_SITES } from '../../testing/hops/cells.js';
import { isNumeric, type Row, readSheet } from './spreadsheet.js';

const MISSING = /^(?:|[-–—]|#?n\/?a|nan|null)$/i;
const EXPECTED = 'expected a square table of round trips in ms, with a row and a column for each site';

type Fail = (detail: string) => never;

/** `where` prefixes the message. @throws DisgoverError `ERR_BAD_MATRIX`. */
export function parseMatrix(saved: Uint8Array, where: string): number[][] {
  const fail: Fail = (detail) => {
    throw new DisgoverError('BAD_MATRIX', `${where}: ${detail}`);
  };
  // The first bytes of a ZIP file (.xlsx, .ods), and of an .xls file.
  if (['80,75,3,4', '208,207,17,224'].includes(saved.subarray(0, 4).join())) fail('save the workbook as CSV');
  const { rows: all, numberOf } = readSheet(saved);
  const { header, rows } = tableIn(all) ?? fail(`it has no numbers; ${EXPECTED}`);
  const sites = rows.length;
  if (sites > MAX_SITES) fail(`${sites} rows are more than ${MAX_SITES}; ${EXPECTED}`);

  const isWider = header !== undefined && rows.some(({ cells }) => cells.length > sites);
  const hasNames =
    isWider || rows.every(({ cells: [first = ''] }) => !isNumeric(first) && !MISSING.test(first));
  const offset = Number(hasNames);
  const width = Math.max(...rows.map(({ cells }) => cells.length - offset));
  // The last column of a triangle may be empty.
  if (width > sites || width < sites - offset)
    fail(`it has ${sites} rows and ${width} columns of values; ${EXPECTED}`);
  const columns = hasNames && header ? columnsOf(header, rows, fail) : [...rows.keys()];

  const given = rows.map(({ line, cells }) =>
    columns.map((column) => {
      const cell = cells[column + offset] ?? '';
      const ms = numberOf(cell);
      if (MISSING.test(cell) || (ms !== undefined && ms <= MAX_ROUND_TRIP_MS)) return ms;
      const advice = `write 0 to ${MAX_ROUND_TRIP_MS} ms, with one decimal mark in the file and no thousands separator`;
      return fail(`line ${line}: ${quote(cell)} is not a round trip; ${advice}`);
    }),
  );
  if (!hasNames && sites > 2 && [given[0], given.map(([first]) => first)].every(countsSites))
    fail('the first row and column may be the numbers of the sites: empty the corner, or add names');
  // Without names, a triangle with an empty diagonal would pass for a smaller matrix.
  const opposite = (i: number, j: number) => (i === j ? 0 : hasNames ? given[j]?.[i] : undefined);
  const matrix = rows.map(({ line }, i) =>
    rows.map(
      (_, j) =>
        given[i]?.[j] ?? opposite(i, j) ?? fail(`line ${line}: the round trip to site ${j + 1} is missing`),
    ),
  );
  // Scripts fill the other triangle with zeros.
  const whole = matrix.map((row, i) => row.map((ms, j) => ms || (matrix[j]?.[i] as number)));
  // A list of pairs can be square by chance.
  const odd = rows.find(
    (_, i) => sites > 1 && whole[i]?.every((ms, j, row) => j === i || ms < (row[i] as number)),
  );
  if (odd) fail(`line ${odd.line}: the site is farther from itself than from all others; ${EXPECTED}`);
  return whole.some((row) => row.some((ms) => ms > 0)) ? whole : fail('all round trips are 0');
}

/** Whether the values after the corner count up from 0 or 1. */
function countsSites([, ...values]: readonly (number | undefined)[] = []): boolean {
  return [0, 1].some((start) => values.every((value, i) => value === start + i));
}

/** Finds the table between titles and notes, and removes empty columns to its left. */
function tableIn(all: readonly Row[]): { header: Row | undefined; rows: Row[] } | undefined {
  const hasNumbers = ({ cells }: Row) => cells.some(isNumeric);
  const first = all.findIndex(hasNumbers);
  if (first === -1) return undefined;
  const headerAt = isIndex(all.slice(first))
    ? first
    : all.slice(0, first).findLastIndex(({ cells }) => cells.filter(Boolean).length > 1);
  const header = all[headerAt];
  // A row of a triangle may have only its name.
  const rows = all
    .slice(headerAt + 1)
    .filter((row) => hasNumbers(row) || header?.cells.includes(row.cells.find(Boolean) as string));
  const margin = Math.min(...rows.map(({ cells }) => cells.findIndex(Boolean)));
  return { header, rows: rows.map(({ line, cells }) => ({ line, cells: cells.slice(margin) })) };
}

/** Whether the first row numbers the columns from 0 or 1, as pandas does for a matrix without names. */
function isIndex([first, ...others]: readonly Row[]): boolean {
  const numbers = first?.cells.slice(-others.length) ?? [];
  const start = numbers[0] === '1' ? 1 : 0;
  const hasCorner = first?.cells.length === others.length || !isNumeric(first?.cells[0] ?? '');
  return hasCorner && others.length > 1 && others.every((_, i) => numbers[i] === String(start + i));
}

/** The column of each row's site. Rows and columns may be sorted differently. */
function columnsOf(header: Row, rows: readonly Row[], fail: Fail): number[] {
  // R replaces the punctuation in the names of columns.
  const plain = (name = '') => name.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');
  const names = header.cells.slice(-rows.length).map(plain);
  const columns = rows.map(({ cells }) => names.indexOf(plain(cells[0])));
  // R and pandas number the rows or columns that have no names.
  const isNumbered = (list: readonly string[]) => list.every((name) => /^[vx]?\d+$/.test(name));
  const isUnnamed = isNumbered(names) || isNumbered(rows.map(({ cells }) => plain(cells[0])));
  if (isUnnamed && columns.every((column) => column === -1)) return [...rows.keys()];
  const odd = rows.find((_, i) => columns[i] === -1 || columns.indexOf(columns[i] as number) < i);
  return odd
    ? fail(`line ${odd.line}: the site ${quote(odd.cells[0] ?? '')} has no column of its own`)
    : columns;
}
