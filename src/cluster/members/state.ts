// The states of a member. This file imports nothing, so that the CLI and the web page can use it.
//
// A member is living while it is alive or suspect. It has ended when it is dead or has left.

export type MemberState = 'alive' | 'suspect' | 'dead' | 'left';

interface HasState {
  readonly state: string;
}

export function hasEnded({ state }: HasState): boolean {
  return state === 'dead' || state === 'left';
}

/** Whether the member is known, and is alive or suspect. */
export function isLiving<Item extends HasState>(
  member?: Item,
): member is Item & { state: 'alive' | 'suspect' } {
  return member !== undefined && !hasEnded(member);
}

/** Whether the entries of the member are listed: it lives, or has left with a grace period that still runs. */
export function isServing(member: HasState & { readonly graceEndsAt?: number }): boolean {
  return !hasEnded(member) || member.graceEndsAt !== undefined;
}
