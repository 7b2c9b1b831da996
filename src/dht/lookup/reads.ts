// Presets of `find` options for the engine's own reads.

import type { FindOptions } from '../../base/call-options.js';
import { limits } from '../../base/limits.js';
import type { Abortable } from '../../base/runtime/abort.js';
import type { Wanted } from '../../base/wire/messages.js';
import type { QueryStep } from './run-lookup.js';
import type { Repetition } from './verdict.js';

export type AnsweredStep = Extract<QueryStep, { type: 'answered' }>;

export interface ReadOptions extends Omit<FindOptions, 'signal'> {
  readonly signal?: Abortable | undefined;
  /** Whether nodes with other transports may be asked to search for us. Default true. */
  readonly onBehalf?: boolean;
  /**
   * If true, the find can return an unresponsive host's copy even if fewer than half of the holders have it,
   * or if the host has never confirmed it. A claim needs this, because it must wait for any possible owner.
   */
  readonly includesAllSilent?: boolean;
  /** If set, each request also subscribes to the id's next change. The search continues until this returns true. */
  readonly onAnswer?: ((step: AnsweredStep) => boolean) | undefined;
}

export const reads = {
  /** The value, freshly confirmed by its hosts. */
  current: { fresh: true },
  /** Like `current`, but without unresponsive hosts. Only a running host can displace a registration. */
  living: { fresh: true, alive: true },
  /** Reads a set from its holders, and accepts recent confirmations. New ones would cost a PING per host. */
  set: { fresh: true, maxAgeMs: limits.cacheMs },
  /** The best contact that holders have. No host is asked. */
  held: { fresh: true, maxAgeMs: Number.POSITIVE_INFINITY },
  /** Merges a set from this node and three other holders, because a new holder may lack some members. */
  wholeSet: { agree: 4 },
  /** Finds an id's owner for a claim. Asks two holders, so their waits for an unresponsive host overlap. */
  owner: { fresh: true, agree: 2, includesAllSilent: true },
} as const satisfies Record<string, ReadOptions>;

/** A read with its defaults filled in. */
export interface Read extends Pick<ReadOptions, 'onAnswer'> {
  readonly wanted: Wanted;
  /** Whether to ask other nodes even if this one is a holder. */
  readonly fresh: boolean;
  /** How many holders must answer with a contact. */
  readonly agree: number;
  readonly paths: number;
  readonly onBehalf: boolean;
  readonly includesAllSilent: boolean;
  /** Whether to ask the k closest nodes, and not only the holders. */
  readonly isWide: boolean;
  /** Whether the search has already been retried because holders have left. */
  readonly hasSeenReplaced?: boolean;
}

/** The read to use when a search is retried; see `Repetition`. */
export function readAgain(read: Read, how: Repetition): Read {
  if (how === 'later') return read;
  if (how === 'replaced') return { ...read, hasSeenReplaced: true };
  const confirming = { ...read, wanted: { ...read.wanted, maxAgeMs: 0 } };
  return how === 'wide' ? { ...confirming, isWide: true, fresh: true, onAnswer: undefined } : confirming;
}

/** A string that is the same for two reads if they can share one search. */
export function keyOfRead({
  wanted,
  fresh,
  agree,
  paths,
  onBehalf,
  includesAllSilent,
  onAnswer,
}: Read): string {
  return `${wanted.maxAgeMs} ${wanted.alive} ${fresh} ${agree} ${paths} ${onBehalf} ${includesAllSilent} ${!onAnswer}`;
}
