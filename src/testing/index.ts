// `disgover/testing`: test suites for plugins, and the network simulator.

export { type ArbiterCheckOptions, assertArbiter, checkArbiter } from './arbiter-kit/check-arbiter.js';
export type { LawName } from './arbiter-kit/laws.js';
export type { ArbiterCall, ArbiterReport, Counterexample } from './arbiter-kit/report.js';
export type { CreateBackend } from './backend-suite/fixture.js';
export { backendSuite } from './backend-suite.js';
export type { Distribution } from './distribution.js';
export type { HostTraffic } from './host.js';
export type { Latency } from './latency.js';
export { type NetworkCounts, SimulatedNetwork, type SimulatedNetworkOptions } from './network.js';
export type { Plane, Regions } from './places.js';
export type { LookupOutcome, ScenarioEvent } from './scenario/events.js';
export type { Fault, NodeSet, Return } from './scenario/fault-types.js';
export type { CostSummary, ScenarioResult } from './scenario/result.js';
export { type RunScenarioOptions, runScenario, type ScenarioProgress } from './scenario/run-scenario.js';
export type { Action, Churn, Entities, Lookups, Scenario, ScenarioJoin } from './scenario/scenario.js';
export { ScenarioFailure } from './scenario/scenario-failure.js';
export type { NodeCounts, ScenarioNetwork } from './scenario/scenario-network.js';
export type { NodeOptions, ScenarioNode, StartingNode } from './scenario/scenario-node.js';
export { SeededRandom } from './seeded-random.js';
export type { TestRunner } from './suite.js';
export type { Summary } from './summary.js';
export { type TransportSuiteOptions, transportSuite } from './transport-suite.js';
export { type RunOptions, VirtualRuntime, type VirtualRuntimeOptions } from './virtual-runtime.js';
