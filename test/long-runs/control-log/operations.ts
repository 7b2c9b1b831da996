// What clients have asked of a log and when, and whether that is what one log would have answered, which does each thing at one moment between
// question and answer: whether it is linearizable.

/** Times by one clock. An append without a number was not answered: it may have been made, then or later. */
export interface Operation {
  readonly from: number;
  readonly to: number;
  /** What was appended. Absent: the log was read. */
  readonly value?: string;
  /** Of the entry that was appended, or of the last one that was read. */
  readonly number?: number | undefined;
}

/** As far as it matters here. `value`: of an append by a client. */
export interface Logged {
  readonly number: number;
  readonly term: number;
  readonly value?: string | undefined;
}

/** What is wrong with a log by itself, each as a sentence. */
export function faultsIn(log: readonly Logged[]): readonly string[] {
  const faults: string[] = [];
  const values = new Set<string>();
  for (const [i, { number, term, value }] of log.entries()) {
    if (number !== i + 1) faults.push(`entry ${number} is at place ${i + 1}`);
    if (term < (log[i - 1]?.term ?? 0))
      faults.push(`entry ${number} has the term ${term}, after a higher one`);
    if (value !== undefined && values.has(value)) faults.push(`entry ${number} repeats ${value}`);
    if (value !== undefined) values.add(value);
  }
  return faults;
}

/**
 * What no order of the operations explains. In general that takes a search through all orders (Wing and Gong 1993). Here the log has numbered
 * them: an append comes at its number, a read after the entry that it saw last. So there is one order, and each operation can be given the earliest
 * moment that it can have; where one is too late, no other choice helps.
 */
export function unexplained(operations: readonly Operation[], log: readonly Logged[]): readonly string[] {
  const faults: string[] = [];
  const numbers = new Map(log.map(({ value, number }) => [value, number]));
  const placed: {
    readonly place: number;
    readonly from: number;
    readonly to: number;
    readonly what: string;
  }[] = [];
  for (const { from, to, value, number } of operations) {
    if (value === undefined) {
      // Reads of one entry come after it and before the next, in any order.
      if (number !== undefined)
        placed.push({ place: number + 0.5, from, to, what: `a read up to ${number}` });
      continue;
    }
    const found = numbers.get(value);
    if (number !== undefined && found !== number)
      faults.push(`${value} was appended as ${number}, and is at ${found}`);
    if (found === undefined) continue;
    const until = number === undefined ? Number.POSITIVE_INFINITY : to;
    placed.push({ place: found, from, to: until, what: `the append of ${found}` });
  }
  placed.sort((one, other) => one.place - other.place || one.from - other.from);
  let moment = Number.NEGATIVE_INFINITY;
  for (const { from, to, what } of placed) {
    moment = Math.max(moment, from);
    if (moment > to) faults.push(`${what} was answered before one that comes earlier was asked for`);
  }
  return faults;
}
