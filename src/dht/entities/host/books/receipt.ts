// What has come of a request that carried contacts or withdrawals.
//
//   receipt    the receiver                                     counts as reached   stays in its book
//   stored     has taken the request                            yes                 no
//   refused    has rejected the contact, and would again        yes                 no
//   deferred   must first verify our address, or the contact    yes                 yes
//   missed     has not responded, or has no time                no                  yes
//   closing    may exit before it has passed the contact on     no                  no
//   gone       has exited, or is one that we may not dial       no                  no
//
// A receipt is about delivery. Whether the holder's arbiter has kept the contact is part of the write's outcome (`writes.ts`).

import { type DisgoverError, isContactRefused } from '../../../../base/errors.ts';
import { provesExit } from '../../../../base/evidence.ts';
import type { Nodes } from '../../../../base/wire/messages.ts';
import { wasNotDialled } from '../../../../net/session/dial-policy.ts';

export type Receipt = 'stored' | 'refused' | 'deferred' | 'missed' | 'closing' | 'gone';

/** The field of the FIND-NODE request that carries the contacts. */
export type Change = 'announced' | 'withdrawn';

export function receiptOf(response: Nodes, change: Change): 'stored' | 'deferred' | 'closing' {
  // Any holder can drop a copy.
  if (change === 'withdrawn') return 'stored';
  if (response.deferred || response.dialBackFailed) return 'deferred';
  return response.unsure === 'closing' ? 'closing' : 'stored';
}

export function receiptOfError(error: unknown): 'refused' | 'gone' | 'missed' {
  if (isContactRefused(error)) return 'refused';
  return provesExit(error) || wasNotDialled(error as DisgoverError) ? 'gone' : 'missed';
}

export function isReached(receipt: Receipt): boolean {
  return receipt === 'stored' || receipt === 'refused' || receipt === 'deferred';
}

export function mustResend(receipt: Receipt): boolean {
  return receipt === 'deferred' || receipt === 'missed';
}
