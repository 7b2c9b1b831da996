// Collects the errors of seeds from the node's log. The node does not throw them, because one working seed is enough.

import { type FaultCode, quote } from '../base/errors.js';
import type { Logger, TransportInfo } from '../index.js';

export interface SeedError {
  /** The addresses of the seed. */
  readonly seed: readonly TransportInfo[];
  readonly code: FaultCode;
  /** Begins with the code. */
  readonly message: string;
}

interface Fields {
  readonly seed?: readonly TransportInfo[];
  readonly source?: string;
  readonly code?: string;
  readonly detail?: string;
  readonly state?: string;
  readonly cause?: unknown;
  readonly err?: unknown;
  readonly requestId?: string;
}

/**
 * A logger that passes on the errors of seeds to `onSeedError`, those of sources, such as `file /etc/seeds`, to `onSourceError`, and all other
 * warnings and errors to `onWarning`. So it does with news of an agent's entities, such as a recovery.
 */
export function seedErrorLogger(
  onSeedError: (error: SeedError) => void,
  onSourceError: (source: string, message: string) => void = () => {},
  onWarning: (message: string) => void = () => {},
): Logger {
  return {
    debug() {},
    info: (fields, message) => {
      if ('entity' in fields) onWarning(message);
    },
    warn: (fields, message) => {
      const { seed, source, code = '', detail, state } = fields as Fields;
      if (seed !== undefined)
        onSeedError({ seed, code: code.slice('ERR_'.length) as FaultCode, message: detail ?? '' });
      else if (source !== undefined) onSourceError(source, detail ?? '');
      // Changes of state are also reported by events.
      else if (state === undefined) onWarning(detail === undefined ? message : `${code}: ${detail}`);
    },
    error: (fields, message) => {
      const { err, cause = err, requestId } = fields as Fields;
      const request = requestId === undefined ? '' : ` (request ${requestId})`;
      onWarning(`${message}${request}: ${quote(String(cause))}`);
    },
  };
}
