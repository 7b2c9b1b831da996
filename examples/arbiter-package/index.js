// A grow-only counter (G-Counter). Each host registers its own count, as `data: { counts: { HOST: 3 } }`.

import { vectorClock } from 'disgover/arbiters/vector-clock';
import { canonicalText, isClock, Refusal, typeName, withSets } from 'disgover/plugin';

const latest = vectorClock();

function isCounter({ data }) {
  return typeName(data?.counts) === 'object' && Object.values(data.counts).every(isClock);
}

/** Keeps the highest count of each host. Other contacts, such as those of nodes, follow the default rule. */
function merge(incumbent, candidate) {
  if (!incumbent) return isCounter(candidate) ? candidate : latest.arbiter(undefined, candidate);
  const counters = [incumbent, candidate].filter(isCounter);
  if (counters.length === 0) return latest.arbiter(incumbent, candidate);
  if (counters.length === 1 || canonicalText(incumbent) === canonicalText(candidate)) return counters[0];
  const counts = new Map(Object.entries(incumbent.data.counts));
  for (const [host, count] of Object.entries(candidate.data.counts))
    counts.set(host, Math.max(count, counts.get(host) ?? 0));
  return { id: candidate.id, data: { counts: Object.fromEntries(counts) } };
}

function admit(contact) {
  if (contact.data?.counts === undefined || isCounter(contact)) return { isVouched: false };
  return new Refusal('NOT_ADMITTED', 'data.counts must be an object of non-negative integers');
}

export function totalOf(contact) {
  const counts = contact && isCounter(contact) ? Object.values(contact.data.counts) : [];
  return counts.reduce((sum, count) => sum + count, 0);
}

export default {
  arbiter: withSets(merge, isCounter),
  arbiterAdmission: admit,
  arbiterDefaults: latest.arbiterDefaults,
  arbiterName: 'counter 1',
};
