// Starts this node's ballots. The node votes on its own claim first, and then asks the others (`ballot.ts`).

import type { ContactId } from '../../../../base/id/contact-id.js';
import { mark } from '../../../../base/mark.js';
import { type Abortable, abortable } from '../../../../base/runtime/abort.js';
import type { Majority } from '../../../kademlia/majority/majority.js';
import type { GroupSize } from '../group/group-size.js';
import type { UnevenPartitions } from '../group/uneven-partitions.js';
import type { GroupTerms } from '../pledges/terms.js';
import type { BlockingCopies } from '../voter/blocking-copies.js';
import type { Reservations } from '../voter/reservations.js';
import { Ballot, type BallotOutcome, refusalAmong, type SharedRequests } from './ballot.js';
import { MajorityBallot, type MajorityBallotDeps } from './majority-ballot.js';
import { Pacer, type PacerDeps } from './pacer.js';
import type { DeadOwner } from './rounds.js';
import { SharedLookups } from './shared-lookups.js';
import { VoteRequests, type VoteRequestsDeps } from './vote-requests.js';

export type BallotsDeps = MajorityBallotDeps &
  PacerDeps &
  VoteRequestsDeps & {
    readonly majority: Pick<Majority, 'isAlone'>;
    readonly groupSize: Pick<GroupSize, 'isForming' | 'reachesQuorum'>;
    readonly groupTerms: Pick<GroupTerms, 'doAllPledge'> | undefined;
    readonly unevenPartitions: Pick<UnevenPartitions, 'mayHideOwner' | 'missesFew'>;
    readonly reservations: Pick<Reservations, 'vote'> | undefined;
    readonly blockingCopies: Pick<BlockingCopies, 'vote'>;
  };

export class Ballots {
  readonly pacer: Pacer;
  readonly #deps: BallotsDeps;
  readonly #shared: SharedRequests;

  constructor(deps: BallotsDeps) {
    this.pacer = new Pacer(deps);
    this.#deps = deps;
    this.#shared = { votes: new VoteRequests(deps), lookups: new SharedLookups(deps) };
  }

  /**
   * Asks this node and the id's holders to reserve the id. It is granted if nobody refuses and enough agree.
   * @param onAsking Called before other nodes are asked to vote.
   * @throws the errors of a lookup.
   */
  run(
    id: ContactId,
    dead: DeadOwner,
    signal: Abortable,
    onAsking: () => void,
  ): BallotOutcome | Promise<BallotOutcome> {
    const { majority, reservations, blockingCopies, groupSize } = this.#deps;
    const ownVote = (reservations ?? blockingCopies).vote({ id, closer: 0, deadStamp: dead.stamp });
    const ownRefusal = refusalAmong([ownVote], this.#Kind.refusals);
    if (ownRefusal !== undefined) return ownRefusal;
    if (groupSize.isForming) return { type: 'forming' };
    const vote = (): BallotOutcome | Promise<BallotOutcome> =>
      majority.isAlone ? { type: 'granted' } : this.askOthers(id, dead, signal, onAsking);
    if (this.#deps.options.quorum === undefined) return vote();
    return abortable(this.#obstacleToQuorum(), signal).then((type) =>
      type === undefined ? vote() : { type },
    );
  }

  async #obstacleToQuorum(): Promise<'noQuorum' | 'uneven' | undefined> {
    const { groupSize, groupTerms, unevenPartitions } = this.#deps;
    // This also applies where pledges decide: a claimant without a quorum must not take pledges that a rival needs.
    if (!(await groupSize.reachesQuorum())) return 'noQuorum';
    mark(
      'a ballot with pledges does not wait for missing or returned nodes',
      () => groupTerms?.doAllPledge && !unevenPartitions.missesFew(),
    );
    return !groupTerms?.doAllPledge && (await unevenPartitions.mayHideOwner()) ? 'uneven' : undefined;
  }

  /** Asks the id's holders to reserve the id, without giving this node a chance to refuse. */
  askOthers(
    id: ContactId,
    dead: DeadOwner,
    signal: Abortable,
    onAsking?: () => void,
  ): Promise<BallotOutcome> {
    return new this.#Kind(this.#deps, this.#shared, id, dead).run(signal, onAsking);
  }

  get #Kind(): typeof Ballot | typeof MajorityBallot {
    return this.#deps.groupTerms?.doAllPledge ? Ballot : MajorityBallot;
  }
}
