// `disgover/testing`: test suites for plugins, the network simulator, and the cost of lookups.

export { type ArbiterCheckOptions, assertArbiter, checkArbiter } from './arbiter-kit/check-arbiter.js';
export type { LawName } from './arbiter-kit/laws.js';
export type { ArbiterCall, ArbiterReport, Counterexample } from './arbiter-kit/report.js';
export type { CreateBackend } from './backend-suite/fixture.js';
export { backendSuite } from './backend-suite.js';
export type { Distribution } from './distribution.js';
export type { HopsOptions } from './hops/cells.js';
export type { HopsFigure, HopsFigures, HopsLookup } from './hops/figures.js';
export type { HopsIdeal } from './hops/ideal.js';
export { type HopsResult, type MeasureHopsOptions, measureHops } from './hops/measure-hops.js';
export type { HopsCell, HopsParameters } from './hops/parameters.js';
export type { HopsTraffic } from './hops/traffic.js';
export type { HostTraffic } from './host.js';
export type { Latency } from './latency.js';
export {
  type DialFailure,
  type NetworkCounts,
  SimulatedNetwork,
  type SimulatedNetworkOptions,
} from './network.js';
export type { Plane, Regions } from './places.js';
export type { SimulatedProcess } from './process.js';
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
