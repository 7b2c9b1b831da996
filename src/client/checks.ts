// The states of checks, and the reports of clients.

import type { CheckStatus } from './put.js';

/** A check as its agent shows it, without the request that it sends. */
export interface CheckResult {
  readonly id?: string;
  readonly name?: string;
  readonly notes?: string;
  /** `tcp`, `http`, `grpc` or `ttl`. */
  readonly kind: string;
  /** Host and port; for HTTP also the scheme. */
  readonly target?: string;
  readonly status: CheckStatus;
  /** The text of the last report, or why the check does not pass. */
  readonly output: string;
}

/** What a client says about a check. */
export interface Report {
  /** The id of the check. Default: the first TTL check. */
  readonly check?: string | undefined;
  readonly status: CheckStatus;
  /** Becomes the reason of a warning or a failure, which all members see. */
  readonly output?: string | undefined;
}
