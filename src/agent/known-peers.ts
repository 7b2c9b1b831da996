// Stores the other members, so that a restarted agent finds its cluster even without seeds.
//
// The former members are those that the agent's last run, the process before its restart, has stored.

import type { BootstrapSource } from '../base/contracts/bootstrap-source.js';
import type { Timer } from '../base/contracts/runtime.js';
import type { ContactId } from '../base/id/contact-id.js';
import { limits } from '../base/limits.js';
import { sleep } from '../base/runtime/sleep.js';
import { wallClock } from '../base/runtime/wall-clock.js';
import { recalling } from '../cluster/gossip/recall.js';
import type { AgentRows } from '../cluster/hosting/agent-rows.js';
import type { Member } from '../cluster/index.js';
import { runOf } from '../cluster/list/runs.js';
import { isLiving } from '../cluster/members/state.js';
import type { Contact } from '../index.js';
import { defined } from './defined.js';
import type { AgentDeps } from './deps.js';
import type { KnownSeeds } from './known-seeds.js';
import { whyNotAdmitted } from './refusals.js';

/** How long the former members serve as seeds. Later, only a node without contacts asks them again. */
const ASKED_MS = 60_000;
/** Delay before writing, so that members that come together are written together. */
const GATHER_MS = 1_000;
/** The longest wait for news of the former members. Some may be gone for good. */
const NEWS_MS = 2_000;
const POLL_MS = 20;
/** Members that start together have met after this time. */
const REMEMBER_MS = 5_000;
/** A member that has run this long knows who belongs to the cluster. */
const SETTLED_MS = 600_000;

/** The members of the last run as a source of seeds; `undefined` if none are stored. */
export function formerPeers(
  peers: readonly Contact[],
  isStarting: () => boolean,
): BootstrapSource | undefined {
  const seeds = peers
    .slice(0, limits.seedsPerSource)
    .map(({ id, transport }) => defined({ id, transport }) as Contact);
  if (seeds.length === 0) return undefined;
  return {
    name: 'members of the last run',
    fallback: recalling(
      peers.map(({ id }) => id as ContactId),
      isStarting,
    ),
    async *seeds(signal, { runtime }) {
      yield { seeds };
      await sleep(runtime, ASKED_MS, signal);
      if (!signal.aborted) yield { seeds: [] };
    },
  };
}

/** Completes the list after a restart. The first member to answer may have just restarted too, and lack it. */
export async function catchUp(
  node: AgentDeps['node'],
  rows: AgentRows,
  former: readonly ContactId[],
): Promise<void> {
  if (node.state !== 'joined') return;
  const knowsAll = () => former.every((id) => rows.members.get(id) !== undefined);
  if (!knowsAll()) node.bootstrap.retry().catch(() => {});
  for (let ms = 0; ms < NEWS_MS && !knowsAll(); ms += POLL_MS) await sleep(rows.host.runtime, POLL_MS);
  await rows.compareWithSeveral();
}

type Deps = Pick<AgentDeps, 'node' | 'cluster' | 'store' | 'runtime' | 'registry'>;

/**
 * Stores the members, and again when they change. After all members were off, it makes the cluster remember
 * those of the last run. Returns a function that flushes and stops it.
 */
export function keepPeers(
  deps: Deps,
  rows: AgentRows,
  ofLastRun: readonly Contact[],
  seeds: KnownSeeds,
): () => void {
  const { node, cluster, store, runtime } = deps;
  /** The former members stay stored until the cluster has had the chance to list them again. */
  let former = ofLastRun;
  let stored = JSON.stringify(store.peers());
  let hasOthers = false;
  let timer: Timer | undefined;
  const keep = () => {
    timer = undefined;
    // Includes ended members: if the whole cluster was stopped, they start again as well.
    const others = cluster.members().filter(({ id, transport }) => id !== node.id && transport !== undefined);
    const peers = [...others.filter(isLiving), ...others.filter((one) => !isLiving(one))].map(
      ({ id, transport, tags, roles, state }) =>
        defined({ id, transport, tags, roles, hasLeft: state === 'left' || undefined }) as Contact,
    );
    // An agent that has moved must not dial its former cluster at the next start.
    const awaited = former.length > 0 && hasLostMembers(deps, rows, former) ? former : [];
    const all = [...peers, ...awaited.filter(({ id }) => rows.members.get(id) === undefined)];
    const text = JSON.stringify(all);
    hasOthers ||= peers.length > 0;
    if (!hasOthers) return;
    const saving = text === stored ? Promise.resolve() : store.keepPeers(all);
    stored = text;
    saving.then(
      () => seeds.onJoined(node.contact),
      () => {
        stored = '';
      },
    );
  };
  const onMember = (id?: ContactId) => {
    // Two changes cannot wait. Without its first member, a restarted agent would take itself for a new
    // cluster. And a forgotten member would come back.
    const isUrgent = !hasOthers || (id !== undefined && rows.members.get(id) === undefined);
    if (timer !== undefined && !isUrgent) return;
    timer?.cancel();
    timer = runtime.setTimer(isUrgent ? 0 : GATHER_MS, keep);
  };
  const remembering = runtime.setTimer(REMEMBER_MS, () => {
    if (hasLostMembers(deps, rows, former)) rows.remember(former.filter(({ hasLeft }) => !hasLeft));
    former = [];
    onMember();
  });
  let isEnded = false;
  deps.registry.onMembers((id) => isEnded || onMember(id));
  store.onRecovered(() => isEnded || onMember());
  keep();
  return () => {
    remembering.cancel();
    timer?.cancel();
    if (timer !== undefined) keep();
    isEnded = true;
  };
}

/** Whether this is still the cluster of the last run, and all its living members have just started. */
function hasLostMembers(
  { node, cluster, runtime }: Deps,
  rows: AgentRows,
  former: readonly Contact[],
): boolean {
  const others = cluster.members().filter((member) => member.id !== node.id && isLiving(member));
  const ids = new Set(former.map(({ id }) => id));
  const isNew = ({ id }: Member) =>
    (runOf(rows.members.get(id)) ?? 0) / 1_000 > wallClock(runtime) - SETTLED_MS;
  const hasMoved =
    others.length === 0
      ? node.state === 'joined' || whyNotAdmitted(cluster) !== undefined
      : 2 * others.filter(({ id }) => ids.has(id)).length <= others.length;
  return !hasMoved && others.every(isNew);
}
