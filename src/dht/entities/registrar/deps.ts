import type { ElapsedClock } from '../../../base/runtime/elapsed-clock.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Bridges } from '../../kademlia/bridges/bridges.js';
import type { Bootstrap } from '../../kademlia/join/bootstrap.js';
import type { Majority } from '../../kademlia/majority/majority.js';
import type { HostCopy } from '../contacts/copy.js';
import type { NodeDeps } from '../deps.js';
import type { ClaimHooks } from '../hooks.js';

/** The part of `ShareSender` that sends our registrations to newcomers. */
export interface OwnShares {
  readonly isSmallGroup: boolean;
  sendsOwnShareTo(node: EncodedContact): boolean;
}

/** The parts of the node that the registrar uses. `Engine` creates the required ones before the registrar. */
export interface RegistrarDeps extends NodeDeps {
  readonly elapsed: ElapsedClock;
  readonly bridges: Bridges;
  readonly bootstrap: Pick<Bootstrap, 'state' | 'wasJoined' | 'isGuest' | 'hasOtherSeeds' | 'seedSummary'>;
  readonly majority: Pick<Majority, 'isAlone'>;
  readonly selfLookup: { runNow(): Promise<void> };
  readonly notices: { notifyLoser(rival: HostCopy): void };
  readonly handoff?: { readonly shareSender: OwnShares } | undefined;
  readonly claimHooks?: ClaimHooks;
}
