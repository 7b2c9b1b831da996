// Searches for counterexamples: first among distinct versions, then among equal and missing clocks.

import type { SeededRandom } from '../seeded-random.js';
import { areVersions, clocksOf, haveClocks, newer, versionsBy } from './clocks.js';
import type { Fields } from './fields.js';
import { broken, type Law, lawOfParts, lawsOfOrder, lawsOfResults, type Step } from './laws.js';
import { shrink } from './shrink.js';
import { NODES, type Subject } from './subject.js';
import type { Text } from './trial.js';
import { Variation } from './variation.js';

/** The contacts that a violation needs. The last two kinds are reported as notes. */
export type Among = 'any' | 'equal clocks' | 'no clock';

export interface Finding {
  readonly law: Law;
  readonly among: Among;
  readonly contacts: readonly Text[];
  readonly steps: readonly Step[];
}

export interface Found {
  readonly findings: readonly Finding[];
  /** The fields that tell versions apart. */
  readonly clocks: readonly string[];
  /** An example of the guessed contacts, if no samples were given. */
  readonly guessed?: Fields;
  /** The number of contact sets tried, summed over the laws. */
  readonly checks: number;
}

/** Contacts before and after `register` fills them in. */
interface ContactSet {
  readonly given: readonly Fields[];
  readonly contacts: readonly Text[];
}

/** The number of generated contacts that are used to detect clocks. */
const TRIED_FOR_CLOCKS = 12;

/** Tries `runs` sets of contacts for each law, and stops once `isLate` returns true. */
export function search(subject: Subject, random: SeededRandom, runs: number, isLate: () => boolean): Found {
  const { arbiter } = subject;
  const fill = (contacts: readonly Fields[]) => subject.fill(contacts);
  const variation = new Variation(random, subject.samples, NODES);
  const clocks = clocksOf(arbiter, [...subject.samples, ...variation.contacts(TRIED_FOR_CLOCKS)], fill);
  const findings: Finding[] = [];
  let checks = 0;

  const isMeant: Record<Among, (contacts: readonly Text[]) => boolean> = {
    any: (contacts) => areVersions(contacts, clocks),
    'equal clocks': (contacts) => haveClocks(contacts, clocks),
    'no clock': (contacts) => !haveClocks(contacts, clocks),
  };

  function setOf(among: Among): readonly Fields[] {
    const contacts = variation.contacts(3);
    if (among === 'no clock') return contacts;
    const most = among === 'any' ? 20 : 2;
    const clocked = contacts.map((contact) => ({
      ...contact,
      ...Object.fromEntries(clocks.map((clock) => [clock, random.integer(most)])),
    }));
    // Sometimes a contact arrives twice.
    return random.integer(8) === 0 ? clocked.with(2, clocked[0] as Fields) : clocked;
  }

  /** Sets with a contact that `register` refuses are left out. */
  function setsOf(among: Among): ContactSet[] {
    return Array.from({ length: runs }, () => setOf(among)).flatMap((given) => {
      const contacts = fill(given);
      return contacts === undefined ? [] : { given, contacts };
    });
  }

  /** Records the first set that breaks the law, after shrinking it. */
  function look(law: Law, among: Among, sets: readonly ContactSet[]): boolean {
    const evidenceOf = (contacts: readonly Text[] | undefined) => {
      if (contacts === undefined || (lawsOfOrder.includes(law) && !isMeant[among](contacts)))
        return undefined;
      const steps = broken(law, arbiter, contacts);
      return steps && { contacts, steps };
    };
    for (const { given, contacts } of sets) {
      if (isLate()) return false;
      checks++;
      const found = evidenceOf(contacts.slice(0, law.size));
      if (found === undefined) continue;
      const smallest =
        law === newer
          ? found
          : shrink(given.slice(0, law.size), found, (simpler) =>
              isLate() ? undefined : evidenceOf(fill(simpler)),
            );
      findings.push({ law, among, ...smallest });
      return true;
    }
    return false;
  }

  const found = (): Found => {
    const [guessed] = subject.isGuessed ? subject.samples : [];
    return { findings, clocks, checks, ...(guessed && { guessed }) };
  };

  const versions = setsOf('any');
  for (const law of lawsOfResults) look(law, 'any', versions);
  if (subject.isPart !== undefined) look(lawOfParts(subject.isPart), 'any', versions);
  // The laws of order mean nothing for an arbiter that is not deterministic.
  if (findings.some(({ law }) => law.name === 'repeatable')) return found();
  for (const law of lawsOfOrder) look(law, 'any', versions);
  for (const clock of clocks) {
    const pairs = versionsBy(clock).flatMap((given) => ({ given, contacts: fill(given) ?? [] }));
    if (look(newer, 'any', pairs)) break;
  }

  if (clocks.length > 0) {
    const isKept = (law: Law) => !findings.some((finding) => finding.law === law && finding.among === 'any');
    for (const among of ['equal clocks', 'no clock'] as const) {
      const sets = setsOf(among);
      for (const law of lawsOfResults) if (isKept(law)) look(law, 'any', sets);
      lawsOfOrder.filter(isKept).some((law) => look(law, among, sets));
    }
  }
  return found();
}
