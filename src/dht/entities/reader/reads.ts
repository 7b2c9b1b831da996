// A read is the set of options for one find. This file has their defaults, and presets for the node's own finds.

import type { FindOptions } from '../../../base/call-options.ts';
import { limits } from '../../../base/limits.ts';
import type { Abortable } from '../../../base/runtime/abort.ts';
import type { Freshness } from '../../../base/wire/messages.ts';
import type { QueryStep } from '../../kademlia/lookup/run-lookup.ts';
import type { Lease } from './lease.ts';
import type { RetryKind } from './verdict.ts';

export type AnsweredStep = Extract<QueryStep, { type: 'answered' }>;

export interface ReadOptions extends Omit<FindOptions, 'signal'> {
  readonly signal?: Abortable | undefined;
  /** Whether nodes with other transports may be asked to search for us. Default true. */
  readonly onBehalf?: boolean;
  /** Whether to leave out this node's own registration. The result is then not cached. */
  readonly withoutOwn?: boolean;
  /** Whether the find is that of a watch. */
  readonly isWatched?: boolean | undefined;
  /** Whether the holders are to send a notice when the result ends. Without that, no later find uses it. Default true. */
  readonly isLeased?: boolean;
  /** The search ends once this many holders have responded "not found". Default: see `readOf`. */
  readonly denials?: number;
  /** Gets the lease of the result, if it has one. */
  readonly onLease?: ((lease: Lease) => void) | undefined;
}

/**
 * A default search ends early once this many holders have responded "not found". The closest few (`concurrency`, 3 by
 * default) must be among them. One is not enough: a few holders may lack a contact until its host resends it.
 *
 * The shortcut is off for a read with `fresh`, or with `agree` or `paths` above 1. It is also off if this
 * node has several transports, has recently seen a node fail, or gets a response with the id.
 */
const NOT_FOUND_RESPONSES = 8;

/** The node reads for itself around a write, which would only bring it a notice from every holder. */
const ownRead = { fresh: true, isLeased: false } as const;

export const reads = {
  /** The value, freshly confirmed by its hosts. */
  current: ownRead,
  /** Like `current`, but ignores unresponsive hosts, whose contacts must not displace a registration. */
  living: { ...ownRead, alive: true },
  /** Like `current`, but of other hosts only. */
  others: { ...ownRead, withoutOwn: true },
  /** For a set with many hosts: asks the holders, but accepts recent confirmations, to save a PING per host. */
  set: { ...ownRead, maxAgeMs: limits.cacheMs },
  /** The best contact that holders have. No host is asked. */
  held: { ...ownRead, maxAgeMs: Number.POSITIVE_INFINITY },
  /** Like `held`, for a caller that expects a miss and can bear a wrong one. It asks only the closest holders. */
  glance: { ...ownRead, maxAgeMs: Number.POSITIVE_INFINITY, denials: 3 },
} as const satisfies Record<string, ReadOptions>;

/** A read with its defaults filled in. */
export interface Read {
  readonly freshness: Freshness;
  /** Whether to ask other nodes even if this one is a holder. */
  readonly fresh: boolean;
  /** How many holders must answer with a contact. */
  readonly agree: number;
  /** How many "not found" responses end the search. `undefined` if all holders must respond. */
  readonly denials: number | undefined;
  readonly paths: number;
  readonly onBehalf: boolean;
  readonly withoutOwn: boolean;
  readonly isLeased: boolean;
  /** Whether the search has already been retried because holders have left. */
  readonly hasRetriedForLostHolders?: boolean;
}

/** Fills in the defaults of a read. `freshness` says which copies the holders may return. */
export function readOf(options: ReadOptions, freshness: Freshness): Read {
  const {
    fresh = false,
    agree = 1,
    paths = 1,
    onBehalf = true,
    withoutOwn = false,
    isLeased = true,
    denials = fresh || agree > 1 ? undefined : NOT_FOUND_RESPONSES,
  } = options;
  return {
    freshness: options.isWatched ? { ...freshness, isWatched: true } : freshness,
    fresh,
    agree,
    denials,
    paths,
    onBehalf,
    withoutOwn,
    isLeased,
  };
}

/** Adapts a read for another search, after the previous one was inconclusive. */
export function readForRetry(read: Read, retryKind: RetryKind): Read {
  switch (retryKind) {
    case 'later':
      return read;
    case 'replaced':
      return { ...read, hasRetriedForLostHolders: true };
    case 'confirming':
      return { ...read, freshness: { ...read.freshness, maxAgeMs: 0 } };
  }
}

/** A string that is the same for two reads if they can share one search. */
export function keyOfRead(read: Read): string {
  const { freshness, fresh, agree, denials, paths, onBehalf, withoutOwn, isLeased } = read;
  return `${freshness.maxAgeMs} ${freshness.alive} ${fresh} ${agree} ${denials} ${paths} ${onBehalf} ${withoutOwn} ${isLeased} ${freshness.isWatched}`;
}
