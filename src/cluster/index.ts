// The package path `disgover/cluster`.
//
// The comments of this folder use the terms of the glossary in docs/start/concepts.md. Other terms are defined in
// the file that introduces them:
//
//   row, origin, position      directory/batch.ts
//   stamp, standby, entry      directory/row-state.ts
//   run, run number            list/runs.ts
//   living, ended (members)    members/state.ts
//   update, incarnation        members/member-update.ts
//   comparison                 gossip/anti-entropy.ts
//   twin                       twins/twins.ts
//   decision, epoch            control/decisions.ts
//   guest                      control/gate.ts
//   greeting, pass             control/greeting.ts

export type { Authority, AuthorityHost, ControlHealth, JoinRequest, Standing } from './control/authority.js';
export type { ControlView } from './control/control-view.js';
export type { Office, Order } from './control/orders.js';
export type { Guest } from './control/pending-joins.js';
export type { Health } from './directory/row-state.js';
export type { DirectoryStore, StoredRow, StoredRows } from './directory/store.js';
export type { Compared } from './gossip/anti-entropy.js';
export { type Cluster, type ClusterOptions, joinCluster } from './join-cluster.js';
export type { ClusterChange } from './list/changes.js';
export type { Page, PageOptions, WatchOptions } from './list/cluster-list.js';
export type { Unhealthy } from './list/health-list.js';
export {
  type ServiceChange,
  type ServiceInstance,
  type ServiceName,
  type ServiceOptions,
  type Services,
  service,
  type WaitOptions,
} from './list/services.js';
export type { Member } from './member.js';
export { type ClusterObserver, observeCluster } from './observe-cluster.js';
export type { Twin } from './twins/twins.js';
