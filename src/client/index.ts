// The package path `disgover/client`: asks an agent from Node.js or from a web page.

export type { Contact, ContactArgument, ContactInput } from '../base/contracts/contact.js';
export { DisgoverError, type ErrorCode } from '../base/errors.js';
export { type ContactId, type IdInput, idOf } from '../base/id/contact-id.js';
export type { KeeperStatus } from '../base/keepers.js';
export type { Office, Order } from '../cluster/control/orders.js';
export type { ClusterChange } from '../cluster/list/changes.js';
export type { Member } from '../cluster/member.js';
export type { BootstrapReport } from '../dht/join-report.js';
export type { LookupTrace } from '../dht/kademlia/lookup/trace.js';
export {
  AgentClient,
  type ContactFilter,
  type ContactPage,
  type FindOptions,
  type Health,
  type Members,
  type PageOptions,
  type Routing,
  type ServiceSummary,
} from './agent-client.js';
export { AgentError } from './agent-error.js';
export type { AgentClientOptions, CallOptions, Fetch, FetchAnswer } from './connection.js';
export type { Control, Decision, Orders, Place } from './control.js';
export type { AgentChange, Entry, EntryHealth, HealthFilter } from './entry.js';
export type { AgentWarning, Reloaded } from './operations.js';
export type { Check, CheckResult, CheckStatus, PutOptions, Report } from './put.js';
export type { RegisterOptions, Registration } from './registration.js';
export type { WatchOptions } from './watch.js';
