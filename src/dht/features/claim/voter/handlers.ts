// A voter's handlers of FIND-NODE: for ballots, and for hosts that resume after a pause.

import { limits } from '../../../../base/limits.js';
import type { Handoff } from '../../../entities/holder/handoff/handoff.js';
import { type Handler, then } from '../../../entities/holder/outcome.js';
import type { TakeoverVotes } from './takeover-votes.js';

export interface VoterHandlerDeps {
  readonly handoff: Pick<Handoff, 'whyUnsure' | 'fetchAhead'>;
  readonly takeoverVotes: Pick<TakeoverVotes, 'onResuming'>;
}

/** A request for votes has no extra time, so a joining node fetches its ids only for this long. */
const VOTE_WAIT_MS = limits.requestFloorMs / 2;

/** The votes themselves are cast with the response, after a joining node has fetched the ids. */
export const onBallot: Handler<VoterHandlerDeps> = ({ reserved = [] }, _session, { handoff }) => {
  const ids = reserved.map(({ id }) => id);
  return then(handoff.fetchAhead(ids, VOTE_WAIT_MS), (unsure) => ({ unsure }));
};

export const onResume: Handler<VoterHandlerDeps> = (_request, session, { handoff, takeoverVotes }) => ({
  unsure: handoff.whyUnsure,
  untouchedMs: takeoverVotes.onResuming(session),
});
