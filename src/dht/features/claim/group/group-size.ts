// Holds claims back while this node is in touch with too few others. `majority.ts` asks for a majority of the nodes that we
// know, and a group that is still forming, or has been split for long, may know only its own part. The two options
// `expect` and `quorum` give a number that does not depend on what we know.
//
// Invariants:
// - Of nodes that start together with `expect`, at most one part grants or wins a claim in the first times.silentNodeMs.
// - With `quorum`, and fewer than twice as many nodes, at most one side of a partition wins a claim or renews a lease
//   (`claim/owner/leases.ts`). Neither time nor a refused connection lowers the number.
//
// Two quorums share a node, but that node may have restarted and lost an owner's copy. So while some node is silent, and
// could have that copy, nodes count towards a best-effort quorum only once they have had the time to fetch it.

import type { Reporter } from '../../../../base/conditions.js';
import { DisgoverError } from '../../../../base/errors.js';
import { limits } from '../../../../base/limits.js';
import { mark } from '../../../../base/mark.js';
import { LatestMap } from '../../../../base/runtime/latest-map.js';
import { placeTextOf } from '../../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Peers } from '../../../kademlia/join/peers.js';
import type { SelfLookup } from '../../../kademlia/join/self-lookup.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';
import { type Majority, RECENT_RESPONSE_MS } from '../../../kademlia/majority/majority.js';
import type { Routing } from '../../../kademlia/routing/routing.js';
import type { ResolvedOptions } from '../../../options.js';
import type { OwnNode } from '../../../own-node.js';
import { times } from '../../../times.js';
import type { GroupTerms } from '../pledges/terms.js';
import { Crowding, type CrowdingDeps } from './crowding.js';

export interface GroupSizeDeps extends CrowdingDeps {
  readonly options: Pick<ResolvedOptions, 'k' | 'expected' | 'quorum' | 'runtime'>;
  readonly self: Pick<OwnNode, 'contact' | 'isClientOnly'>;
  readonly routing: Pick<Routing, 'size' | 'closest' | 'checkLiveness' | 'verifyWaitingNodes'>;
  readonly reports: Pick<Reporter, 'raise'>;
  readonly liveness: Pick<Liveness, 'reachedAt' | 'recentlySilentNodes' | 'track' | 'hasDeparted'>;
  readonly majority: Pick<Majority, 'ping'>;
  readonly peers: Pick<Peers, 'offerConnectedPeers'>;
  readonly selfLookup: Pick<SelfLookup, 'runNow'>;
  readonly groupTerms:
    | Pick<GroupTerms, 'current' | 'doAllPledge' | 'hasPeerWithLargerQuorum' | 'onSeekingNodes'>
    | undefined;
}

/** Within this time, a new node has asked all its seeds, and the holders that it has met so have sent their copies. */
export const NEW_NODE_MS = 15_000;

/** When a whole group stops, its last nodes lack the quorum for a moment. */
const QUORUM_LOST_MS = 10_000;
/** A readiness probe relies on a peer's response for this long. */
const QUIET_MS = 10_000;
const MEETING_GAP_MS = 1_000;

export class GroupSize {
  readonly #deps: GroupSizeDeps;
  /** The group may have shrunk since `expect` was chosen, so the wait for it ends at this time. */
  #formingUntil: number;
  #hasHadQuorum = false;
  #crowding: Crowding | undefined;
  #soughtAt = Number.NEGATIVE_INFINITY;
  #knowsNeighbours = false;
  /** With `quorum`, when the latest nodes have entered the routing table. */
  readonly #addedAt = new LatestMap<string, number>(limits.changesRemembered);

  constructor(deps: GroupSizeDeps) {
    const { expected = 1, runtime } = deps.options;
    this.#deps = deps;
    this.#formingUntil = expected > 1 ? runtime.now() + times.silentNodeMs : Number.NEGATIVE_INFINITY;
  }

  /** True until we have seen more than half of the expected nodes, or a listening peer that has. */
  get isForming(): boolean {
    return this.#deps.options.runtime.now() < this.#formingUntil;
  }

  onFormedPeer(): void {
    this.#formingUntil = Number.NEGATIVE_INFINITY;
  }

  onNodeAdded(node: EncodedContact): void {
    const { options } = this.#deps;
    const { expected = 1, quorum, k } = options;
    const seen = this.#knownCount;
    // A routing table never lists a large group in full, hence the limit of k.
    if (seen > expected / 2 || seen >= k) this.onFormedPeer();
    if (quorum === undefined) return;
    this.#addedAt.set(node.id, options.runtime.now());
    if (seen >= quorum) this.#hasHadQuorum = true;
    this.#crowding ??= new Crowding(this.#deps, quorum);
    this.#crowding.recount(node);
  }

  onNodeRemoved(): void {
    this.#crowding?.recount();
    this.reportIfBelowQuorum();
  }

