// `claim` with `wait`: if the claim loses, watch the owner, and claim again once the owner is gone.
//
// The watch only says when to retry, so waiting does not affect which node may win. There is no queue of
// waiters: they race, and the losers watch the new owner.

import type { ClaimOptions } from '../../base/call-options.js';
import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { quoteId } from '../../base/id/name.js';
import { limits } from '../../base/limits.js';
import { type Abortable, AbortScope, onAbort, withTimeout } from '../../base/runtime/abort.js';
import { randomFraction } from '../../base/runtime/random.js';
import { sleep } from '../../base/runtime/sleep.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeDeps } from '../deps.js';
import { type AskingDeps, askHost } from '../relay/ask-host.js';
import type { Watches } from '../watch/watches.js';
import type { Claims } from './claims.js';
import type { ClaimResult } from './ownerships.js';

export type WaitingDeps = AskingDeps &
  Pick<NodeDeps, 'options' | 'alarms' | 'contacts'> & {
    readonly claims: Pick<Claims, 'claim'>;
    readonly watches: Pick<Watches, 'watch'>;
  };

/** The backoff after losing to an owner that watches do not show, such as an agent's entry in maintenance mode. */
const FIRST_PAUSE_MS = 50;
const LAST_PAUSE_MS = 2_000;
/**
 * All waiters learn at the same moment that the owner is gone, and simultaneous ballots would split the vote.
 * So each waiter delays its claim by a random time of up to this long.
 */
const SPREAD_MS = 300;

/** Resolves when this node owns the id. `closed` aborts with the node. @throws as `Disgover.claim`. */
export function claimWhenFree(
  deps: WaitingDeps,
  given: EncodedContact,
  { timeoutMs: ms, signal, ...terms }: ClaimOptions,
  closed: Abortable,
): Promise<ClaimResult> {
  const reason = () =>
    new DisgoverError('CLAIM_UNDECIDED', `this node has not got ${quoteId(given.id)} in ${ms} ms`);
  return withTimeout({ timers: deps.alarms, ms, signal, reason }, (stop) => {
    const forget = onAbort(closed, () => stop.abort(closed.reason));
    return claimUntilWon(deps, given, terms, stop.toSignal()).finally(forget);
  });
}

async function claimUntilWon(
  deps: WaitingDeps,
  given: EncodedContact,
  terms: ClaimOptions,
  signal: AbortSignal,
): Promise<ClaimResult> {
  const { runtime } = deps.options;
  for (let pauseMs = 0; ; signal.throwIfAborted()) {
    const result = await deps.claims.claim(given, { ...terms, signal }).catch((error) => {
      if (signal.aborted || error?.code !== 'ERR_CLAIM_UNDECIDED') throw error;
    });
    if (result?.isMine && !result.lost.aborted) return result;
    const hadOwner = result !== undefined && (await outlastOwners(deps, given.id, signal));
    pauseMs = hadOwner ? 0 : Math.min(Math.max(2 * pauseMs, FIRST_PAUSE_MS), LAST_PAUSE_MS);
    await sleep(runtime, hadOwner ? SPREAD_MS * randomFraction(runtime) : pauseMs, signal);
  }
}

/** Waits until no other running host has the id. Resolves to whether the watch saw such a host. */
async function outlastOwners(deps: WaitingDeps, id: ContactId, signal: AbortSignal): Promise<boolean> {
  let link: AbortScope | undefined;
  try {
    for await (const owner of deps.watches.watch(id, signal)) {
      if (owner === undefined || deps.contacts.registrations.own(id)?.equals(owner)) break;
      link?.abort(undefined);
      link = new AbortScope();
      void keepLink(deps, owner, link);
    }
    return link !== undefined;
  } finally {
    link?.abort(undefined);
  }
}

/** Keeps a session with the owner open. If its process is killed, the broken link tells the watch at once. */
async function keepLink(deps: WaitingDeps, owner: EncodedContact, stop: Abortable): Promise<void> {
  while (!stop.aborted) {
    await askHost(owner, deps, undefined, () => {}).catch(() => {});
    await sleep(deps.options.runtime, limits.idleMs / 2, stop);
  }
}
