// What the outbox, the inbox and the responder of a member share.

import type { NodeExtensionHost } from '../../base/contracts/extension.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import type { Gate } from '../control/gate.js';
import type { Directory } from '../directory/directory.js';
import type { Runs } from '../list/runs.js';
import type { Members } from '../members/members.js';
import type { Twins } from '../twins/twins.js';
import type { AntiEntropy } from './anti-entropy.js';
import type { SessionNetwork } from './member-network.js';
import type { Turns } from './turns.js';
import type { UpdateOffers } from './update-offers.js';

/** `Exchange` is this object. Some fields are set only after the outbox is created, so read them when they are needed. */
export interface GossipDeps {
  readonly host: NodeExtensionHost;
  readonly alarms: Alarms;
  /** True: data is exchanged only in comparisons. */
  readonly isQuiet: boolean;
  readonly gate: Gate;
  readonly directory: Directory;
  readonly runs: Runs;
  readonly network: SessionNetwork;
  readonly members: Members;
  readonly antiEntropy: AntiEntropy;
  readonly offers: UpdateOffers;
  readonly turns: Turns;
  readonly twins: Twins;
}
