// `disgover register --claim`: a temporary node owns the id while the command runs.

import { DisgoverError, detailOf } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { GivenContact } from '../../index.js';
import type { Context } from '../context.js';
import { aborted } from '../interruption.js';
import { contactLines, idText } from '../output/contact-text.js';
import { type AskFlags, askOnlyNetwork } from './question.js';

/** @throws DisgoverError `ERR_HOSTED_ELSEWHERE`, `ERR_SUPERSEDED`; as `askOnlyNetwork` and `Disgover.claim`. */
export function holdClaim(
  given: GivenContact,
  ttlMs: number,
  flags: AskFlags,
  context: Context,
): Promise<void> {
  const { output } = context;
  return askOnlyNetwork('--claim', flags, context, async (node, { signal, timeoutMs }) => {
    // The default deadline allows for a silent owner's lease.
    const deadline = flags.timeout === undefined ? {} : { timeoutMs: timeoutMs + limits.claimDeadMs };
    const { isMine, contact, lost } = await node.claim(given, { signal, ttlMs, ...deadline });
    const what = idText(contact.id);
    output.result(contact, isMine ? () => [`claimed ${what}, until this command ends`] : contactLines);
    if (!isMine) throw new DisgoverError('HOSTED_ELSEWHERE', `a living host has ${what}`);
    await Promise.race([aborted(signal), aborted(lost)]);
    if (!signal.aborted) throw new DisgoverError('SUPERSEDED', `${what} is lost: ${detailOf(lost.reason)}`);
  });
}
