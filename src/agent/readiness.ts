// Whether the agent knows the cluster's list. Empty answers would make load balancers drop all servers.

import { localViewOf } from '../base/local-view.js';
import { isRefusal } from '../base/seed-census.js';
import type { AgentRows } from '../cluster/hosting/agent-rows.js';
import type { Cluster } from '../cluster/index.js';
import { isLiving } from '../cluster/members/state.js';
import { whyOutside } from '../cluster/twins/twins.js';
import { DisgoverError, type Runtime } from '../index.js';
import type { AgentDeps } from './deps.js';

const NOT_ADMITTED: Partial<Record<Cluster['control']['state'], string>> = {
  guest: 'this agent waits for the control plane to admit it',
  refused: 'the control plane has refused this agent',
};

/** Each DNS query asks for the readiness, so the refusals are read only this often. */
const REFUSALS_MS = 500;

export interface ReadinessDeps {
  readonly cluster: Cluster;
  readonly runtime: Runtime;
  readonly rows: Pick<AgentRows, 'hasCompared' | 'failures' | 'members'>;
  readonly firstList: { whyMissing(): string | undefined };
  /** The operator has said that the agent is alone. */
  readonly expectsNone: boolean;
}

export type ProbeDeps = Pick<AgentDeps, 'cluster' | 'store' | 'whyNotReady'>;

interface ProbeFailure {
  readonly status: string;
  readonly error: DisgoverError;
}

/** Why the other members keep the agent out, if they do. Its list is then out of date. */
export function whyNotAdmitted(cluster: Cluster): string | undefined {
  return whyOutside(cluster) ?? NOT_ADMITTED[cluster.control.state];
}

/** Returns a function that says why the agent does not know the list, if it does not. */
export function readiness(deps: ReadinessDeps): () => DisgoverError | undefined {
  const { cluster, runtime, rows, firstList } = deps;
  let refusal: { readonly at: number; readonly cause: string | undefined } | undefined;
  return () => {
    const now = runtime.now();
    if (rows.members.living > 1) refusal = undefined;
    else if (refusal === undefined || now - refusal.at > REFUSALS_MS)
      refusal = { at: now, cause: whyRefused(deps) };
    const cause = whyNotAdmitted(cluster) ?? refusal?.cause ?? firstList.whyMissing();
    return cause === undefined ? undefined : new DisgoverError('NOT_READY', cause);
  };
}

/**
 * Why an agent without other members is refused, if it is. An agent that has been in a cluster needs two
 * refusals, because a single node that refuses it may itself be misconfigured.
 */
function whyRefused({ cluster, rows, expectsNone }: ReadinessDeps): string | undefined {
  if (expectsNone) return undefined;
  const ofSeeds = cluster.node.bootstrap.explain().seeds.flatMap(({ fault }) => fault ?? []);
  const ofMembers = [...rows.failures()].flatMap(([id, error]) => (rows.members.get(id) ? error : []));
  const needed = rows.hasCompared() ? 2 : 1;
  const refusals = [ofSeeds.filter(isRefusal), ofMembers.filter(isRefusal)].find(
    ({ length }) => length >= needed,
  );
  return refusals && `its seeds or former members refuse this agent: ${refusals[0]?.message}`;
}

/**
 * Why the agent fails its readiness probes, if it does, with its `status` in `/v1/health`. An agent with `max_lease` fails
 * them while it does not count for new claims, so that a deploy waits. DNS, reads and writes work meanwhile.
 */
export function probeFailure({ cluster: { node }, store, whyNotReady }: ProbeDeps): ProbeFailure | undefined {
  const reasons = localViewOf(node).maxLeaseMs === undefined ? [] : node.readiness().reasons;
  const errorOf = (name: string) => {
    const message = reasons.find((reason) => reason.name === name)?.message;
    return message && new DisgoverError('NOT_READY', message.replace(/maxLeaseMs: (\d+)/, 'max_lease: $1ms'));
  };
  const errors = {
    waiting: whyNotReady(),
    'read-only': store.error,
    young: errorOf('young'),
    'below-quorum': errorOf('belowQuorum'),
  };
  for (const [status, error] of Object.entries(errors)) if (error) return { status, error };
  return undefined;
}

/** The warning of an agent that reaches less than half of the members that have not left. */
export function whyMinority(cluster: Cluster): string | undefined {
  const known = cluster.members().filter(({ state }) => state !== 'left');
  const { length } = known.filter(isLiving);
  if (2 * length >= known.length) return undefined;
  return `this agent reaches ${length} of the ${known.length} members that it knows, itself included`;
}
