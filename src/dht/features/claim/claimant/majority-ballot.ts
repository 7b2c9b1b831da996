// The ballot of a best-effort claim. A voter that does not respond may know an owner, or have reserved the id for a claimant
// on the other side of a partition. So it keeps its place in the count, and the claimant needs a majority.

import type { ContactId } from '../../../../base/id/contact-id.js';
import { mark } from '../../../../base/mark.js';
import { type Abortable, abortable } from '../../../../base/runtime/abort.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { Majority } from '../../../kademlia/majority/majority.js';
import { Ballot, type BallotDeps, type Count, isAmong, type Refusal, type SharedRequests } from './ballot.js';
import { countVotes, type DeadOwner, NO_STAMP } from './rounds.js';

export interface MajorityBallotDeps extends BallotDeps {
  readonly majority: Pick<Majority, 'reachesMajority'>;
}

export class MajorityBallot extends Ballot {
  static override readonly refusals: readonly Refusal[] = ['taken', 'yield', 'retry'];
  protected override readonly ignoresSilentNodes = false;
  readonly #deps: MajorityBallotDeps;

  constructor(deps: MajorityBallotDeps, shared: SharedRequests, id: ContactId, dead: DeadOwner) {
    super(deps, shared, id, dead);
    this.#deps = deps;
  }

  protected override count(
    askedVoters: readonly EncodedContact[],
    signal: Abortable,
  ): Count | Promise<Count> {
    const { rollCall } = this;
    const { self, options } = this.#deps;
    // A node that has voted in an earlier round may no longer be a holder.
    const counts = (node: EncodedContact) =>
      node === self.contact || isAmong(askedVoters, node) || !rollCall.hasAnswered(node);
    const voters = rollCall.holders(counts, this.votesToCount);
    // Nodes that have left unnoticed can push an asked voter out of the count. It may still know the owner.
    const uncounted = askedVoters.filter((node) => !isAmong(voters, node));
    const missing = rollCall.missing();
    const silentVoters = [...voters, ...uncounted].filter((voter) => isAmong(missing, voter));
    mark(
      'a ballot waits for the last surviving holder',
      () => this.dead.stamp === NO_STAMP && askedVoters.length > 0 && rollCall.areSurvivorsSilent(),
    );
    mark(
      'a takeover waits for the last surviving holder',
      () =>
        this.dead.stamp > NO_STAMP &&
        askedVoters.length > 0 &&
        rollCall.areSurvivorsSilent(this.dead.owner?.contact),
    );
    // A takeover waits for survivors too, because its copy may be a former holder's, and its owner long replaced.
    if (askedVoters.length === 0 || rollCall.areSurvivorsSilent(this.dead.owner?.contact)) return 'undecided';
    const votes = voters.map((voter) => this.voteOf(voter));
    const tally = countVotes(votes, {
      isTakeOver: this.dead.stamp > NO_STAMP,
      allClosestNodesVote: this.votesToCount >= options.k,
    });
    return tally === 'needsQuorum' ? this.#countWithout(silentVoters, signal) : tally;
  }

  protected override haveEnoughResponded(pendingCount: number, voterCount: number): boolean {
    return pendingCount <= voterCount / 2;
  }

  protected override holdersToAwait(holders: readonly EncodedContact[]): readonly EncodedContact[] {
    return holders;
  }

  /**
   * Granted if most of the id's closest nodes respond, and the silent voters also fail to answer one more PING. Each gets
   * this second chance because it may be the only node that knows of an earlier owner.
   */
  async #countWithout(silentVoters: readonly EncodedContact[], signal: Abortable): Promise<Count> {
    const majority = this.#deps.majority.reachesMajority(this.key, this.rollCall.listed, silentVoters);
    if (await abortable(majority, signal)) return 'granted';
    return silentVoters.some((voter) => this.hasReplied(voter)) ? 'again' : 'undecided';
  }
}
