import type { ElapsedClock } from '../../../base/runtime/elapsed-clock.js';
import type { Bridges } from '../../kademlia/bridges/bridges.js';
import type { Bootstrap } from '../../kademlia/join/bootstrap.js';
import type { SelfLookup } from '../../kademlia/join/self-lookup.js';
import type { Majority } from '../../kademlia/majority/majority.js';
import type { Notices } from '../confirm/notices.js';
import type { NodeDeps } from '../deps.js';
import type { Handoff } from '../holder/handoff/handoff.js';
import type { ClaimHooks } from '../hooks.js';

/** The parts of the node that the registrar uses. `Entities` creates the required ones before the registrar. */
export interface RegistrarDeps extends NodeDeps {
  readonly elapsed: ElapsedClock;
  readonly bridges: Bridges;
  readonly bootstrap: Pick<
    Bootstrap,
    'state' | 'wasJoined' | 'isGuest' | 'census' | 'hasOtherSeeds' | 'seedSummary'
  >;
  readonly majority: Pick<Majority, 'isAlone'>;
  readonly selfLookup: Pick<SelfLookup, 'runNow'>;
  readonly notices: Pick<Notices, 'notifyLoser'>;
  readonly handoff?: Pick<Handoff, 'shareSender'> | undefined;
  readonly claimHooks?: ClaimHooks;
}
