// Checks the nodes whose links have broken without a goodbye.
//
// When a machine with many nodes fails, all survivors lose many links at the same moment. A check costs a dial or two, and finds
// would wait behind them all. So where each id has many holders, a node first collects its lost links for a moment, and then
// spreads their checks over a time that grows with their number. Nothing else waits for them: a request that meets a dead
// node fails at once, and starts that node's check itself.
//
// Invariant: each check starts within MAX_DELAY_MS, and that of a single lost link within GATHER_MS.

import type { Alarms } from '../../../base/runtime/alarms.ts';
import { randomFraction } from '../../../base/runtime/random.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { ResolvedOptions } from '../../options.ts';
import type { Routing } from './routing.ts';

export interface LostLinksDeps {
  readonly options: ResolvedOptions;
  readonly alarms: Alarms;
  readonly routing: Routing;
}

const GATHER_MS = 250;
const MAX_DELAY_MS = 3_000;
/** With fewer holders, a second crash could take the last replica, so the repair must begin at once. */
const MANY_HOLDERS = 10;

export class LostLinks {
  readonly #deps: LostLinksDeps;
  // The nodes whose links have broken within the last GATHER_MS.
  readonly #lost: EncodedContact[] = [];

  constructor(deps: LostLinksDeps) {
    this.#deps = deps;
  }

  checkLiveness(node: EncodedContact): void {
    const { options, alarms, routing } = this.#deps;
    const { k, replicas } = options;
    if (routing.size < k || replicas < MANY_HOLDERS) return routing.checkLiveness(node);
    if (routing.storedContactOf(node) === undefined) return;
    if (this.#lost.push(node) === 1) alarms.after(GATHER_MS, () => this.#spreadChecks());
  }

  #spreadChecks(): void {
    const { options, alarms, routing } = this.#deps;
    const nodes = this.#lost.splice(0);
    const spreadMs = Math.min((nodes.length - 1) * GATHER_MS, MAX_DELAY_MS - GATHER_MS);
    for (const node of nodes)
      alarms.after(randomFraction(options.runtime) * spreadMs, () => routing.checkLiveness(node));
  }
}
