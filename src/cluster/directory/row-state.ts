// The state that an agent attaches to a registration. Changing it does not create a new contact version.

import { limits } from '../../base/limits.js';

/** The health of an entry that does not simply pass. Lists leave out `critical` and `maintenance`. */
export interface Health {
  readonly status: 'warning' | 'critical' | 'maintenance';
  readonly reason: string;
}

export interface RowState {
  /** Rises with each put that creates, changes or moves the registration. Tombstones refer to it. */
  readonly stamp: number;
  /** Absent while the entry passes. */
  readonly health?: Health | undefined;
  /** The row counts only while no other row of its id does, apart from other standbys. */
  readonly isStandby?: boolean | undefined;
  /** The entry has a maintenance of its own, whether or not its agent has one. Absent in 0.3.0. */
  readonly isDrained?: boolean | undefined;
}

/** Truncates the reason to one line of the length that messages allow. */
export function unhealthy(status: Health['status'], reason: string): Health {
  return { status, reason: reason.slice(0, limits.reasonLength).replace(/[\p{Cc}\p{Cs}]/gu, ' ') };
}

export function isFailing(health: Health | undefined): boolean {
  return health !== undefined && health.status !== 'warning';
}

/** Whether members of releases without states must see the row as ended. */
export function isWithheld(state: RowState | undefined): boolean {
  return state !== undefined && (state.isStandby === true || isFailing(state.health));
}
