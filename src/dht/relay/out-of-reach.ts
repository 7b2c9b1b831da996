// Detects whether some nodes cannot dial each other. Hosts announce only to nodes that they can dial, so each
// transport may then have different copies of an id, and a find has to search every transport.

import type { Runtime } from '../../base/contracts/runtime.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes } from '../../base/wire/messages.js';
import { isBridging, type Reach } from '../../base/wire/reach.js';
import type { NodesQuery, RequestOptions } from '../../net/rpc/client.js';
import { isSilence } from '../liveness/liveness.js';

export interface OutOfReachDeps {
  readonly options: { readonly runtime: Pick<Runtime, 'now'> };
  readonly alarms: Alarms;
  readonly self: { readonly transportNames: Reach };
  readonly routing: { hasNodeOutside(reach: Reach): boolean };
  readonly bridges: { readonly size: number; readonly contacts: readonly EncodedContact[] };
  findNode(contact: EncodedContact, query: NodesQuery, options: RequestOptions): Promise<Nodes>;
}

/**
 * How long to cache a bridge's report on whether it knows nodes that this node cannot dial. "Yes" lasts longer
 * than "no", because one bridge's "no" does not rule out that another bridge knows such nodes.
 */
const YES_MS = 60_000;
const NO_MS = 20_000;

export class OutOfReach {
  readonly #deps: OutOfReachDeps;
  #yesUntil = Number.NEGATIVE_INFINITY;
  #noUntil = Number.NEGATIVE_INFINITY;
  #asking: Promise<boolean | undefined> | undefined;

  constructor(deps: OutOfReachDeps) {
    this.#deps = deps;
  }

  /** Whether this node has several transports, and none of them reaches all the nodes that it knows. */
  get isDivided(): boolean {
    const { self, routing } = this.#deps;
    const names = self.transportNames;
    return names.size > 1 && [...names].every((name) => routing.hasNodeOutside(new Set([name])));
  }

  /** Records whether a FIND-NODE response reports nodes that this node cannot dial (the flag `beyond`). */
  recordResponse({ beyond, exact, copy }: Nodes, from: EncodedContact): void {
    const { options, self, bridges } = this.#deps;
    // A bridge's response without `beyond` means "no", with one exception. A peer that runs an older disgover
    // version omits the flag whenever it returns a contact. Such a response has `exact` but no `copy`.
    const mayHaveOmittedFlag = exact !== undefined && copy === undefined;
    const isNo = bridges.size > 0 && !mayHaveOmittedFlag && isBridging(self.transportNames, from);
    if (beyond) this.#yesUntil = options.runtime.now() + YES_MS;
    else if (isNo) this.#noUntil = options.runtime.now() + NO_MS;
  }

  /** Whether bridges know nodes that this node cannot dial. Asks a bridge if no report is cached. */
  async hasNodes(waitMs = 1_000): Promise<boolean> {
    const { options, alarms, bridges } = this.#deps;
    const now = options.runtime.now();
    if (now < this.#yesUntil) return true;
    if (now < this.#noUntil || bridges.size === 0) return false;
    this.#asking ??= this.#ask(bridges.contacts[0] as EncodedContact);
    // If the bridge does not respond in time, use the report that expired last. Without any report, assume yes,
    // so that the find asks other bridges.
    const answer = await Promise.race([this.#asking, alarms.sleep(waitMs)]);
    return answer ?? this.#isPresumedYes;
  }

  /**
   * Whether to assume that some nodes cannot be dialled, when no bridge responds. Follows the report that
   * expires last, and is true if there has been none.
   */
  get #isPresumedYes(): boolean {
    return this.#yesUntil >= this.#noUntil;
  }

  /** Asks whether the bridge knows nodes that this node cannot dial. Resolves to `undefined` if the request fails. */
  async #ask(bridge: EncodedContact): Promise<boolean | undefined> {
    const query = { target: { id: bridge.idBytes }, exactWillDo: true };
    const { options } = this.#deps;
    const nodes = await this.#deps.findNode(bridge, query, {}).catch((error) => {
      // An unresponsive bridge will soon be forgotten, and without bridges a "not found" would wrongly look
      // certain. So if this node presumes that some nodes are out of reach, cache that as a "yes".
      if (isSilence(error) && this.#isPresumedYes) this.#yesUntil = options.runtime.now() + YES_MS;
      return undefined;
    });
    this.#asking = undefined;
    // Cache a "no" after any response. If the bridge said "yes", `heard` has cached that, and "yes" takes
    // precedence.
    if (nodes !== undefined) this.#noUntil = options.runtime.now() + NO_MS;
    return nodes && nodes.beyond === true;
  }
}
