// The package path `disgover/control`.
//
// The comments of this folder use the terms of the glossary in docs/start/concepts.md. For decisions, epochs and
// positions, see ../cluster/control/decisions.ts. For rows, see ../cluster/directory/batch.ts.

export type {
  Change,
  Commit,
  Condition,
  ControlBackend,
  Entry,
  Lease,
  Put,
  Reading,
  Revision,
} from './backends/backend.js';
export { backendOfUrl } from './backends/backend-of-url.js';
export { etcd } from './backends/etcd.js';
export type { EtcdOptions } from './backends/etcd-options.js';
export { type SqliteOptions, sqlite } from './backends/sqlite.js';
export { type Controller, type ControllerOptions, controller } from './controller.js';
export { ControlLog, type ControlLogOptions } from './log/control-log.js';
export { copyLog } from './log/copy-log.js';
export type {
  Approve,
  Deny,
  Draft,
  Found,
  Join,
  Lead,
  Leave,
  LogEntry,
  NextEpoch,
  Stamp,
} from './log/entry.js';
export type { ReadLogOptions } from './log/follower.js';
export type { ControlMember, ControlState } from './log/state.js';
export type { Permissions } from './permissions.js';
