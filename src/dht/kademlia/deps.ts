// What the classes of this floor may use. `Kademlia` creates these parts, and each class picks those that it needs.

import type { Alarms } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes } from '../../base/wire/messages.js';
import type { NodesQuery, RequestOptions, RpcClient } from '../../net/rpc/client.js';
import type { ResolvedOptions } from '../options.js';
import type { OwnNode } from '../own-node.js';
import type { Reports } from '../reports.js';
import type { OutOfReach } from './bridges/out-of-reach.js';
import type { Liveness } from './liveness/liveness.js';
import type { LookupRunner } from './lookup/lookup-runner.js';
import type { Routing } from './routing/routing.js';

export interface KademliaDeps {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly reports: Reports;
  readonly alarms: Alarms;
  readonly liveness: Liveness;
  readonly routing: Routing;
  readonly client: RpcClient;
  readonly lookupRunner: LookupRunner;
  readonly outOfReach: Pick<OutOfReach, 'isDivided' | 'hasNodes'>;
  /** Sends FIND-NODE to a node that another node has named. @throws if the request fails. */
  findNode(contact: EncodedContact, query: NodesQuery, options: RequestOptions): Promise<Nodes>;
}
