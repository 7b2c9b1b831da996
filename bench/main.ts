// `npm run bench -- <case> [--flag value]`. What each number means is in README.md.

import { type Flags, helpOf, parametersOf } from './lib/parameters.js';
import { UsageError } from './lib/usage-error.js';

/** What `--help` prints, and what is run with what was given. */
interface Case {
  readonly flags: Flags;
  run(given: never): Promise<void>;
}

const cases: Readonly<Record<string, () => Promise<Case>>> = {
  hops: () => import('./hops.js'),
  gate: () => import('./gate.js'),
  micro: () => import('./micro/main.js'),
  announce: () => import('./announce.js'),
  rpc: () => import('./rpc.js'),
  lookup: () => import('./lookup.js'),
  dead: () => import('./dead.js'),
  join: () => import('./join.js'),
  start: () => import('./start.js'),
  dials: () => import('./dials.js'),
  costs: () => import('./costs.js'),
  directory: () => import('./directory.js'),
  handshake: () => import('./handshake.js'),
  memory: () => import('./memory.js'),
  processes: () => import('./processes.js'),
  simulate: () => import('./simulate.js'),
  churn: () => import('./churn.js'),
  members: () => import('./members.js'),
  partitions: () => import('./partitions.js'),
  cluster: () => import('./cluster.js'),
  control: () => import('./control.js'),
  orders: () => import('./orders.js'),
  histories: () => import('./histories.js'),
  agent: () => import('./agent.js'),
  resolve: () => import('./resolve.js'),
  dns: () => import('./dns.js'),
  faults: () => import('./faults.js'),
  finds: () => import('./finds.js'),
  actors: () => import('./actors.js'),
  owners: () => import('./owners.js'),
  rooms: () => import('./rooms.js'),
  steady: () => import('./steady.js'),
  rolling: () => import('./rolling.js'),
  upgrade: () => import('./upgrade.js'),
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
    if (args.includes('--help')) console.log(`npm run bench -- ${name}, with any of\n${helpOf(flags)}`);
    else await run(parametersOf(args, flags) as never);
  } catch (fault) {
    if (!(fault instanceof UsageError)) throw fault;
    console.error(`${name}: ${fault.message}`);
    process.exitCode = 2;
  }
}
