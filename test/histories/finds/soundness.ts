// When a change must reach a reader within a second. This is judged from the faults that the history has applied.
//
// Links and holders are *sound* for a reader and a name if all of this holds:
// - For a minute, no cut, pause or loss of frames has touched a node on the way of a notice: the reader, a host, a holder, a bridge or a
//   relay. The minute is the 30 s in which a group mends itself, and the 30 s for which a result from that time may be cached.
// - For a minute, nodes have come and gone only one by one. Any may have been killed, also a holder. But no seed has started, and no
//   first node of a transport beside the bridges.
// - Each holder that a new node has displaced has met that node.
//
// A slow node on the way does not end the promise, but lengthens the second.

import { type Entry, MAX_AGE_MS, NOTICE_MS, type View } from './model.ts';
import type { FindScene } from './scene.ts';
import { type LinkFault, type Machine, SETTLE_MS } from './timeline.ts';

/** A change may take a lookup, dials with their handshakes, an announce, a notice, and the search of a bridge. */
const ROUND_TRIPS = 10;
/** A search may wait this long for a node that has stopped, unless its port refuses connections. */
const SILENT_NODE_MS = 3_000;
/** How long the cluster may list a killed member: one whose port refuses connections, and any other. */
const LISTED_MS = { proof: 3_000, 'hang-up': 9_000 };
const RESTART_MARGIN_MS = 5_000;
const TRANSPORTS = ['tcp', 'ws'];

/** The time within which a change of the name reaches the reader. It is `Infinity` unless links and holders are sound. */
export function noticeMsOf(scene: FindScene, reader: Machine, name: string, from: number): number {
  const { timeline } = scene;
  if (!scene.hasNotices || !timeline.isOrderly(from)) return Infinity;
  if (TRANSPORTS.some((transport) => timeline.hasFalseHolder(name, transport))) return Infinity;
  const faults = timeline.linkFaults(from);
  const way = faults.length === 0 ? [] : wayOf(scene, reader, name, from);
  const onTheWay = faults.filter(({ group }) => way.some(({ address }) => group?.includes(address) ?? true));
  const ms = NOTICE_MS + ROUND_TRIPS * Math.max(0, ...onTheWay.map(({ roundTripMs }) => roundTripMs));
  return ms < MAX_AGE_MS ? ms : Infinity;
}

/** What a watch may need beyond `noticeMsOf`. A find waits too, but is judged by the time of its call. */
export function searchMsOf({ timeline, network, now }: FindScene): number {
  const isSilent = ({ stoppedAt, isClientOnly }: Machine) =>
    !isClientOnly && now - 2 * SILENT_NODE_MS < stoppedAt && stoppedAt <= now;
  return network.closedPorts !== 'refused' && timeline.machines.some(isSilent) ? SILENT_NODE_MS : 0;
}

/**
 * A withdrawal is proof, and so is the refused port of a killed host. Where closed ports do not refuse, the holders only see the
 * host hang up. They see nothing of a client-only host, and a host that closes without withdrawals wants its copies served.
 * Members read from their list, which keeps a killed member until they have declared it dead.
 */
export function signOfEnd(
  scene: FindScene,
  { host, endingAt }: Entry<Machine>,
  from: number,
): ReturnType<View['signOfEnd']> {
  if (endingAt < host.stoppedAt) return 'proof';
  if (!host.wasKilled) return host.hasLeftCopies ? undefined : 'proof';
  if (host.isClientOnly) return undefined;
  const sign = scene.network.closedPorts === 'refused' ? 'proof' : 'hang-up';
  return scene.isMember(host) && from < host.stoppedAt + LISTED_MS[sign] + NOTICE_MS ? undefined : sign;
}

/**
 * Whether each holder that responds must see the port of the ended host refuse. Pauses of other nodes do not hide that, even if no
 * living host of the name responds.
 */
export function isSeenToRefuse(scene: FindScene, reader: Machine, host: Machine, from: number): boolean {
  const { timeline, history, network } = scene;
  if (host.isClientOnly || network.closedPorts !== 'refused' || history.isMixed || history.members)
    return false;
  const isReused = timeline.machines.some(
    (one) => one.address === host.address && one.stoppedAt > host.stoppedAt,
  );
  const isHarmless = ({ isPause, group }: LinkFault) => isPause && !group?.includes(reader.address);
  return host.stoppedAt < from - SETTLE_MS && !isReused && timeline.linkFaults(from).every(isHarmless);
}

/** Whether a find with default options must still return a host that has closed without a withdrawal. */
export function isExpectedBack(
  scene: FindScene,
  { insistedAt = -Infinity }: Machine,
  { host, sureAt, endingAt, ttlMs, isClaim }: Entry<Machine>,
  from: number,
): boolean {
  const { timeline, history, kit, now } = scene;
  const { stoppedAt, hasLeftCopies } = host;
  if (!hasLeftCopies || endingAt !== stoppedAt || sureAt > stoppedAt || isClaim) return false;
  // The list decides about a member, a bridge has its own cache, and another signed version may bar this one.
  if (history.members || history.isMixed || kit.rule === 'signed') return false;
  const isInTime = now < stoppedAt + Math.min(ttlMs, MAX_AGE_MS) - RESTART_MARGIN_MS;
  return isInTime && insistedAt < stoppedAt - MAX_AGE_MS && timeline.hasOnlyOne('stop', from);
}

/** The nodes that a change may pass. Any listening node may be the relay of a client-only host. */
function wayOf(scene: FindScene, reader: Machine, name: string, from: number): readonly Machine[] {
  const { timeline } = scene;
  const since = from - SETTLE_MS;
  const hosts = scene.entriesOf(name).flatMap(({ host, endedAt }) => (endedAt > since ? host : []));
  const isRelayed = hosts.some(({ isClientOnly }) => isClientOnly);
  const holders = TRANSPORTS.flatMap((transport) =>
    [since, scene.now].flatMap((at) => timeline.holdersOf(name, at, transport)),
  );
  const between = timeline.machines.filter(
    (one) => one.transports.length > 1 || (isRelayed && !one.isClientOnly),
  );
  return [reader, ...hosts, ...holders, ...between];
}
