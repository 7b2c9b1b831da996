// What each host has done, on one clock, and the faults that the journals of all hosts show together.

import { readFileSync } from 'node:fs';

export type Entry = { readonly name: string; readonly at: number } & (
  | { readonly type: 'started' | 'claim rejected' }
  /** `lost`: the host has neither released the name nor closed. */
  | { readonly type: 'stopped' | 'lost' }
  | { readonly type: 'found' | 'not found' | 'find rejected'; readonly askedAt: number }
);

export interface Journal {
  readonly entries: readonly Entry[];
  /** The actors of a killed host stop at this time. */
  readonly killedAt?: number | undefined;
}

/** The time for which an actor has run at one host. */
interface Activation {
  readonly name: string;
  readonly from: number;
  until: number;
}

export interface Fault {
  readonly name: string;
  readonly at: number;
}

export interface Verdict {
  /** For each name that has run at two hosts at once, the start of the first overlap. */
  readonly doubles: readonly Fault[];
  /** For each name that a find has missed while its actor ran, the end of the first such find. */
  readonly misses: readonly Fault[];
  readonly activations: number;
  /** Finds during all of which one activation ran. Only these can miss. */
  readonly findsOfLiving: number;
  readonly lost: readonly Fault[];
  /** Finds and claims. */
  readonly rejected: readonly Fault[];
}

function activationsOf({ entries, killedAt = Infinity }: Journal): Activation[] {
  const all: Activation[] = [];
  const latest = new Map<string, Activation>();
  for (const { type, name, at } of entries) {
    if (type === 'started') {
      const activation = { name, from: at, until: killedAt };
      all.push(activation);
      latest.set(name, activation);
    } else if (type === 'stopped' || type === 'lost') {
      (latest.get(name) as Activation).until = Math.min(at, killedAt);
    }
  }
  return all;
}

/** The names of the actors that still run at the host. */
export function runningIn(journal: Journal): string[] {
  return activationsOf(journal).flatMap(({ name, until }) => (until === Infinity ? name : []));
}

export function judge(journals: readonly Journal[]): Verdict {
  const activations = journals.flatMap(activationsOf).sort((a, b) => a.from - b.from);
  const byName = new Map<string, Activation[]>();
  const doubles: Fault[] = [];
  for (const activation of activations) {
    const { name, from } = activation;
    const earlier = byName.get(name) ?? [];
    if (earlier.some(({ until }) => until > from)) doubles.push({ name, at: from });
    byName.set(name, [...earlier, activation]);
  }

  const entries = journals.flatMap((journal) => journal.entries).sort((a, b) => a.at - b.at);
  const findsOfLiving = entries.filter(
    (entry) =>
      'askedAt' in entry &&
      byName.get(entry.name)?.some(({ from, until }) => from < entry.askedAt && until > entry.at),
  );
  return {
    doubles: firstOfEachName(doubles),
    misses: firstOfEachName(findsOfLiving.filter(({ type }) => type === 'not found')),
    activations: activations.length,
    findsOfLiving: findsOfLiving.length,
    lost: entries.filter(({ type }) => type === 'lost'),
    rejected: entries.filter(({ type }) => type.endsWith('rejected')),
  };
}

function firstOfEachName(faults: readonly Fault[]): Fault[] {
  const first = new Map<string, Fault>();
  for (const { name, at } of faults) if (!first.has(name)) first.set(name, { name, at });
  return [...first.values()];
}

/** Reads the file that a host's process writes. */
export function journalOf(host: { readonly journal: string; readonly killedAt?: number }): Journal {
  // The text after the last line break is empty, or is being written.
  const lines = readFileSync(host.journal, 'utf8').split('\n').slice(0, -1);
  return { entries: lines.map((line) => JSON.parse(line)), killedAt: host.killedAt };
}
