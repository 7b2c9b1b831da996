// The main entry point of the package.

export type {
  CallOptions,
  ClaimOptions,
  CloseOptions,
  FindOptions,
  LookupOptions,
  RegisterOptions,
  WriteOptions,
} from './base/call-options.js';
export type { ConditionName } from './base/conditions.js';
export type {
  AdmissionContext,
  Arbiter,
  ArbiterAdmission,
  ArbiterDefaults,
  ArbiterFunction,
  ArbiterOptions,
  ArbiterParts,
  ArbiterWithDefaults,
  RegistrationContext,
  SharedArbiter,
  Verdict,
} from './base/contracts/arbiter.js';
export type {
  BootstrapSource,
  Fallback,
  Seed,
  SeedUpdate,
  SourceContext,
} from './base/contracts/bootstrap-source.js';
export type {
  Contact,
  ContactArgument,
  ContactInput,
  ContactWithData,
  GivenContact,
  Json,
} from './base/contracts/contact.js';
export { hasData } from './base/contracts/contact.js';
export type { Admission, Extension, ExtensionHost, NodeExtensionHost } from './base/contracts/extension.js';
export type { Logger } from './base/contracts/logger.js';
export type { Metrics } from './base/contracts/metrics.js';
export type { Runtime, Timer } from './base/contracts/runtime.js';
export type {
  DialGuard,
  DialOptions,
  IdleLink,
  Link,
  LinkCloseReason,
  LinkHandlers,
  ListeningTransport,
  Transport,
  TransportInfo,
} from './base/contracts/transport.js';
export { DisgoverError, type ErrorCode, type FaultCode } from './base/errors.js';
export {
  bytesOfContactId,
  type ContactId,
  contactIdOfBytes,
  type IdInput,
  idOf,
  parseContactId,
} from './base/id/contact-id.js';
export { Identity, idOfKey } from './base/identity/identity.js';
export type { KeeperStatus } from './base/keepers.js';
export type { ArbiterFault } from './dht/arbitration/arbitrate.js';
export type { Conflict, Displacement, Equivocation } from './dht/arbitration/conflict.js';
export type { DisgoverEvents } from './dht/events.js';
export type { ClaimResult } from './dht/features/claim/owner/ownerships.js';
export type {
  BootstrapFault,
  BootstrapReport,
  BootstrapView,
  JoinState,
  SeedReport,
  SourceReport,
} from './dht/join-report.js';
export type { LookupOutcome, LookupStep, LookupTrace } from './dht/kademlia/lookup/trace.js';
export type { BucketHealth, RoutingHealth } from './dht/kademlia/routing/health-report.js';
export type { DialOption, DisgoverOptions } from './dht/options.js';
export type { Warning } from './dht/warnings.js';
export type { Secret, SecretRing } from './net/session/group-secrets.js';
export type { Admit } from './net/session/session.js';
export { Disgover } from './node/disgover.js';
export type { Readiness } from './node/readiness.js';
export type { CollectionSize, Snapshot } from './node/snapshot.js';
