// The claims of `disgover register --claim` and `disgover claim`: a temporary node owns the id while they run.

import { DisgoverError, detailOf } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { ClaimOptions, ClaimResult, Disgover, GivenContact } from '../../index.js';
import type { Context } from '../context.js';
import { aborted } from '../interruption.js';
import { contactLines, idText } from '../output/contact-text.js';
import { type AskFlags, askOnlyNetwork } from './question.js';
import type { Call } from './temporary-node.js';

export const CLAIM_TTL_MS = 30_000;
/** A claim that takes this long says that it is waiting. */
const NOTICE_MS = 1_000;

/** Owns the id until a signal arrives. @throws as `throwUnlessOwned`, `askOnlyNetwork` and `Disgover.claim`. */
export function holdClaim(
  given: GivenContact,
  terms: ClaimOptions,
  flags: AskFlags,
  context: Context,
): Promise<void> {
  return askOnlyNetwork('--claim', flags, context, async (node, call) => {
    const claim = await claimAt(node, given, { ...terms, ...call }, flags, context);
    const { isMine, contact, lost } = claim;
    const claimed = () => [`claimed ${idText(contact.id)}, until this command ends`];
    context.output.result(contact, isMine ? claimed : contactLines);
    await Promise.race([aborted(call.signal), aborted(lost)]);
    if (!call.signal.aborted) throwUnlessOwned(claim);
  });
}

/** Claims the id. Without `--timeout`, the deadline is that of the library. @throws as `Disgover.claim`. */
export function claimAt(
  node: Disgover,
  given: GivenContact,
  { timeoutMs, ...terms }: ClaimOptions & Call,
  { timeout }: AskFlags,
  { output }: Context,
): Promise<ClaimResult> {
  // A single attempt gets extra time, to wait for a silent owner.
  const deadline = timeout !== undefined && { timeoutMs: timeoutMs + (terms.wait ? 0 : limits.claimLeaseMs) };
  const notice = setTimeout(() => terms.wait && output.notice('waiting until the name is free'), NOTICE_MS);
  return node.claim(given, { ...terms, ...deadline }).finally(() => clearTimeout(notice));
}

/** @throws DisgoverError `ERR_HOSTED_ELSEWHERE` if the claim has not won, `ERR_SUPERSEDED` if it was lost since. */
export function throwUnlessOwned({ isMine, contact, lost }: ClaimResult): void {
  const what = idText(contact.id);
  if (!isMine) throw new DisgoverError('HOSTED_ELSEWHERE', `a live host has ${what}`);
  if (lost.aborted) throw new DisgoverError('SUPERSEDED', `${what} is lost: ${detailOf(lost.reason)}`);
}
