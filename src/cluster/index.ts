// The package path `disgover/cluster`.

export type { Compared } from './anti-entropy.js';
export type { ClusterChange } from './changes.js';
export type { Page, PageOptions, WatchOptions } from './cluster-list.js';
export type { Authority, AuthorityHost, ControlHealth, JoinRequest, Standing } from './control/authority.js';
export type { ControlView } from './control/control-view.js';
export type { Office, Order } from './control/orders.js';
export type { Guest } from './control/pending-joins.js';
export type { Health } from './directory/row-state.js';
export type { DirectoryStore, StoredRow, StoredRows } from './directory/store.js';
export type { Unhealthy } from './health-list.js';
export { type Cluster, type ClusterOptions, joinCluster } from './join-cluster.js';

export type { Member } from './member.js';
export { type ClusterObserver, observeCluster } from './observe-cluster.js';
export {
  type ServiceChange,
  type ServiceInstance,
  type ServiceName,
  type ServiceOptions,
  type Services,
  service,
  type WaitOptions,
} from './services.js';
export type { Twin } from './twins/twins.js';
