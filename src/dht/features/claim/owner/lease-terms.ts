// Claims with the same terms share one lease.

export interface LeaseTerms {
  /** How long a claim lasts while this node is cut off. */
  readonly leaseMs: number;
  /** Whether the lease may be resumed after a pause. */
  readonly isResumable: boolean;
}

/** A map key that is the same for equal terms. It is a number, because each call of an actor needs it. */
export function keyOfTerms({ leaseMs, isResumable }: LeaseTerms): number {
  return isResumable ? -leaseMs : leaseMs;
}
