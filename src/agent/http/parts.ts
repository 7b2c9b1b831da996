// The parts of the agent that the routes use.

import type { AgentParts } from '../parts.js';
import type { Broadcast } from './watch/broadcast.js';
import type { Permits } from './watch/permits.js';

export interface HttpParts extends AgentParts {
  readonly broadcast: Broadcast;
  /** Limits the requests that wait for changes. */
  readonly permits: Permits;
}
