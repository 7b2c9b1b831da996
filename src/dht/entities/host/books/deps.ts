import type { Alarms } from '../../../../base/runtime/alarms.ts';
import type { Peers } from '../../../kademlia/join/peers.ts';
import type { Liveness } from '../../../kademlia/liveness/liveness.ts';
import type { LookupRunner } from '../../../kademlia/lookup/lookup-runner.ts';
import type { Routing } from '../../../kademlia/routing/routing.ts';
import type { ResolvedOptions } from '../../../options.ts';
import type { OwnNode } from '../../../own-node.ts';
import type { Reports } from '../../../reports.ts';

/** What choosing holders needs of a node. */
export interface ChoosingDeps {
  readonly options: Pick<ResolvedOptions, 'runtime' | 'k' | 'replicas'>;
  readonly self: Pick<OwnNode, 'contact' | 'transportNames'>;
  readonly alarms: Alarms;
  readonly routing: Pick<Routing, 'has' | 'contacts'>;
  readonly peers: Pick<Peers, 'startNodes'>;
  readonly liveness: Pick<Liveness, 'recentlySilentNodes' | 'isGone' | 'isSilentTooLong'>;
  readonly lookupRunner: Pick<LookupRunner, 'run' | 'isEligible' | 'knowsGroup' | 'alpha' | 'patienceMs'>;
  readonly reports: Pick<Reports, 'count'>;
}
