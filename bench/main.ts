// `npm run bench -- <case> [--flag value]`. What each number means is in README.md.

import { commandOf, type Flags, parametersOf } from '../test/support/runs/flags.js';
import { UsageError } from '../test/support/runs/usage-error.js';

/** What `--help` prints, and what is run with what was given. */
interface Case {
  readonly flags: Flags;
  run(given: never): Promise<void>;
}

const cases: Readonly<Record<string, () => Promise<Case>>> = {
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
  processes: () => import('../test/long-runs/node-churn/main.js'),
  simulate: () => import('./simulate/main.js'),
  churn: () => import('./churn/main.js'),
  members: () => import('./members/main.js'),
  partitions: () => import('./partitions/main.js'),
  cluster: () => import('./cluster/main.js'),
  control: () => import('../test/long-runs/control-log/main.js'),
  orders: () => import('./orders/main.js'),
  histories: () => import('../test/long-runs/histories/main.js'),
  proof: () => import('../test/long-runs/proof/main.js'),
  agent: () => import('./agent/main.js'),
  resolve: () => import('./resolve/main.js'),
  databases: () => import('./databases/main.js'),
  dns: () => import('./dns/main.js'),
  faults: () => import('../test/long-runs/agent-faults/main.js'),
  finds: () => import('../test/long-runs/find-faults/main.js'),
  claims: () => import('./claims/main.js'),
  owners: () => import('./owners/main.js'),
  pledges: () => import('./pledges/main.js'),
  actors: () => import('./actors/main.js'),
  steady: () => import('./steady/main.js'),
  production: () => import('../test/long-runs/owner-faults/main.js'),
  rolling: () => import('../test/long-runs/rolling-restart/main.js'),
  upgrade: () => import('../test/long-runs/agent-upgrade/main.js'),
};

const [name = '', ...args] = process.argv.slice(2);
const load = Object.hasOwn(cases, name) ? cases[name] : undefined;
const usage = `usage: npm run bench -- ${Object.keys(cases).join(' | ')} [--help] [--flag value]; see bench/README.md`;
if (name === '--help') {
  console.log(usage);
} else if (load === undefined) {
  console.error(usage);
  process.exitCode = 2;
} else {
  const { flags, run } = await load();
  try {
    if (args.includes('--help')) commandOf(flags).name(`npm run bench -- ${name}`).outputHelp();
    else await run(parametersOf(args, flags) as never);
  } catch (fault) {
    if (!(fault instanceof UsageError)) throw fault;
    console.error(`${name}: ${fault.message}`);
    process.exitCode = 2;
  }
}
