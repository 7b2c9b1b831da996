// A closing node brings its copies to the closest nodes that stay, before it stops answering.
//
// The problem: the other holders replace a holder that has left, but only seconds later. If all holders of an id
// close together, as in a scale-in, none is left to do so.
//
// The steps: the node greets its neighbours, which tells it which of them are closing, too. Then it works in passes.
// A pass gives each copy to those of its closest staying nodes that were no holders before. A receiver that turns out
// to be closing, gone or late is replaced by the next closest in the next pass. Copies that still arrive join the next
// pass. Meanwhile all answers of this node say that it is closing, so its denials and grants do not count.
//
// Invariant: when the last pass has nothing to send, each copy is at as many staying nodes as there are replicas.
// That holds unless the time is up, or silent nodes have used up the patience.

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
import { sendCopies } from './hand-over-frames.js';
import type { Holdings } from './holdings.js';

export type DepartureDeps = Pick<
  NodeDeps,
  'options' | 'alarms' | 'self' | 'routing' | 'lookupRunner' | 'findNode'
>;

interface Neighbour {
  readonly node: EncodedContact;
  readonly key: EncodedContact['key'];
  /** Whether it has had its share before this node began to close, so that it has the copies that it should hold. */
  wasSettled: boolean;
  /** `leaves`: it is closing, or has failed. `late`: it gets its copies, but does not count. */
  state: 'stays' | 'late' | 'leaves';
  /** The ids that it has been given. Bounded by the holdings. */
  readonly given: Set<ContactId>;
}

/** How many neighbours are greeted. Even with a small k it is 20: dead entries isolate newcomers. */
export const NEIGHBOURS = 20;
/** The nodes of the routing table that may get copies. Most of the closest may be closing, too. */
const CANDIDATES = 4 * NEIGHBOURS;
const MAX_PASSES = 12;
/** The pause between two passes while the rest of the closing goes on. */
const PAUSE_MS = 50;
/** A node is late if no answer at all has come for this long. So the patience lasts for three such waits. */
const LATE_MS = times.closeSilenceMs / 3;

