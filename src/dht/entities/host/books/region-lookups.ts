// Fills the map of holders around some ids, with one short lookup for each region that is not surveyed yet.
//
// A lookup carries no contact. Otherwise the nodes on its way would store replicas that the host never updates.

import type { Abortable } from '../../../../base/runtime/abort.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import { ANY_COPY } from '../../../../base/wire/messages.ts';
import type { ChoosingDeps } from './deps.ts';
import type { HolderMap } from './holder-map.ts';

/** A contact, with the first bits of its key. */
export interface Target {
  readonly contact: EncodedContact;
  readonly prefix: number;
}

export interface SurveyOptions {
  readonly signal: Abortable;
  /** After this time a lookup makes do with the nodes that it has found. */
  readonly lookupMs: number;
  /** No lookup begins after this time. */
  readonly timeoutMs: number;
  /** Whether the ids are those of a sweep, which has metrics. */
  readonly isBulk: boolean;
}

const LOOKUPS_AT_ONCE = 8;

/** The lookups split the regions, so this repeats until none is left. If nobody responds, the known nodes must do. Never rejects. */
export async function surveyRegions(
  targets: readonly Target[],
  map: HolderMap,
  options: SurveyOptions,
  deps: ChoosingDeps,
): Promise<void> {
  const { runtime } = deps.options;
  const deadline = runtime.now() + options.timeoutMs;
  const tried = new Set<Target>();
  while (runtime.now() < deadline) {
    const next = [...map.byRegion(targets)]
      .flatMap(([region, target]) => (map.isSurveyed(region) || tried.has(target) ? [] : target))
      .slice(0, LOOKUPS_AT_ONCE);
    for (const target of next) tried.add(target);
    const responded = await Promise.all(next.map((target) => lookUp(target, map, options, deps)));
    if (!responded.includes(true)) return;
  }
}

/** Only the closest few nodes have to respond. Resolves to whether any node has. */
async function lookUp(
  { contact, prefix }: Target,
  map: HolderMap,
  { signal, lookupMs, isBulk }: SurveyOptions,
  { lookupRunner, reports }: ChoosingDeps,
): Promise<boolean> {
  if (isBulk) reports.count('sweepLookup');
  const query = { target: { id: contact.idBytes }, freshness: ANY_COPY };
  // A node that is late now gets its full time for the contacts.
  const patienceMs = lookupRunner.patienceMs / 2;
  const options = { signal, timeoutMs: lookupMs, count: lookupRunner.alpha, skipsLate: true, patienceMs };
  let hasResponse = false;
  const lookup = lookupRunner.run(query, options, (step) => {
    if (step.type === 'failed') return false;
    hasResponse = true;
    map.onResponse(step.peer.contact);
    map.learn(step.nodes.contacts);
    return false; // true would end the lookup early
  });
  await lookup.then(
    () => map.onSurveyed(prefix),
    () => {},
  );
  return hasResponse;
}
