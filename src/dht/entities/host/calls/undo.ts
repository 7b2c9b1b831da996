// Takes back a write that the holders have refused.

import { NO_CALLER } from '../announce-queue.ts';
import type { Write } from '../writes.ts';
import type { CallDeps } from './call.ts';
import { registerExactly } from './register-call.ts';
import { endWithoutWithdrawal, RollbackCall } from './unregister-call.ts';

export function undo(deps: CallDeps, { id, before, refusal }: Write): void {
  const replaced = before?.registration;
  if (replaced !== undefined) {
    registerExactly(deps, replaced, NO_CALLER, { keepsStamp: true });
  } else if (refusal === 'ID_KEY_MISMATCH') {
    endWithoutWithdrawal(deps, id);
  } else {
    new RollbackCall(deps, id).runInBackground();
  }
  deps.contacts.restoreMerge(id, before?.merge);
}
