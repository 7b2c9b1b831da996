// Finds rows with damaged texts. SQLite's `quick_check` does not read texts, and libsql aborts the process
// when it reads one that is not UTF-8.

import { isUtf8 } from 'node:buffer';
import type { Database } from 'libsql';

/** For each table, its texts, and among them those in JSON. */
const tables: Readonly<Record<string, readonly [texts: readonly string[], json: readonly string[]]>> = {
  registrations: [['id'], ['contact', 'health', 'state']],
  directory: [['origin', 'id'], ['state']],
  origins: [['id'], []],
  peers: [['id'], ['contact']],
  tombstones: [['id', 'origin'], []],
  maintenance: [['reason'], []],
  node: [['id'], []],
};

/** Rows that are checked at once. They take about 30 ms. */
const PAGE = 10_000;

/** The rows of other members are fetched again. */
const REFETCH = 'DELETE FROM directory; DELETE FROM origins';
const repairs: Readonly<Record<string, string>> = {
  directory: REFETCH,
  origins: REFETCH,
  maintenance: "UPDATE maintenance SET reason = 'the stored reason is damaged'",
};

export interface DamagedRow {
  readonly table: string;
  /** The statement that deletes or replaces it. */
  readonly repair: string;
}

type Texts = [bytes: ArrayBuffer | null, isJson: number];

const isSound = ([bytes, isJson]: Texts) => !bytes || (isJson && isUtf8(bytes));

/** Calls `pause` between two pages of a table. */
export async function damagedRows(
  database: Database,
  pause: () => Promise<unknown>,
): Promise<readonly DamagedRow[]> {
  const damaged: DamagedRow[] = [];
  for (const [table, [texts, json]] of Object.entries(tables)) {
    const joined = [...texts, ...json].map((name) => `coalesce(${name}, '')`).join(" || ' ' || ");
    const isJson = ['1', ...json.map((name) => `coalesce(json_valid(${name}), 1)`)].join(' AND ');
    const [count] = database.prepare(`SELECT count(*) FROM ${table}`).raw().get() as [number];
    for (let offset = 0; offset < count; offset += PAGE) {
      if (offset > 0) await pause();
      const page = `SELECT * FROM ${table} LIMIT ${PAGE} OFFSET ${offset}`;
      const read = (columns: string) =>
        database.prepare(`SELECT ${columns} FROM (${page})`).raw().all() as Texts[];
      // Reading the rows one by one takes ten times as long.
      if (read(`CAST(group_concat(${joined}) AS BLOB), min(${isJson})`).every(isSound)) continue;
      for (const [bytes] of read(`CAST(${joined} AS BLOB), ${isJson}`).filter((row) => !isSound(row))) {
        const hex = Buffer.from(bytes as ArrayBuffer).toString('hex');
        const own = `DELETE FROM ${table} WHERE CAST(${joined} AS BLOB) = x'${hex}'`;
        damaged.push({ table, repair: repairs[table] ?? own });
      }
    }
  }
  return damaged;
}
