// Yields the steps of a lookup until one finds the id, for `Disgover.lookup`. It asks the network even if the id is known here.

import { bytesOfContactId, type ContactId } from '../../../base/id/contact-id.ts';
import { keyOf } from '../../../base/id/key.ts';
import { placeTextOf } from '../../../base/wire/addresses.ts';
import type { Freshness } from '../../../base/wire/messages.ts';
import type { RunOptions } from '../../kademlia/lookup/lookup-runner.ts';
import { ONLY_IF_NOT_FOUND } from '../../kademlia/lookup/on-behalf.ts';
import type { QueryStep } from '../../kademlia/lookup/run-lookup.ts';
import { type LookupOutcome, type LookupStep, stepOf } from '../../kademlia/lookup/trace.ts';
import { RollCall } from '../../kademlia/majority/roll-call.ts';
import { type Copy, unlessGivenUp } from '../contacts/copy.ts';
import { AnsweredCopies } from './answered-copies.ts';
import { idMayExistError, type SearchDeps } from './search.ts';

export async function* lookupSteps(
  id: ContactId,
  freshness: Freshness,
  options: RunOptions,
  deps: SearchDeps,
): AsyncGenerator<LookupStep, LookupOutcome, undefined> {
  const query = { target: { id: bytesOfContactId(id) }, freshness };
  const key = keyOf(query.target.id);
  const startedAt = deps.options.runtime.now();
  const copies = new AnsweredCopies(deps, id, freshness, startedAt);
  const runOptions = {
    ...options,
    count: deps.options.replicas,
    onBehalf: ONLY_IF_NOT_FOUND,
    isOneHolderEnough: true,
    checkResponse: copies.checkResponse,
  };
  const steps = deps.lookupRunner.steps(
    query,
    runOptions,
    (step) => unlessGivenUp(trustedCopyIn(step, copies)) !== undefined,
  );
  const { self } = deps;
  const rollCall = new RollCall(deps, key);
  if (!self.isClientOnly) rollCall.record(self.contact, 'answered');
  try {
    for (let next = await steps.next(); ; next = await steps.next()) {
      if (next.value === 'closest') checkHoldersAnswered(rollCall);
      // The cast is safe: a lookup that no node answers throws, instead of returning 'no-nodes'.
      if (next.done) return (next.value ?? 'found') as LookupOutcome;
      rollCall.recordStep(next.value);
      const copy = trustedCopyIn(next.value, copies);
      yield stepOf(next.value, key, copy && { [copy.isGivenUp ? 'givenUp' : 'found']: copy.contact.contact });
    }
  } finally {
    // Stop the lookup, in case the caller has left its loop early. The argument is not used.
    await steps.return('closest');
  }
}

/** A lookup skips the nodes that have failed earlier, so its steps alone do not show that they are missing. */
function checkHoldersAnswered(rollCall: RollCall): void {
  const missing = rollCall.missingHolders();
  if (missing.length > rollCall.holders().length / 2)
    throw idMayExistError(`most of the closest nodes do not answer: ${missing.map(placeTextOf).join(', ')}`);
  if (rollCall.areSurvivorsSilent()) throw idMayExistError('its holders have crashed or do not answer');
}

/**
 * The copy in a response, if the sender is a holder, is the copy's host, or has searched on our behalf. Other
 * nodes are not told when a registration ends, so their copies may be out of date.
 */
function trustedCopyIn(step: QueryStep, copies: AnsweredCopies): Copy | undefined {
  const copy = copies.copyIn(step);
  const isFromHost = copy?.host === step.peer.contact.id;
  return step.peer.isHolder || isFromHost || step.isOnBehalf ? copy : undefined;
}
