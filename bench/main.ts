// `npm run bench -- <case> [--flag value]`. What each number means is in README.md.

import { type Cases, runCommand } from '../test/support/runs/cases.js';

const benchmarks: Cases = {
  hops: () => import('./hops/main.js'),
  gate: () => import('./gate/main.js'),
  micro: () => import('./micro/main.js'),
  announce: () => import('./announce/main.js'),
  rpc: () => import('./rpc/main.js'),
  dead: () => import('./dead/main.js'),
  start: () => import('./start/main.js'),
  dials: () => import('./dials/main.js'),
  pages: () => import('./pages/main.js'),
  costs: () => import('./costs/main.js'),
  directory: () => import('./directory/main.js'),
  sets: () => import('./sets/main.js'),
  memory: () => import('./memory/main.js'),
  simulate: () => import('./simulate/main.js'),
  members: () => import('./members/main.js'),
  partitions: () => import('./partitions/main.js'),
  cluster: () => import('./cluster/main.js'),
  orders: () => import('./orders/main.js'),
  agent: () => import('./agent/main.js'),
  databases: () => import('./databases/main.js'),
  dns: () => import('./dns/main.js'),
  claims: () => import('./claims/main.js'),
  replicas: () => import('./replicas/main.js'),
  watches: () => import('./watches/main.js'),
  actors: () => import('./actors/main.js'),
  growth: () => import('./growth/main.js'),
  gone: () => import('./gone/main.js'),
  steady: () => import('./steady/main.js'),
  resolve: () => import('./resolve/main.js'),
};

await runCommand({ script: 'bench', manual: 'bench/README.md', cases: benchmarks });
