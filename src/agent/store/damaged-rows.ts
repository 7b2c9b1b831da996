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

export function damagedRows(database: Database): readonly DamagedRow[] {
  return Object.entries(tables).flatMap(([table, [texts, json]]) => {
    const joined = [...texts, ...json].map((name) => `coalesce(${name}, '')`).join(" || ' ' || ");
    const isJson = ['1', ...json.map((name) => `coalesce(json_valid(${name}), 1)`)].join(' AND ');
    const read = (columns: string) =>
      database.prepare(`SELECT ${columns} FROM ${table}`).raw().all() as [ArrayBuffer | null, number][];
    const isSound = ([bytes, isValid]: [ArrayBuffer | null, number]) => !bytes || (isValid && isUtf8(bytes));
    // Reading the rows one by one takes ten times as long.
    if (read(`CAST(group_concat(${joined}) AS BLOB), min(${isJson})`).every(isSound)) return [];
    return read(`CAST(${joined} AS BLOB), ${isJson}`)
      .filter((row) => !isSound(row))
      .map(([bytes]) => {
        const hex = Buffer.from(bytes as ArrayBuffer).toString('hex');
        const own = `DELETE FROM ${table} WHERE CAST(${joined} AS BLOB) = x'${hex}'`;
        return { table, repair: repairs[table] ?? own };
      });
  });
}
