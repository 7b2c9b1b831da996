// Whether the agent knows the cluster's list. Empty answers would make load balancers drop all servers.

import type { AgentRows } from '../cluster/hosting/agent-rows.js';
import type { Cluster } from '../cluster/index.js';
import { isLiving } from '../cluster/members/state.js';
import { whyOutside } from '../cluster/twins/twins.js';
import { type Disgover, DisgoverError, type Runtime } from '../index.js';

/** After this time without another member, the agent treats its own list as complete. */
const ALONE_MS = 30_000;
const NOT_ADMITTED: Partial<Record<Cluster['control']['state'], string>> = {
  guest: 'this agent waits for the control plane to admit it',
  refused: 'the control plane has refused this agent',
};

/** These errors mean that a node is running, but refuses this agent. */
const REFUSALS =
  /^ERR_(?:BAD_SECRET|KEY_REQUIRED|TLS_REQUIRED|TLS_FAILED|NOT_ADMITTED|(?:GROUP|VERSION|CLUSTER)_MISMATCH)$/;
/** Each DNS query asks for the readiness, so the refusals are read only this often. */
const REFUSALS_MS = 500;

export interface ReadinessDeps {
  readonly cluster: Cluster;
  readonly runtime: Runtime;
  readonly rows: Pick<AgentRows, 'hasCompared' | 'failures' | 'members'>;
  /** Whether the agent has no reason to expect other members. */
  readonly mayBeAlone: boolean;
  /** The operator has said that the agent is alone. */
  readonly expectsNone: boolean;
}

/** Why the other members keep the agent out, if they do. Its list is then out of date. */
export function whyNotAdmitted(cluster: Cluster): string | undefined {
  return whyOutside(cluster) ?? NOT_ADMITTED[cluster.control.state];
}

/** Returns a function that says why the agent does not know the list, if it does not. */
export function readiness(deps: ReadinessDeps): () => DisgoverError | undefined {
  const { cluster, runtime, rows, mayBeAlone } = deps;
  const aloneAt = runtime.now() + (mayBeAlone ? 0 : ALONE_MS);
  let refusal: { readonly at: number; readonly cause: string | undefined } | undefined;
  return () => {
    const now = runtime.now();
    if (rows.members.living > 1) refusal = undefined;
    else if (refusal === undefined || now - refusal.at > REFUSALS_MS)
      refusal = { at: now, cause: whyRefused(deps) };
    const cause = whyNotAdmitted(cluster) ?? refusal?.cause;
    if (cause !== undefined) return new DisgoverError('NOT_READY', cause);
    const leftMs = aloneAt - now;
    if (rows.hasCompared() || leftMs <= 0) return undefined;
    const detail = `this agent has reached no other member yet, and goes on alone in ${Math.ceil(leftMs / 1_000)} s`;
    return new DisgoverError('NOT_READY', detail);
  };
}

/**
 * Why an agent without other members is refused, if it is. An agent that has been in a cluster needs two
 * refusals, because a single node that refuses it may itself be misconfigured.
 */
function whyRefused({ cluster, rows, expectsNone }: ReadinessDeps): string | undefined {
  if (expectsNone) return undefined;
  const isRefusal = (error: { readonly code: string } | undefined) => REFUSALS.test(error?.code ?? '');
  const ofSeeds = cluster.node.bootstrap.explain().seeds.flatMap(({ fault }) => fault ?? []);
  const ofMembers = [...rows.failures()].flatMap(([id, error]) => (rows.members.get(id) ? error : []));
  const needed = rows.hasCompared() ? 2 : 1;
  const refusals = [ofSeeds.filter(isRefusal), ofMembers.filter(isRefusal)].find(
    ({ length }) => length >= needed,
  );
  return refusals && `its seeds or former members refuse this agent: ${refusals[0]?.message}`;
}

/**
 * Why the node does not count for new claims yet, if it does not. This fails only the readiness probes, so that a deploy
 * waits. DNS and all reads work meanwhile.
 */
export function whyYoung(node: Disgover): DisgoverError | undefined {
  const young = node.readiness().reasons.find(({ name }) => name === 'young');
  return (
    young && new DisgoverError('NOT_READY', young.message.replace(/maxLeaseMs: (\d+)/, 'max_lease: $1ms'))
  );
}

/** The warning of an agent that reaches less than half of the members that have not left. */
export function whyMinority(cluster: Cluster): string | undefined {
  const known = cluster.members().filter(({ state }) => state !== 'left');
  const { length } = known.filter(isLiving);
  if (2 * length >= known.length) return undefined;
  return `this agent reaches ${length} of the ${known.length} members that it knows, itself included`;
}
