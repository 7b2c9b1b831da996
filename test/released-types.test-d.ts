// Types that release 0.1.0 exports: programs that name them must go on compiling. Nothing here runs: `tsc -p .` is the test.

export type {
  AdmissionContext,
  Admit,
  Arbiter,
  ArbiterAdmission,
  ArbiterDefaults,
  ArbiterFault,
  ArbiterFunction,
  BootstrapFault,
  BootstrapReport,
  BootstrapSource,
  BootstrapView,
  BucketHealth,
  CallOptions,
  CollectionSize,
  Conflict,
  Contact,
  ContactId,
  ContactInput,
  DialGuard,
  DialOption,
  DialOptions,
  DisgoverEvents,
  DisgoverOptions,
  Displacement,
  Equivocation,
  ErrorCode,
  FaultCode,
  FindOptions,
  JoinState,
  Json,
  Link,
  LinkCloseReason,
  LinkHandlers,
  Logger,
  LookupOptions,
  LookupOutcome,
  LookupStep,
  LookupTrace,
  Metrics,
  RegistrationContext,
  RoutingHealth,
  Runtime,
  Secret,
  SecretRing,
  Seed,
  SeedReport,
  SeedUpdate,
  Snapshot,
  SourceContext,
  SourceReport,
  Timer,
  Transport,
  TransportInfo,
  Verdict,
} from 'disgover';
export type {
  ComposeOptions as arbitersComposeComposeOptions,
  FieldRule as arbitersComposeFieldRule,
} from 'disgover/arbiters/compose';
export type { GSetOptions as arbitersGSetGSetOptions } from 'disgover/arbiters/g-set';
export type { SignedOptions as arbitersSignedSignedOptions } from 'disgover/arbiters/signed';
export type { UnionOptions as arbitersUnionUnionOptions } from 'disgover/arbiters/union';
export type {
  VectorClock as arbitersVectorClockVectorClock,
  VectorClockOrder as arbitersVectorClockVectorClockOrder,
} from 'disgover/arbiters/vector-clock';
export type {
  DnsNamesOptions as bootstrapDnsDnsNamesOptions,
  DnsOptions as bootstrapDnsDnsOptions,
  DnsSrvOptions as bootstrapDnsDnsSrvOptions,
} from 'disgover/bootstrap/dns';
export type { SeedFileOptions as bootstrapFileSeedFileOptions } from 'disgover/bootstrap/file';
export type { KubernetesOptions as bootstrapKubernetesKubernetesOptions } from 'disgover/bootstrap/kubernetes';
export type { MulticastOptions as bootstrapMulticastMulticastOptions } from 'disgover/bootstrap/multicast';
export type { RegistryOptions as bootstrapRegistryRegistryOptions } from 'disgover/bootstrap/registry';
export type { SerfOptions as bootstrapSerfSerfOptions } from 'disgover/bootstrap/serf';
export type { KeyFileOptions as keyFileKeyFileOptions } from 'disgover/key-file';
export type {
  AdmissionContext as pluginAdmissionContext,
  Arbiter as pluginArbiter,
  ArbiterAdmission as pluginArbiterAdmission,
  ArbiterDefaults as pluginArbiterDefaults,
  ArbiterFunction as pluginArbiterFunction,
  Attach as pluginAttach,
  BootstrapSource as pluginBootstrapSource,
  Contact as pluginContact,
  ContactId as pluginContactId,
  DialGuard as pluginDialGuard,
  DialOptions as pluginDialOptions,
  ErrorCode as pluginErrorCode,
  FaultCode as pluginFaultCode,
  Json as pluginJson,
  Link as pluginLink,
  LinkCloseReason as pluginLinkCloseReason,
  LinkHandlers as pluginLinkHandlers,
  MemoryAddress as pluginMemoryAddress,
  MemoryNetwork as pluginMemoryNetwork,
  RegistrationContext as pluginRegistrationContext,
  Seed as pluginSeed,
  SeedUpdate as pluginSeedUpdate,
  SourceContext as pluginSourceContext,
  Transport as pluginTransport,
  TransportInfo as pluginTransportInfo,
  VectorClock as pluginVectorClock,
  VectorClockOrder as pluginVectorClockOrder,
  Verdict as pluginVerdict,
  Wire as pluginWire,
  WireEnd as pluginWireEnd,
} from 'disgover/plugin';
export type {
  Action as testingAction,
  Churn as testingChurn,
  CostSummary as testingCostSummary,
  Distribution as testingDistribution,
  Entities as testingEntities,
  Fault as testingFault,
  HostTraffic as testingHostTraffic,
  Latency as testingLatency,
  LookupOutcome as testingLookupOutcome,
  Lookups as testingLookups,
  NetworkCounts as testingNetworkCounts,
  NodeCounts as testingNodeCounts,
  NodeOptions as testingNodeOptions,
  NodeSet as testingNodeSet,
  Plane as testingPlane,
  Regions as testingRegions,
  Return as testingReturn,
  RunOptions as testingRunOptions,
  RunScenarioOptions as testingRunScenarioOptions,
  Scenario as testingScenario,
  ScenarioEvent as testingScenarioEvent,
  ScenarioJoin as testingScenarioJoin,
  ScenarioNetwork as testingScenarioNetwork,
  ScenarioNode as testingScenarioNode,
  ScenarioProgress as testingScenarioProgress,
  ScenarioResult as testingScenarioResult,
  SimulatedNetworkOptions as testingSimulatedNetworkOptions,
  StartingNode as testingStartingNode,
  Summary as testingSummary,
  TestRunner as testingTestRunner,
  TransportSuiteOptions as testingTransportSuiteOptions,
  VirtualRuntimeOptions as testingVirtualRuntimeOptions,
} from 'disgover/testing';
export type {
  Attach as transportsMemoryAttach,
  MemoryAddress as transportsMemoryMemoryAddress,
  MemoryNetwork as transportsMemoryMemoryNetwork,
  MemoryOptions as transportsMemoryMemoryOptions,
  Wire as transportsMemoryWire,
  WireEnd as transportsMemoryWireEnd,
} from 'disgover/transports/memory';
export type {
  TcpOptions as transportsTcpTcpOptions,
  TlsOptions as transportsTcpTlsOptions,
} from 'disgover/transports/tcp';
export type { WsOptions as transportsWsWsOptions } from 'disgover/transports/ws';

/** A host that the tests of an extension fake has these members, and needs no others. */
type FakedMember =
  | 'contact'
  | 'runtime'
  | 'ask'
  | 'peers'
  | 'judge'
  | 'gone'
  | 'answered'
  | 'isUnreachable'
  | 'arbitrate'
  | 'isShared'
  | 'registrations'
  | 'detach';
type Host = import('disgover').ExtensionHost;
export const asHost = (fake: Pick<Host, FakedMember>): Host => fake;

/** Programs read and write `transport` as one address or a list. */
type Address = import('disgover').TransportInfo;
type Found = import('disgover').Contact;
export const moved = ({ id }: Found, transport: Address | readonly Address[]): Found => ({ id, transport });
export const listOf = ({ transport = [] }: Found): Address[] => [transport].flat();
export const firstOf = ({ transport = [] }: Found): Address | undefined =>
  'type' in transport ? transport : transport[0];
export const withId = (given: import('disgover').GivenContact, { id }: Found): Found => ({ ...given, id });
