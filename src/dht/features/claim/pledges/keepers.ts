// Chooses the nodes that keep one book: M and two spares while those respond, and all known nodes when they do not. The
// choice decides only how soon a lease is renewed. Any M nodes are as safe as any others.

import type { ContactId } from '../../../../base/id/contact-id.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Token } from '../../../../base/wire/messages.js';
import type { NodeDeps } from '../../../entities/deps.js';
import type { Liveness } from '../../../kademlia/liveness/liveness.js';
import { closestAndSilentNodes } from '../../../kademlia/majority/counted-nodes.js';
import type { GroupSize } from '../group/group-size.js';
import { Keeper, type KeeperDeps } from './keeper.js';

export interface KeepersDeps extends Pick<NodeDeps, 'options' | 'self' | 'routing'> {
  readonly liveness: Pick<Liveness, 'recentlySilentNodes'>;
  readonly groupSize: Pick<GroupSize, 'meetMoreNodes' | 'reachesQuorum'>;
}

const SPARES = 2;

export class Keepers {
  readonly #deps: KeepersDeps;
  readonly #book: KeeperDeps;
  // By node id, so that no node counts twice. Bounded by `#candidates`, and by the keepers that still respond.
  readonly #byId = new Map<ContactId, Keeper>();
  #all: readonly Keeper[] | undefined;

  constructor(deps: KeepersDeps, book: KeeperDeps) {
    this.#deps = deps;
    this.#book = book;
  }

  get all(): readonly Keeper[] {
    this.#all ??= [...this.#byId.values()];
    return this.#all;
  }

  /** Adds keepers until the quorum and the spares are there, or with `all`, every known node. */
  fill(quorum: number, which: 'enough' | 'all'): void {
    let missing = which === 'all' ? Infinity : quorum + SPARES - this.all.filter(isResponding).length;
    if (missing <= 0) return;
    const candidates = this.#candidates(quorum);
    for (const [id, keeper] of this.#byId) if (keeper.hasFailed && !candidates.has(id)) this.#drop(keeper);
    for (const [id, node] of candidates) {
      const known = this.#byId.get(id);
      // The node may have moved to another address.
      if (known !== undefined) known.node = node;
      else if (missing-- > 0) this.#add(node);
    }
  }

  /** Looks for further nodes, unless the spares are there or the group cannot have any more. */
  seekSpares(quorum: number): void {
    const wanted = Math.min(quorum + SPARES, 2 * quorum - 1);
    this.#deps.groupSize.meetMoreNodes(this.all.filter(isResponding).length < wanted);
  }

  /** If enough keepers have all the names, drops the others. The most recent receipts stay. */
  trim(quorum: number, names: { has(name: Token): boolean }): void {
    if (this.#byId.size <= quorum + SPARES) return;
    const complete = this.all.filter(
      (keeper) => isResponding(keeper) && keeper.receipt && !keeper.lacksAnyOf(names),
    );
    if (complete.length < quorum + SPARES) return;
    const sentAt = ({ receipt }: Keeper) => receipt?.sentAt as number;
    const kept = complete.sort((a, b) => sentAt(b) - sentAt(a)).slice(0, quorum + SPARES);
    for (const keeper of this.all) if (!kept.includes(keeper)) this.#drop(keeper);
  }

  /** A valid group has fewer than twice the quorum, but the routing table may still list as many former nodes. */
  #candidates(quorum: number): Map<ContactId, EncodedContact> {
    const { self } = this.#deps;
    const own = self.isClientOnly ? [] : [self.contact];
    const candidates = new Map<ContactId, EncodedContact>();
    for (const node of [...own, ...closestAndSilentNodes(this.#deps, self.contact.key, 4 * quorum)])
      if (!candidates.has(node.id)) candidates.set(node.id, node);
    return candidates;
  }

  #add(node: EncodedContact): void {
    const keeper = new Keeper(node, this.#book);
    this.#byId.set(node.id, keeper);
    this.#all = undefined;
    keeper.renew();
  }

  #drop(keeper: Keeper): void {
    keeper.stop();
    this.#byId.delete(keeper.node.id);
    this.#all = undefined;
  }
}

function isResponding({ hasFailed }: Keeper): boolean {
  return !hasFailed;
}
