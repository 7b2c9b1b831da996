// `npm run bench -- <case> [--flag value]`. What each number means is in README.md.

import { type Cases, runCommand } from '../test/support/runs/cases.ts';

const benchmarks: Cases = {
  hops: () => import('./hops/main.ts'),
  gate: () => import('./gate/main.ts'),
  micro: () => import('./micro/main.ts'),
  announce: () => import('./announce/main.ts'),
  writes: () => import('./writes/main.ts'),
  rpc: () => import('./rpc/main.ts'),
  dead: () => import('./dead/main.ts'),
  start: () => import('./start/main.ts'),
  dials: () => import('./dials/main.ts'),
  pages: () => import('./pages/main.ts'),
  costs: () => import('./costs/main.ts'),
  directory: () => import('./directory/main.ts'),
  sets: () => import('./sets/main.ts'),
  memory: () => import('./memory/main.ts'),
  simulate: () => import('./simulate/main.ts'),
  members: () => import('./members/main.ts'),
  partitions: () => import('./partitions/main.ts'),
  cluster: () => import('./cluster/main.ts'),
  orders: () => import('./orders/main.ts'),
  agent: () => import('./agent/main.ts'),
  databases: () => import('./databases/main.ts'),
  dns: () => import('./dns/main.ts'),
  claims: () => import('./claims/main.ts'),
  replicas: () => import('./replicas/main.ts'),
  watches: () => import('./watches/main.ts'),
  actors: () => import('./actors/main.ts'),
  growth: () => import('./growth/main.ts'),
  fresh: () => import('./fresh/main.ts'),
  gone: () => import('./gone/main.ts'),
  steady: () => import('./steady/main.ts'),
  resolve: () => import('./resolve/main.ts'),
};

await runCommand({ script: 'bench', manual: 'bench/README.md', cases: benchmarks });
