// The parts of a node that many classes share. `Engine` creates them, and each class picks those that it uses.

import type { Alarms } from '../base/runtime/alarms.js';
import type { EncodedContact } from '../base/wire/contact-codec.js';
import type { Nodes } from '../base/wire/messages.js';
import type { NodesQuery, RequestOptions, RpcClient } from '../net/rpc/client.js';
import type { Admission } from './contacts/admission.js';
import type { Arbitration } from './contacts/arbitrate.js';
import type { Contacts } from './contacts/contacts.js';
import type { Finder } from './lookup/find.js';
import type { LookupRunner } from './lookup/lookup-runner.js';
import type { ResolvedOptions } from './options.js';
import type { OwnNode } from './own-node.js';
import type { OutOfReach } from './relay/out-of-reach.js';
import type { Reports } from './reports.js';
import type { Routing } from './routing/routing.js';

export interface NodeDeps {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly reports: Reports;
  readonly alarms: Alarms;
  readonly arbitration: Arbitration;
  readonly admission: Admission | undefined;
  readonly contacts: Contacts;
  readonly routing: Routing;
  readonly client: RpcClient;
  readonly lookupRunner: LookupRunner;
  readonly finder: Pick<Finder, 'find' | 'findCopy'>;
  readonly outOfReach: Pick<OutOfReach, 'isDivided' | 'hasNodes'>;
  /** Sends FIND-NODE to a node that another node has named. @throws if the request fails. */
  findNode(contact: EncodedContact, query: NodesQuery, options: RequestOptions): Promise<Nodes>;
}
