import type { ContactId } from '../../base/id/contact-id.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes } from '../../base/wire/messages.js';
import type { NodesQuery, RequestOptions, RpcClient } from '../../net/rpc/client.js';
import type { Admission } from '../contacts/admission.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import type { Contacts } from '../contacts/contacts.js';
import type { Copy } from '../contacts/copy.js';
import type { Finder } from '../lookup/find.js';
import type { LookupRunner } from '../lookup/lookup-runner.js';
import type { ResolvedOptions } from '../options.js';
import type { OwnNode } from '../own-node.js';
import type { Peers } from '../peers.js';
import type { Bridges } from '../relay/bridges.js';
import type { OutOfReach } from '../relay/out-of-reach.js';
import type { Reports } from '../reports.js';
import type { Routing } from '../routing/routing.js';

/** The parts of the node that the registrar uses. `Engine` creates all of them before the registrar. */
export interface RegistrarParts {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly reports: Reports;
  readonly alarms: Alarms;
  readonly arbitration: Arbitration;
  readonly admission: Admission | undefined;
  readonly contacts: Contacts;
  readonly routing: Routing;
  readonly bridges: Bridges;
  readonly peers: Pick<Peers, 'meetNeighbours'>;
  readonly client: RpcClient;
  readonly lookupRunner: LookupRunner;
  readonly finder: Pick<Finder, 'valueOf'>;
  readonly outOfReach: Pick<OutOfReach, 'isDivided' | 'hasNodes'>;
  readonly notices: { tell(rival: Copy): void };
  readonly claims?: {
    isClaiming(id: ContactId): boolean;
    readonly ownerships: { votersOf(id: ContactId): readonly EncodedContact[] | undefined };
  };
  /** Sends FIND-NODE to a node that another node has named. @throws if the request fails. */
  findNode(contact: EncodedContact, query: NodesQuery, options: RequestOptions): Promise<Nodes>;
}
