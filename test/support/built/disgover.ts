// What is measured is the package, by its name, as it is shipped. Its types are those of the sources, so that the compiler needs
// neither a build nor what bench/ installs.

const load = (subPath: string): Promise<unknown> => import(`disgover${subPath}`);

export const { Disgover, Identity, idOf } = (await load('')) as typeof import('../../../src/index.ts');
export const { actors } = (await load('/actors')) as typeof import('../../../src/actors/index.ts');
export const { joinCluster } = (await load('/cluster')) as typeof import('../../../src/cluster/index.ts');
export const { startAgent } = (await load('/agent')) as typeof import('../../../src/agent/index.ts');
export const { AgentClient } = (await load('/client')) as typeof import('../../../src/client/index.ts');
export const { resolver } = (await load('/resolve')) as typeof import('../../../src/resolve/index.ts');
export const { measureHops, runScenario, SimulatedNetwork, VirtualRuntime } = (await load(
  '/testing',
)) as typeof import('../../../src/testing/index.ts');
export const { seedFile } = (await load(
  '/bootstrap/file',
)) as typeof import('../../../src/sources/file/index.ts');
export const { Hub, memory } = (await load(
  '/transports/memory',
)) as typeof import('../../../transports/memory/index.ts');
export const { tcp } = (await load('/transports/tcp')) as typeof import('../../../transports/tcp/index.ts');
export const { ws } = (await load('/transports/ws')) as typeof import('../../../transports/ws/index.ts');

export const { gSet } = (await load('/arbiters/g-set')) as typeof import('../../../arbiters/g-set.ts');

export type Cluster = import('../../../src/cluster/index.ts').Cluster;
export type Disgover = import('../../../src/index.ts').Disgover;
export type {
  Contact,
  DisgoverError,
  IdleLink,
  Link,
  LinkCloseReason,
  LinkHandlers,
  Transport,
  TransportInfo,
} from '../../../src/plugin.ts';
export type {
  Scenario,
  ScenarioNetwork,
  ScenarioNode,
  ScenarioResult,
  SeededRandom,
  Summary,
} from '../../../src/testing/index.ts';
