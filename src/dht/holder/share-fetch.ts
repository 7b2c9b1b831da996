// One attempt of a joining node to get its share of the copies. `share.ts` has the design.

import type { DisgoverError } from '../../base/errors.js';
import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { randomFraction } from '../../base/runtime/random.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { idsInPart } from '../../base/wire/frames.js';
import { ANY_COPY, type Nodes, type Share } from '../../base/wire/messages.js';
import { isSilence } from '../liveness/liveness.js';
import type { QueryStep } from '../lookup/run-lookup.js';
import type { NodeParts } from '../parts.js';

export type ShareFetchParts = Pick<
  NodeParts,
  'options' | 'alarms' | 'self' | 'routing' | 'lookupRunner' | 'findNode'
>;

/** How long a sender may hold back its answer while it has more. */
const POLL_MS = 1_000;
/** Bounds the wait for a sender that always has more: five minutes. */
const MAX_POLLS = 300;
/** A sender that fails this often in a row has gone. */
const MAX_FAILURES = 3;
/** The search for settled nodes goes on without a node that is this late. */
const LATE_MS = limits.requestFirstMs;

export class ShareFetch {
  /** For the requests of the self-lookup. */
  readonly part: Share;
  readonly #parts: ShareFetchParts;
  // The nodes that were asked, with their answers. Bounded by twice limits.lookupRequests.
  readonly #asked = new Map<ContactId, { readonly node: EncodedContact; isJoining?: boolean }>();
  // The nodes that have more, each with the promise of its end. Bounded by `#asked`.
  readonly #senders = new Map<EncodedContact, Promise<void>>();
  #knowsAllSenders = false;

  constructor(parts: ShareFetchParts) {
    this.#parts = parts;
    this.part = {
      number: Math.floor(randomFraction(parts.options.runtime) * 2 ** 32),
      wantsSettled: false,
      ids: [],
    };
  }

  /** The nodes that have answered, and are not joining. */
  get settled(): readonly EncodedContact[] {
    return [...this.#asked.values()].flatMap(({ node, isJoining }) => (isJoining === false ? node : []));
  }

  /** Takes a step of the self-lookup. */
  onStep(step: QueryStep): void {
    const node = step.peer.contact;
    if (step.type === 'answered') this.#onAnswer(node, step.nodes);
    else if (!this.#asked.has(node.id)) this.#asked.set(node.id, { node });
  }

  /** Runs after the self-lookup. Resolves to whether the share has arrived, or to false if no node has answered. */
  async finish(seeds: readonly EncodedContact[]): Promise<boolean> {
    const { self, options } = this.#parts;
    const answered = [...this.#asked.values()].filter(({ isJoining }) => isJoining !== undefined);
    const nodes = closestOf(
      self.contact.key,
      answered.map(({ node }) => node),
      options.k,
    );
    const joining = nodes.find(({ id }) => this.#asked.get(id)?.isJoining);
    const settled = nodes.find(({ id }) => !this.#asked.get(id)?.isJoining);
    if (joining !== undefined) await this.#askSettled([...seeds, joining, ...(settled ? [settled] : [])]);
    this.#knowsAllSenders = answered.length > 0;
    await Promise.all(this.#senders.values());
    return this.#knowsAllSenders;
  }

  /**
   * Fetches the copies of these ids ahead of the others. Resolves to whether this node now has them all. Returns
   * `undefined` while it does not know all nodes that may have them.
   */
  fetchAhead(ids: readonly ContactId[]): Promise<boolean> | undefined {
    if (!this.#knowsAllSenders) return undefined;
    const requests: Promise<Nodes>[] = [];
    for (const rest = new Set(ids); rest.size > 0; ) {
      const share = { ...this.part, ids: idsInPart(rest) };
      for (const node of this.#senders.keys()) requests.push(this.#request(node, share));
    }
    return Promise.allSettled(requests).then((answers) =>
      answers.every((answer) => answer.status === 'fulfilled' && !answer.value.hasMore),
    );
  }

  /** Asks the `start` nodes for settled nodes, and then the k closest of those. */
  async #askSettled(start: readonly EncodedContact[]): Promise<void> {
    const { self, options, alarms, lookupRunner } = this.#parts;
    const named = new Map<ContactId, EncodedContact>();
    const mayBeSettled = ({ id }: EncodedContact) =>
      !this.#asked.has(id) || this.#asked.get(id)?.isJoining === false;
    const ask = async (node: EncodedContact) => {
      if (!this.#asked.has(node.id)) this.#asked.set(node.id, { node });
      const nodes = await this.#request(node, { ...this.part, wantsSettled: true }, 0);
      this.#onAnswer(node, nodes);
      for (const other of nodes.contacts) if (lookupRunner.isEligible(other)) named.set(other.id, other);
    };
    let next = closestOf(self.contact.key, start, start.length);
    while (next.length > 0 && this.#asked.size < 2 * limits.lookupRequests) {
      await Promise.race([Promise.allSettled(next.map(ask)), alarms.sleep(LATE_MS)]);
      const closest = closestOf(self.contact.key, [...named.values()].filter(mayBeSettled), options.k);
      next = closest.filter(({ id }) => !this.#asked.has(id));
    }
  }

  #onAnswer(node: EncodedContact, { unsure, hasMore }: Nodes): void {
    const known = this.#asked.get(node.id)?.node ?? node;
    this.#asked.set(node.id, { node: known, isJoining: unsure === 'joining' });
    if (hasMore && !this.#senders.has(known)) this.#senders.set(known, this.#awaitRest(known));
  }

  async #awaitRest(sender: EncodedContact): Promise<void> {
    for (let polls = 0, failures = 0; polls < MAX_POLLS && failures < MAX_FAILURES; polls++) {
      try {
        if (!(await this.#request(sender, this.part)).hasMore) break;
        failures = 0;
      } catch (error) {
        failures = isSilence(error as DisgoverError) ? failures + 1 : MAX_FAILURES;
      }
    }
    this.#senders.delete(sender);
  }

  /** The target is the receiver's own id, so that its answer lists no nodes but the settled ones. */
  #request(node: EncodedContact, share: Share, waitMs = POLL_MS): Promise<Nodes> {
    const query = { target: { id: node.idBytes }, exactWillDo: true, wanted: { ...ANY_COPY, waitMs }, share };
    return this.#parts.findNode(node, query, {});
  }
}
