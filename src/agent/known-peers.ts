// Stores the other members, so that a restarted agent finds its cluster even without seeds.

import type { BootstrapSource } from '../base/contracts/bootstrap-source.js';
import type { Timer } from '../base/contracts/runtime.js';
import type { ContactId } from '../base/id/contact-id.js';
import { limits } from '../base/limits.js';
import { sleep } from '../base/runtime/sleep.js';
import type { AgentRows } from '../cluster/agent-rows.js';
import { recalling } from '../cluster/recall.js';
import type { AgentParts } from './parts.js';
import type { Store } from './store/store.js';

/** How long the former members serve as seeds. Later, only a node without contacts asks them again. */
const ASKED_MS = 60_000;
/** Delay before writing, so that members that come together are written together. */
const GATHER_MS = 1_000;
/** The longest wait for news of the former members. Some may be gone for good. */
const NEWS_MS = 2_000;
const POLL_MS = 20;

/** The members of the last run as a source of seeds; `undefined` if none are stored. */
export function formerPeers(store: Store): BootstrapSource | undefined {
  const seeds = store.peers();
  if (seeds.length === 0) return undefined;
  return {
    name: 'members of the last run',
    fallback: recalling(seeds.map(({ id }) => id as ContactId)),
    async *seeds(signal, { runtime }) {
      yield { seeds };
      await sleep(runtime, ASKED_MS, signal);
      if (!signal.aborted) yield { seeds: [] };
    },
  };
}

/** Completes the list after a restart. The first member to answer may have just restarted too, and lack it. */
export async function catchUp(
  node: AgentParts['node'],
  rows: AgentRows,
  former: readonly ContactId[],
): Promise<void> {
  if (node.state !== 'joined') return;
  const knowsAll = () => former.every((id) => rows.members.get(id) !== undefined);
  if (!knowsAll()) node.bootstrap.retry().catch(() => {});
  for (let ms = 0; ms < NEWS_MS && !knowsAll(); ms += POLL_MS) await sleep(rows.host.runtime, POLL_MS);
  await rows.compareWithSeveral();
}

/** Stores the members, and again whenever nodes are added. Returns a function that flushes and stops it. */
export function keepPeers({
  node,
  cluster,
  store,
  runtime,
}: Pick<AgentParts, 'node' | 'cluster' | 'store' | 'runtime'>): () => void {
  /** Returns false if there is no other member. */
  const keep = () => {
    // Includes ended members: if the whole cluster was stopped, they start again as well.
    const others = cluster.members().filter(({ id, transport }) => id !== node.id && transport !== undefined);
    const [living, ended] = [true, false].map((lives) =>
      others.filter(({ state }) => (state === 'alive') === lives),
    );
    const peers = [...(living ?? []), ...(ended ?? [])].slice(0, limits.seedsPerSource);
    const contacts = peers.map(({ id, transport }) => ({ id, ...(transport && { transport }) }));
    // After a failed write, the next change writes the whole list again.
    if (contacts.length > 0) store.keepPeers(contacts).catch(() => {});
    return contacts.length > 0;
  };
  let first: Timer | undefined;
  let removeNext = () => {};
  // The first member is stored at once. Without it, a restarted agent would take itself for a new cluster.
  const keepFirst = () => {
    if (keep()) return;
    removeNext = cluster.changes.onNext(() => {
      first = runtime.setTimer(0, keepFirst);
    });
  };
  let timer: Timer | undefined;
  const removeListener = node.on('nodeAdded', () => {
    timer ??= runtime.setTimer(GATHER_MS, () => {
      timer = undefined;
      keep();
    });
  });
  keepFirst();
  return () => {
    removeListener();
    removeNext();
    first?.cancel();
    timer?.cancel();
    if (timer !== undefined) keep();
    timer = undefined;
  };
}
