// A closing node hands its copies off to the closest remaining nodes before it stops responding.
//
// Problem: the other holders do replace a departed holder, but only seconds later. If all holders of an id
// close together, as in a scale-in, none is left to do that.
//
// Steps: the node first greets its neighbours, to learn which of them are also closing. It then works in
// passes. Each pass sends every copy to the nodes that are about to become its holders. If a receiver turns
// out to be closing, gone or late, the next pass uses the next closest node. That pass also includes newly
// arrived copies. Throughout, this node marks its responses as `closing`, so that finds and claims do not
// rely on them.
//
// Invariant: once a pass has nothing to send, each copy is on `replicas` remaining nodes. The handoff stops
// short of that if `close` times out, or if unresponsive nodes use up the time that `Patience` allows them.

import { DisgoverError } from '../../base/errors.js';
import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { compareDistance } from '../../base/id/distance.js';
import { keyOfId } from '../../base/id/key.js';
import type { Patience } from '../../base/runtime/patience.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { ANY_COPY, type Nodes } from '../../base/wire/messages.js';
import type { NodesQuery } from '../../net/rpc/client.js';
import type { NodeDeps } from '../deps.js';
import { times } from '../times.js';
import { sendCopies } from './handoff-frames.js';
import type { Holdings } from './holdings.js';

export type DepartureDeps = Pick<
  NodeDeps,
  'options' | 'alarms' | 'self' | 'routing' | 'lookupRunner' | 'findNode'
>;

interface Neighbour {
  readonly node: EncodedContact;
  readonly key: EncodedContact['key'];
  /**
   * True if the neighbour was fully joined when `close` began. Such a neighbour is sent only the ids for which it
   * becomes a new holder.
   */
  wasSettled: boolean;
  /**
   * `leaves`: the neighbour is closing or has failed. `late`: it is slow to respond. A late neighbour still gets
   * copies, but another node gets them too.
   */
  state: 'stays' | 'late' | 'leaves';
  /** The ids already sent to the neighbour: at most all ids in `Holdings`. */
  readonly given: Set<ContactId>;
}

/**
 * How many neighbours a closing node notifies. A small k does not lower this: a neighbour that is not told keeps
 * a dead entry in its routing table, and such entries can cut joining nodes off from the group.
 */
export const NEIGHBOURS = 20;
/** How many table entries are considered as receivers. It is generous, since most of the closest may be closing. */
const CANDIDATES = 4 * NEIGHBOURS;
const MAX_PASSES = 12;
/** The pause between two passes while the rest of `close` is still running. */
const PAUSE_MS = 50;
/**
 * If no neighbour responds for this long, those with open requests are marked `late`. `close` has time for three
 * such waits (see `Patience`).
 */
const LATE_MS = times.closeSilenceMs / 3;

export class Departure {
  readonly #deps: DepartureDeps;
  readonly #holdings: Holdings;
  readonly #newcomers: () => readonly EncodedContact[];
  readonly #patience: Patience;
  // Holds at most CANDIDATES table entries, plus joining nodes and the nodes that `#greet` learns of.
  readonly #neighbours = new Map<ContactId, Neighbour>();
  /** This node and its closest table entries, as of the start of `close`. */
  readonly #nodesBeforeClose: readonly EncodedContact[];
  /**
   * The ids that the next pass must send: those that arrived since the last pass, or `all` if the neighbours
   * changed.
   */
  #idsToSend: Set<ContactId> | 'all' = 'all';

  constructor(
    deps: DepartureDeps,
    holdings: Holdings,
    newcomers: () => readonly EncodedContact[],
    patience: Patience,
  ) {
    this.#deps = deps;
    this.#holdings = holdings;
    this.#newcomers = newcomers;
    this.#patience = patience;
    const known = deps.routing.closest(deps.self.contact.key, CANDIDATES);
    this.#nodesBeforeClose = [deps.self.contact, ...known];
    for (const node of newcomers()) this.#addNeighbour(node, false);
    for (const node of known) this.#addNeighbour(node, true);
  }

