// The final sweep of a closing node. A single request withdraws all our contacts from a holder, so the sweep
// only has to find the holders, and a sample of the ids is enough for that. The remaining ids are sent only
// if a holder does not support that request.

import type { ContactId } from '../../../base/id/contact-id.js';
import type { Abortable } from '../../../base/runtime/abort.js';
import { LazyMap } from '../../../base/runtime/lazy-map.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Nodes } from '../../../base/wire/messages.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import { Sweep, type SweepDeps, type SweepTask } from './sweep.js';

/**
 * How many ids the sample contains for each node in the network. The sample should reach every holder: one
 * that is missed keeps our replicas, which delays the next claim of those ids.
 */
const IDS_PER_NODE = 64;

export class LastSweep {
  readonly #deps: SweepDeps;
  // Whether each node has removed all our copies. Its size is bounded by the nodes that the sweep reaches.
  readonly #withdrewAll = new LazyMap<ContactId, Promise<boolean>>();
  // The distinct `withdrewAll` results so far. Contains false if any node does not support the request.
  readonly #answers = new Set<boolean>();

  constructor(deps: SweepDeps) {
    this.#deps = deps;
  }

  /**
   * Sweeps a sample of the ids, and then the rest unless the holders have dropped all our replicas. @throws
   * the signal's reason.
   */
  async run(task: SweepTask, networkSize: number, signal: Abortable): Promise<void> {
    const findNode: SweepDeps['findNode'] = (...request) => this.#request(...request);
    const sweep = (ids: readonly ContactId[]) =>
      new Sweep({ ...task, ids }, { ...this.#deps, findNode }, signal).run();
    const sampleSize = IDS_PER_NODE * Math.ceil(networkSize);
    const rest = task.ids.slice(sampleSize);
    await sweep(task.ids.slice(0, sampleSize));
    if (rest.length === 0) return;
    const areWithdrawn = this.#answers.has(true) && !this.#answers.has(false);
    await (areWithdrawn ? task.onSwept(rest, 'enough') : sweep(rest));
  }

  /**
   * Replaces the sweep's FIND-NODE. First asks the node, once, to drop all our replicas. If the node has done
   * so, the query is sent without its withdrawals, and only serves to discover more nodes.
   */
  async #request(node: EncodedContact, query: NodesQuery, signal: Abortable): Promise<Nodes> {
    const { findNode } = this.#deps;
    const { target } = query;
    const asked =
      this.#withdrewAll.get(node.id) ??
      findNode(node, { target, closing: { withdrawsAll: true } }, signal).then(
        ({ withdrewAll = false }) => withdrewAll,
      );
    this.#withdrewAll.set(node.id, asked);
    asked.catch(() => this.#withdrewAll.delete(node.id));
    const withdrewAll = await asked;
    this.#answers.add(withdrewAll);
    return findNode(node, withdrewAll ? { target } : query, signal);
  }
}
