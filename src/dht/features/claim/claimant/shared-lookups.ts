// If every node holds every id, a lookup hears of all nodes, whatever its target. So the ballots that need a lookup in the
// same turn share one, which matters when hundreds of takeovers meet a node that has just joined or exited.
//
// Invariant: a lookup starts after the votes that have called for it. An earlier one could miss the node that a voter meant.

import { sleep } from '../../../../base/runtime/sleep.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { RoundTrip } from '../../../../net/session/round-trip.js';
import type { NodeDeps } from '../../../entities/deps.js';
import { findClosestNodes } from '../../../kademlia/lookup/converge.js';

export interface SharedLookupsDeps extends Pick<NodeDeps, 'options' | 'self' | 'lookupRunner'> {
  readonly roundTrip: Pick<RoundTrip, 'deadlineMs'>;
}

interface AllNodes {
  /** Every node that the lookup has heard of. */
  readonly listed: readonly EncodedContact[];
  /** Those of them that may be asked. */
  readonly eligible: readonly EncodedContact[];
}

export class SharedLookups {
  readonly #deps: SharedLookupsDeps;
  #next: Promise<AllNodes> | undefined;

  constructor(deps: SharedLookupsDeps) {
    this.#deps = deps;
  }

  /** @throws the errors of a lookup. */
  allNodes(): Promise<AllNodes> {
    this.#next ??= this.#lookUpInNextTurn();
    return this.#next;
  }

  async #lookUpInNextTurn(): Promise<AllNodes> {
    const { lookupRunner, roundTrip, self, options } = this.#deps;
    await sleep(options.runtime, 0);
    this.#next = undefined;
    const listed: EncodedContact[] = [];
    const { items } = await findClosestNodes(lookupRunner, { key: self.contact.key }, 2 * lookupRunner.k, {
      approachMs: 2 * roundTrip.deadlineMs,
      // Any of the voters may be the one that knows more.
      askedCount: lookupRunner.k,
      onNodesListed: (nodes) => listed.push(...nodes),
    });
    return { listed, eligible: items };
  }
}