  /**
   * Hands off all copies, including those that arrive until `restOfClose` resolves. Never
   * rejects.
   */
  async run(restOfClose: Promise<unknown>): Promise<void> {
    const closest = closestOf(this.#deps.self.contact.key, this.#neighbours.values(), NEIGHBOURS);
    if (this.#holdings.size > 0)
      await this.#awaitOrMarkLate(closest.map((neighbour) => [neighbour, this.#greet(neighbour)]));
    let isRestDone = false;
    const restDone = restOfClose.then(() => {
      isRestDone = true;
    });
    // Passes count towards MAX_PASSES only after `restOfClose` has resolved. The loop still ends, because
    // `restOfClose` has a time limit.
    for (let passes = 0; passes < MAX_PASSES; passes += isRestDone ? 1 : 0) {
      await this.#pass();
      if (!isRestDone && !this.#hasIdsToSend)
        await Promise.race([restDone, this.#deps.alarms.sleep(PAUSE_MS)]);
      for (const node of this.#newcomers()) this.#addNeighbour(node, false);
      if (this.#patience.isSpent || (isRestDone && !this.#hasIdsToSend)) return;
    }
  }

  /** Called when a new copy of the id arrives. The id must be sent again, even to earlier receivers. */
  onArrived(id: ContactId): void {
    for (const { given } of this.#neighbours.values()) given.delete(id);
    if (this.#idsToSend !== 'all') this.#idsToSend.add(id);
  }

  get #hasIdsToSend(): boolean {
    return this.#idsToSend === 'all' || this.#idsToSend.size > 0;
  }

  #addNeighbour(node: EncodedContact, wasSettled: boolean): void {
    if (this.#neighbours.has(node.id) || !this.#deps.self.canDial(node)) return;
    this.#neighbours.set(node.id, { node, key: node.key, wasSettled, state: 'stays', given: new Set() });
    this.#idsToSend = 'all';
  }

  /** Tells the neighbour that this node is closing, and adds the nodes in its response as possible receivers. */
  async #greet(neighbour: Neighbour): Promise<void> {
    const { self, lookupRunner } = this.#deps;
    const { contacts } = await this.#request(neighbour, {
      target: { id: self.contact.idBytes },
      wanted: ANY_COPY,
    });
    for (const node of contacts) if (lookupRunner.isEligible(node)) this.#addNeighbour(node, false);
  }

  /** Sends each pending id to those of its future holders that lack it. */
  async #pass(): Promise<void> {
    const due = this.#idsToSend;
    this.#idsToSend = new Set();
    const staying = [...this.#neighbours.values()].filter(({ state }) => state !== 'leaves');
    const lists = new Map<Neighbour, ContactId[]>();
    const assign = (id: ContactId) => {
      for (const receiver of this.#receiversOf(id, staying)) {
        receiver.given.add(id);
        const ids = lists.get(receiver) ?? [];
        ids.push(id);
        lists.set(receiver, ids);
      }
    };
    if (due === 'all') await this.#holdings.scan(assign);
    else for (const id of due) assign(id);
    const send = (receiver: Neighbour, ids: readonly ContactId[]) => {
      const route = { to: receiver.node, request: (query: NodesQuery) => this.#request(receiver, query) };
      return sendCopies(this.#holdings.handedOver(ids), route, this.#deps.alarms);
    };
    await this.#awaitOrMarkLate(Array.from(lists, ([receiver, ids]) => [receiver, send(receiver, ids)]));
  }

  /** The nodes that should hold the id when all closing ones have gone, and do not have it yet. */
  #receiversOf(id: ContactId, staying: readonly Neighbour[]): readonly Neighbour[] {
    const { replicas } = this.#deps.options;
    const [copy, another] = this.#holdings.copiesOf(id);
    if (copy === undefined) return [];
    const key = keyOfId(id);
    // A host is not a holder of its own contact, so leave it out unless the id has other copies too.
    const host = another === undefined ? copy.host : undefined;
    const others = staying.filter(({ node }) => node.id !== host);
    const futureHolders = closestOf(
      key,
      others.filter(({ state }) => state === 'stays'),
      replicas,
    );
    const furthest = futureHolders[replicas - 1];
    // Slow neighbours that are close enough to be holders get the id too, in case they stay.
    const late = others.filter(
      (other) => other.state === 'late' && (!furthest || compareDistance(key, other.key, furthest.key) < 0),
    );
    const formerHolders = closestOf(
      key,
      this.#nodesBeforeClose.filter((node) => node.id !== host),
      replicas,
    );
    const hasIt = ({ node, wasSettled, given }: Neighbour) =>
      given.has(id) || (wasSettled && formerHolders.includes(node));
    return [...futureHolders, ...late].filter((neighbour) => !hasIt(neighbour));
  }

  /** Waits as long as any neighbour makes progress, then marks the unfinished neighbours as late. */
  async #awaitOrMarkLate(works: readonly (readonly [Neighbour, Promise<void>])[]): Promise<void> {
    const open = new Set<Neighbour>();
    const awaited: Promise<void>[] = [];
    for (const [neighbour, work] of works) {
      const ended = work.then(
        () => this.#setState(neighbour, 'stays'),
        () => this.#setState(neighbour, 'leaves'),
      );
      if (neighbour.state === 'late') continue;
      open.add(neighbour);
      awaited.push(ended.then(() => void open.delete(neighbour)));
    }
    if (awaited.length > 0) await this.#patience.waitFor(Promise.all(awaited), LATE_MS);
    for (const neighbour of open) this.#setState(neighbour, 'late');
  }

  /**
   * Sends a FIND-NODE that is marked as `closing`, and updates the neighbour's state from the response.
   * @throws the errors of a request; `ERR_CLOSED` if copies were sent to a neighbour that is leaving.
   */
  async #request(neighbour: Neighbour, query: NodesQuery): Promise<Nodes> {
    const nodes = await this.#deps.findNode(
      neighbour.node,
      { ...query, closing: { withdrawsAll: false } },
      {},
    );
    if (!nodes.deferred) this.#patience.onProgress();
    if (nodes.unsure === 'closing') this.#setState(neighbour, 'leaves');
    else if (nodes.unsure === 'joining' && neighbour.wasSettled) {
      neighbour.wasSettled = false;
      this.#idsToSend = 'all';
    }
    if (neighbour.state === 'leaves' && query.handedOver !== undefined)
      throw new DisgoverError('CLOSED', 'the receiver is closing');
    return nodes;
  }

  /**
   * Sets the neighbour's state, unless it is already leaving. When a neighbour leaves or is late, the next pass
   * chooses the receivers of all ids again.
   */
  #setState(neighbour: Neighbour, state: Neighbour['state']): void {
    if (neighbour.state === 'leaves') return;
    neighbour.state = state;
    if (state !== 'stays') this.#idsToSend = 'all';
  }
}
