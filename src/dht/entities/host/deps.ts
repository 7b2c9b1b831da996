import type { ElapsedClock } from '../../../base/runtime/elapsed-clock.ts';
import type { SessionPool } from '../../../net/session/session-pool.ts';
import type { Bridges } from '../../kademlia/bridges/bridges.ts';
import type { Bootstrap } from '../../kademlia/join/bootstrap.ts';
import type { Peers } from '../../kademlia/join/peers.ts';
import type { SelfLookup } from '../../kademlia/join/self-lookup.ts';
import type { Majority } from '../../kademlia/majority/majority.ts';
import type { Notices } from '../contacts/confirm/notices.ts';
import type { NodeDeps } from '../deps.ts';
import type { Handoff } from '../holder/handoff/handoff.ts';
import type { ClaimHooks } from '../hooks.ts';

/** The parts of the node that the registrar uses. `Entities` creates the required ones before the registrar. */
export interface RegistrarDeps extends NodeDeps {
  readonly elapsed: ElapsedClock;
  readonly bridges: Bridges;
  readonly bootstrap: Pick<
    Bootstrap,
    'state' | 'wasJoined' | 'isGuest' | 'census' | 'hasOtherSeeds' | 'seedSummary'
  >;
  readonly majority: Pick<Majority, 'isAlone'>;
  readonly pool: Pick<SessionPool, 'get'>;
  readonly peers: Pick<Peers, 'startNodes'>;
  readonly selfLookup: Pick<SelfLookup, 'runNow'>;
  readonly notices: Pick<Notices, 'notifyLoser'>;
  readonly handoff?: Pick<Handoff, 'shareSender'> | undefined;
  readonly claimHooks?: ClaimHooks;
}
