// Whether the agent knows the cluster's list. Empty answers would make load balancers drop all servers.

import type { Cluster } from '../cluster/index.js';
import { whyOutside } from '../cluster/twins/twins.js';
import { DisgoverError, type Runtime } from '../index.js';

/** After this time without another member, the agent treats its own list as complete. */
const ALONE_MS = 30_000;
const NOT_ADMITTED: Partial<Record<Cluster['control']['state'], string>> = {
  guest: 'this agent waits for the control plane to admit it',
  refused: 'the control plane has refused this agent',
};

export interface ReadinessParts {
  readonly cluster: Cluster;
  readonly runtime: Runtime;
  /** Whether anti-entropy with another member has completed at least once. */
  readonly hasCompared: () => boolean;
  /** Whether the agent has no reason to expect other members. */
  readonly mayBeAlone: boolean;
}

/** Why the other members keep the agent out, if they do. Its list is then out of date. */
export function whyNotAdmitted(cluster: Cluster): string | undefined {
  return whyOutside(cluster) ?? NOT_ADMITTED[cluster.control.state];
}

/** Returns a function that says why the agent does not know the list, if it does not. */
export function readiness({
  cluster,
  runtime,
  hasCompared,
  mayBeAlone,
}: ReadinessParts): () => DisgoverError | undefined {
  const aloneAt = runtime.now() + (mayBeAlone ? 0 : ALONE_MS);
  return () => {
    const cause = whyNotAdmitted(cluster);
    if (cause !== undefined) return new DisgoverError('NOT_READY', cause);
    const leftMs = aloneAt - runtime.now();
    if (hasCompared() || leftMs <= 0) return undefined;
    const detail = `this agent has reached no other member yet, and goes on alone in ${Math.ceil(leftMs / 1_000)} s`;
    return new DisgoverError('NOT_READY', detail);
  };
}
