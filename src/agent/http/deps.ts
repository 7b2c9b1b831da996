// The parts of the agent that the routes use.

import type { AgentDeps } from '../deps.js';
import type { Broadcast } from './watch/broadcast.js';
import type { Permits } from './watch/permits.js';

export interface HttpDeps extends AgentDeps {
  readonly broadcast: Broadcast;
  /** Limits the requests that wait for changes. */
  readonly permits: Permits;
}
