// What the probe of each kind is given.

import type { Socket } from 'node:net';
import type { Check, Target } from '../check.js';

export interface Attempt {
  readonly check: Check;
  readonly target: Target;
  /** Closes the last connection, and opens one as `dial` does. Its errors fail the probe. */
  readonly open: (target: Target, protocols?: string[]) => Socket;
  /** Ends the probe. It passes without a reason. Only the first result counts. */
  readonly end: (reason?: string, status?: 'warning' | 'critical') => void;
  readonly fail: (error: unknown) => void;
  /** Set once the result is known. An error or the timeout then calls this, and fails nothing. */
  known?: () => void;
}
