// Time from the suspicion of a member until it counts as dead. From Lifeguard (Dadgar, Phillips, Currey 2018,
// §IV-B): the more members suspect it by their own probes, the shorter the time.

/** The paper's `min`, in periods per power of ten of the members. Fewer than 10 members count as 10. */
const PERIODS = 3;
/** The paper's `max` as a multiple of `min`. */
const MAX_TIMES = 6;
/** Confirmations that reduce the time to the minimum. Fewer are enough if fewer members could confirm. */
const CONFIRMATIONS = 2;
/** Time for a restart, if the address refuses connections because the process has ended. */
const REFUSED_MS = 2_000;

export interface Suspicion {
  /** All living members, the suspect included. */
  readonly members: number;
  /** Members that could confirm the suspicion: neither suspects themselves nor its first author. */
  readonly others: number;
  /** Members that have confirmed the suspicion. */
  readonly confirmations: number;
  /** Whether the address of the suspect refuses connections. */
  readonly isRefused: boolean;
  readonly periodMs: number;
}

/** `others`: the field of `Suspicion`. */
export function neededConfirmations(others: number): number {
  return Math.min(CONFIRMATIONS, others);
}

export function suspicionMs(suspicion: Suspicion): number {
  const { members, others, confirmations, isRefused, periodMs } = suspicion;
  const min = PERIODS * Math.max(1, Math.log10(members)) * periodMs;
  const needed = neededConfirmations(others);
  if (confirmations >= needed) return isRefused ? Math.min(REFUSED_MS, min) : min;
  const max = MAX_TIMES * min;
  return max - ((max - min) * Math.log(confirmations + 1)) / Math.log(needed + 1);
}
