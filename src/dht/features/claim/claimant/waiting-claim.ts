// `claim` with `wait`: if the claim loses, watch the owner, and claim again once the owner is gone.
//
// The watch only says when to retry, so waiting does not affect which node may win. There is no queue of
// waiters: they race, and the losers watch the new owner. A node that has just released the id would win each such race,
// so it lets the waiters go first, if there are any. So does a node whose lease has expired.

import type { ClaimOptions } from '../../../../base/call-options.js';
import { DisgoverError } from '../../../../base/errors.js';
import type { ContactId } from '../../../../base/id/contact-id.js';
import { quoteId } from '../../../../base/id/name.js';
import { limits } from '../../../../base/limits.js';
import { type Abortable, AbortScope, onAbort, withTimeout } from '../../../../base/runtime/abort.js';
import { backoffMs } from '../../../../base/runtime/backoff.js';
import { randomFraction } from '../../../../base/runtime/random.js';
import { sleep } from '../../../../base/runtime/sleep.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { RoundTrip } from '../../../../net/session/round-trip.js';
import type { NodeDeps } from '../../../entities/deps.js';
import { type AskingDeps, askHost } from '../../../entities/relay/ask-host.js';
import type { Watches } from '../../watch/watches.js';
import type { Claims } from '../claims.js';
import type { ClaimResult } from '../owner/ownerships.js';

export type WaitingDeps = AskingDeps &
  Pick<NodeDeps, 'options' | 'alarms' | 'contacts'> & {
    readonly claims: Pick<Claims, 'claim' | 'ownerships' | 'whyUndecided'>;
    readonly roundTrip: Pick<RoundTrip, 'fewMs'>;
    readonly watches: Pick<Watches, 'watch' | 'current'>;
  };

/**
 * A claim retries with a backoff if it has no owner to watch. For example, an agent's registration in
 * maintenance mode blocks the claim, but is hidden from watches.
 */
const MIN_BACKOFF_MS = 50;
const MAX_BACKOFF_MS = 2_000;
/**
 * All waiters learn at the same moment that the owner is gone, and simultaneous ballots would split the vote.
 * So each waiter delays its claim by a random time of up to this long.
 */
const RETRY_JITTER_MS = 300;
/** From a release to a waiter's vote: the withdrawal, the notice, the watch's find and the ballot, with a margin. */
const ROUND_TRIPS_OF_WAITER = 8;
const WATCH_CHECK_MS = 1_000;

/** Resolves when this node owns the id. @throws the errors of `Disgover.claim`. */
export function claimWhenFree(
  deps: WaitingDeps,
  contact: EncodedContact,
  { timeoutMs, signal, ...claimOptions }: ClaimOptions,
  nodeClosed: Abortable,
): Promise<ClaimResult> {
  const reason = () => {
    const why = deps.claims.whyUndecided(contact.id);
    const detail = `this node has not got ${quoteId(contact.id)} in ${timeoutMs} ms`;
    return new DisgoverError('CLAIM_UNDECIDED', why === undefined ? detail : `${detail}: ${why}`);
  };
  return withTimeout({ timers: deps.alarms, ms: timeoutMs, signal, reason }, (stop) => {
    const removeCloseListener = onAbort(nodeClosed, () => stop.abort(nodeClosed.reason));
    return claimUntilWon(deps, contact, claimOptions, stop.toSignal()).finally(removeCloseListener);
  });
}

async function claimUntilWon(
  deps: WaitingDeps,
  contact: EncodedContact,
  claimOptions: ClaimOptions,
  signal: AbortSignal,
): Promise<ClaimResult> {
  const { runtime } = deps.options;
  const waitersTurnMs = RETRY_JITTER_MS + deps.roundTrip.fewMs(ROUND_TRIPS_OF_WAITER);
  const yieldedAt = deps.claims.ownerships?.yieldedAt(contact.id) ?? Number.NEGATIVE_INFINITY;
  const yieldMs = yieldedAt + waitersTurnMs - runtime.now();
  if (yieldMs > 0) await sleep(runtime, yieldMs, signal);
  let failures = 0;
  for (;;) {
    signal.throwIfAborted();
    // `result` is `undefined` if this attempt has timed out. We then have no owner to watch, and just retry.
    const result = await deps.claims.claim(contact, { ...claimOptions, signal }).catch((error) => {
      if (signal.aborted || error?.code !== 'ERR_CLAIM_UNDECIDED') throw error;
    });
    if (result?.isMine && !result.lost.aborted) return result;
    const sawOwnerLeave = result !== undefined && (await waitUntilFree(deps, contact.id, signal));
    if (sawOwnerLeave) failures = 0;
    const pauseMs = sawOwnerLeave
      ? RETRY_JITTER_MS * randomFraction(runtime)
      : backoffMs(MIN_BACKOFF_MS, failures++, MAX_BACKOFF_MS);
    await sleep(runtime, pauseMs, signal);
  }
}

/** Waits until no other running host has the id. Resolves to whether the watch saw such a host. */
async function waitUntilFree(deps: WaitingDeps, id: ContactId, signal: AbortSignal): Promise<boolean> {
  let keepAlive: AbortScope | undefined;
  const stop = new AbortScope();
  const removeAbortListener = onAbort(signal, () => stop.abort(undefined));
  if (deps.options.maxLeaseMs !== undefined) void stopIfWatchFails(deps, id, stop);
  try {
    for await (const owner of deps.watches.watch(id, stop)) {
      if (owner === undefined || deps.contacts.registrations.get(id)?.equals(owner)) break;
      keepAlive?.abort(undefined);
      keepAlive = new AbortScope();
      void keepSessionOpen(deps, owner, keepAlive);
    }
    const sawOwner = keepAlive !== undefined;
    return sawOwner;
  } finally {
    keepAlive?.abort(undefined);
    stop.abort(undefined);
    removeAbortListener();
  }
}

/** A watch keeps its last value while the holders do not respond. But a claim with pledges can win without them. */
async function stopIfWatchFails(deps: WaitingDeps, id: ContactId, stop: AbortScope): Promise<void> {
  for (let failures = 0; failures < 2 && !stop.aborted; ) {
    await sleep(deps.options.runtime, WATCH_CHECK_MS, stop);
    failures = deps.watches.current(id) === undefined ? failures + 1 : 0;
  }
  stop.abort(undefined);
}

/**
 * Pings the owner so that our session never idles out. If the owner is killed, the session breaks, and our watch
 * notices at once.
 */
async function keepSessionOpen(deps: WaitingDeps, owner: EncodedContact, stop: Abortable): Promise<void> {
  while (!stop.aborted) {
    await askHost(owner, deps, undefined, () => {}).catch(() => {});
    await sleep(deps.options.runtime, limits.idleMs / 2, stop);
  }
}