export class Departure {
  readonly #deps: DepartureDeps;
  readonly #holdings: Holdings;
  readonly #newcomers: () => readonly EncodedContact[];
  readonly #patience: Patience;
  // Bounded by CANDIDATES, the newcomers, and the nodes in the answers to the greetings.
  readonly #neighbours = new Map<ContactId, Neighbour>();
  /** The nodes of the routing table when this node began to close, and this node. */
  readonly #before: readonly EncodedContact[];
  /** The ids that have arrived since the last pass. `all` if the neighbours have changed. */
  #due: Set<ContactId> | 'all' = 'all';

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
    this.#before = [deps.self.contact, ...known];
    for (const node of newcomers()) this.#meet(node, false);
    for (const node of known) this.#meet(node, true);
  }

  /** Copies that arrive until `others`, the rest of the closing, has ended are passed on, too. Never rejects. */
  async run(others: Promise<unknown>): Promise<void> {
    const closest = closestOf(this.#deps.self.contact.key, this.#neighbours.values(), NEIGHBOURS);
    if (this.#holdings.size > 0)
      await this.#await(closest.map((neighbour) => [neighbour, this.#greet(neighbour)]));
    let isLast = false;
    const othersEnded = others.then(() => {
      isLast = true;
    });
    // The patience bounds `others`, so it bounds the passes before its end, too.
    for (let passes = 0; passes < MAX_PASSES; passes += Number(isLast)) {
      await this.#pass();
      if (!isLast && !this.#isDue) await Promise.race([othersEnded, this.#deps.alarms.sleep(PAUSE_MS)]);
      for (const node of this.#newcomers()) this.#meet(node, false);
      if (this.#patience.isSpent || (isLast && !this.#isDue)) return;
    }
  }

  /** A copy of the id has arrived, which its receivers so far lack. */
  onArrived(id: ContactId): void {
    for (const { given } of this.#neighbours.values()) given.delete(id);
    if (this.#due !== 'all') this.#due.add(id);
  }

  get #isDue(): boolean {
    return this.#due === 'all' || this.#due.size > 0;
  }

  #meet(node: EncodedContact, wasSettled: boolean): void {
    if (this.#neighbours.has(node.id) || !this.#deps.self.canDial(node)) return;
    this.#neighbours.set(node.id, { node, key: node.key, wasSettled, state: 'stays', given: new Set() });
    this.#due = 'all';
  }

  async #greet(neighbour: Neighbour): Promise<void> {
    const { self, lookupRunner } = this.#deps;
    const { contacts } = await this.#request(neighbour, {
      target: { id: self.contact.idBytes },
      wanted: ANY_COPY,
    });
    for (const node of contacts) if (lookupRunner.isEligible(node)) this.#meet(node, false);
  }

  async #pass(): Promise<void> {
    const due = this.#due;
    this.#due = new Set();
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
    await this.#await(Array.from(lists, ([receiver, ids]) => [receiver, send(receiver, ids)]));
  }

  /** The nodes that should hold the id when all closing ones have gone, and do not have it yet. */
  #receiversOf(id: ContactId, staying: readonly Neighbour[]): readonly Neighbour[] {
    const { replicas } = this.#deps.options;
    const [copy, another] = this.#holdings.of(id);
    if (copy === undefined) return [];
    const key = keyOfId(id);
    // A host announces to other nodes.
    const host = another === undefined ? copy.host : undefined;
    const others = staying.filter(({ node }) => node.id !== host);
    const counting = closestOf(
      key,
      others.filter(({ state }) => state === 'stays'),
      replicas,
    );
    const furthest = counting[replicas - 1];
    const late = others.filter(
      (other) => other.state === 'late' && (!furthest || compareDistance(key, other.key, furthest.key) < 0),
    );
    const former = closestOf(
      key,
      this.#before.filter((node) => node.id !== host),
      replicas,
    );
    const hasIt = ({ node, wasSettled, given }: Neighbour) =>
      given.has(id) || (wasSettled && former.includes(node));
    return [...counting, ...late].filter((neighbour) => !hasIt(neighbour));
  }

  /** Waits for the work of the neighbours while any makes progress. One that has not finished by then is late. */
  async #await(works: readonly (readonly [Neighbour, Promise<void>])[]): Promise<void> {
    const open = new Set<Neighbour>();
    const awaited: Promise<void>[] = [];
    for (const [neighbour, work] of works) {
      const ended = work.then(
        () => this.#set(neighbour, 'stays'),
        () => this.#set(neighbour, 'leaves'),
      );
      if (neighbour.state === 'late') continue;
      open.add(neighbour);
      awaited.push(ended.then(() => void open.delete(neighbour)));
    }
    if (awaited.length > 0) await this.#patience.waitFor(Promise.all(awaited), LATE_MS);
    for (const neighbour of open) this.#set(neighbour, 'late');
  }

  /** @throws as a request; `ERR_CLOSED` if the neighbour is closing. */
  async #request(neighbour: Neighbour, query: NodesQuery): Promise<Nodes> {
    const nodes = await this.#deps.findNode(
      neighbour.node,
      { ...query, closing: { withdrawsAll: false } },
      {},
    );
    if (!nodes.deferred) this.#patience.onProgress();
    if (nodes.unsure === 'closing') this.#set(neighbour, 'leaves');
    else if (nodes.unsure === 'joining' && neighbour.wasSettled) {
      neighbour.wasSettled = false;
      this.#due = 'all';
    }
    if (neighbour.state === 'leaves' && query.handedOver !== undefined)
      throw new DisgoverError('CLOSED', 'the receiver is closing');
    return nodes;
  }

  #set(neighbour: Neighbour, state: Neighbour['state']): void {
    if (neighbour.state === 'leaves') return;
    neighbour.state = state;
    if (state !== 'stays') this.#due = 'all';
  }
}