  /**
   * Adds the nodes that the table lacks, if the caller has too few or the group may be growing. Joining nodes cannot dial a
   * client-only one, so that asks a peer for them.
   */
  meetMoreNodes(hasTooFew: boolean): void {
    const { options, self, routing, peers, groupTerms } = this.#deps;
    const now = options.runtime.now();
    if (now < this.#soughtAt + MEETING_GAP_MS || !(hasTooFew || groupTerms?.hasPeerWithLargerQuorum)) return;
    this.#soughtAt = now;
    groupTerms?.onSeekingNodes();
    peers.offerConnectedPeers();
    routing.verifyWaitingNodes();
    // For a neighbour, `checkLiveness` asks for the nodes near us.
    if (self.isClientOnly)
      for (const node of routing.closest(self.contact.key, 1)) routing.checkLiveness(node);
  }

  /** A claim with `wait` never rejects, so without this a job could run nowhere unnoticed. */
  reportIfBelowQuorum(): void {
    const { self, routing, reports } = this.#deps;
    const quorum = this.#quorumInForce;
    const detail = this.#whyBelowQuorum;
    // The table of a client-only node is incomplete until it needs a quorum. Its undecided claims are reported instead.
    if (detail === undefined || self.isClientOnly) return;
    const afterMs = this.#hasHadQuorum ? QUORUM_LOST_MS : times.silentNodeMs;
    const warning = new DisgoverError('CLAIM_UNDECIDED', detail);
    reports.raise({
      name: 'belowQuorum',
      warning,
      get fields() {
        return { quorum, peers: routing.closest(self.contact.key, quorum).map(placeTextOf) };
      },
      afterMs,
      // Every group starts below its quorum. That is not worth a line in the log, but a probe must see it.
      isListedAtOnce: !this.#hasHadQuorum,
      lasts: () => this.#whyBelowQuorum !== undefined,
      isLoud: true,
    });
  }

  /** Says why the quorum is missing, if it is. An idle node would not notice that for long, so this also pings quiet peers. */
  checkQuorum(): string | undefined {
    const { options, self, routing, liveness, majority } = this.#deps;
    if (options.quorum === undefined) return undefined;
    const needed = this.#quorumInForce - this.#selfCount;
    void this.#meetNeighbours();
    // Otherwise a rolling deploy would leave a client-only node with ever fewer.
    this.meetMoreNodes(this.#knownCount < 2 * options.quorum - 1);
    if (needed > 0)
      for (const node of routing.closest(self.contact.key, needed))
        if (liveness.reachedAt(node) < options.runtime.now() - QUIET_MS) void majority.ping(node);
    return this.#whyBelowQuorum;
  }

  /** Whether as many nodes respond as the option `quorum` demands, including this one. Never rejects. */
  reachesQuorum(): boolean | Promise<boolean> {
    const { options, self, routing, liveness, majority } = this.#deps;
    if (options.quorum === undefined) return true;
    const meeting = this.#meetNeighbours();
    if (meeting !== undefined) return meeting.then(() => this.reachesQuorum());
    const needed = this.#quorumInForce - this.#selfCount;
    this.meetMoreNodes(routing.size < needed);
    const mayMissOwner = !this.#deps.groupTerms?.doAllPledge && liveness.recentlySilentNodes().length > 0;
    const metBy = mayMissOwner ? options.runtime.now() - NEW_NODE_MS : Infinity;
    const isNew = ({ id }: EncodedContact) => (this.#addedAt.get(id) ?? -Infinity) > metBy;
    // A valid group has fewer than twice the quorum, but the table may still list as many former nodes.
    const nodes = routing.closest(self.contact.key, 4 * options.quorum).filter((node) => !isNew(node));
    mark('a quorum with pledges needs new nodes while another node is silent', () => {
      const isOld = ({ id }: EncodedContact) =>
        (this.#addedAt.get(id) ?? -Infinity) <= options.runtime.now() - NEW_NODE_MS;
      const silent = liveness.recentlySilentNodes();
      return (
        !mayMissOwner &&
        silent.length > 0 &&
        nodes.filter((node) => isOld(node) && !silent.includes(node)).length < needed
      );
    });
    const since = options.runtime.now() - RECENT_RESPONSE_MS;
    const isReached = (node: EncodedContact) => liveness.reachedAt(node) >= since;
    const isEnough = () => nodes.filter(isReached).length >= needed;
    if (isEnough()) return true;
    return new Promise((resolve) => {
      const pings = nodes.filter((node) => !isReached(node)).map((node) => majority.ping(node));
      for (const ping of pings) void ping.then(() => isEnough() && resolve(true));
      void Promise.all(pings).then(() => resolve(isEnough()));
    });
  }

  /** A client-only node defers the lookup that fills its table. `undefined` once that is done. */
  #meetNeighbours(): Promise<void> | undefined {
    const { self, selfLookup } = this.#deps;
    if (this.#knowsNeighbours || !self.isClientOnly) return undefined;
    return selfLookup.runNow().then(() => {
      this.#knowsNeighbours = true;
    });
  }

  get #quorumInForce(): number {
    const { options, groupTerms } = this.#deps;
    return (groupTerms?.current ?? options).quorum ?? 0;
  }

  get #whyBelowQuorum(): string | undefined {
    const quorum = this.#quorumInForce;
    if (this.#knownCount >= quorum) return undefined;
    const origin = quorum === this.#deps.options.quorum ? '' : ' (raised by a peer)';
    return `fewer nodes respond than quorum: ${quorum}${origin}, so no claims or actors run here: start more nodes, or check the network`;
  }

  get #knownCount(): number {
    return this.#deps.routing.size + this.#selfCount;
  }

  get #selfCount(): number {
    return this.#deps.self.isClientOnly ? 0 : 1;
  }
}
