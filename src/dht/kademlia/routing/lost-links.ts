// Checks the nodes whose links have broken without a goodbye.
//
// When a machine with many nodes fails, all survivors lose many links at the same moment. A check costs two dials, and finds
// would wait behind them all. So where each id has many holders, the checks take turns. Nothing else waits for them: a
// request that meets a dead node fails at once, and starts that node's check itself.
//
// Invariant: each check starts within MAX_DELAY_MS, and that of a single lost link within TURN_MS.

import type { Alarms } from '../../../base/runtime/alarms.js';
import { randomFraction } from '../../../base/runtime/random.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { ResolvedOptions } from '../../options.js';
import type { Routing } from './routing.js';

export interface LostLinksDeps {
  readonly options: ResolvedOptions;
  readonly alarms: Alarms;
  readonly routing: Routing;
}

const TURN_MS = 250;
const MAX_DELAY_MS = 3_000;
/** With fewer holders, a second crash could take the last replica, so the repair must begin at once. */
const MANY_HOLDERS = 10;

export class LostLinks {
  readonly #deps: LostLinksDeps;
  #nextTurnAt = Number.NEGATIVE_INFINITY;

  constructor(deps: LostLinksDeps) {
    this.#deps = deps;
  }

  checkLiveness(node: EncodedContact): void {
    const { options, alarms, routing } = this.#deps;
    const { runtime, k, replicas } = options;
    if (routing.size < k || replicas < MANY_HOLDERS) return routing.checkLiveness(node);
    if (routing.storedContactOf(node) === undefined) return;
    const waitMs = Math.max(this.#nextTurnAt - runtime.now(), 0);
    const hasTurn = waitMs + TURN_MS <= MAX_DELAY_MS;
    if (hasTurn) this.#nextTurnAt = runtime.now() + waitMs + TURN_MS;
    const fraction = randomFraction(runtime);
    alarms.after(hasTurn ? waitMs + fraction * TURN_MS : fraction * MAX_DELAY_MS, () =>
      routing.checkLiveness(node),
    );
  }
}
