// The long runs, by their commands.

import type { Cases } from '../support/runs/cases.js';

export const longRuns: Cases = {
  actors: () => import('./actors/main.js'),
  agent: () => import('./agent/main.js'),
  churn: () => import('./churn/main.js'),
  claims: () => import('./claims/main.js'),
  control: () => import('./control-log/main.js'),
  faults: () => import('./agent-faults/main.js'),
  finds: () => import('./find-faults/main.js'),
  histories: () => import('./histories/main.js'),
  owners: () => import('./owners/main.js'),
  processes: () => import('./node-churn/main.js'),
  production: () => import('./owner-faults/main.js'),
  proof: () => import('./proof/main.js'),
  resolve: () => import('./resolve/main.js'),
  rolling: () => import('./rolling-restart/main.js'),
  upgrade: () => import('./upgrade/main.js'),
};
