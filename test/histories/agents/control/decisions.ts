// The reference model of admissions: which nodes must be members after the answers that the operator got. It
// shares no code with src/.

export type Verdict = 'approved' | 'denied' | 'undecided';

/** For each node that an operator has named, the verdicts that may be its last. */
export type Verdicts = ReadonlyMap<string, readonly Verdict[]>;

export class Decisions {
  /** The nodes that were ever denied. Members may remember that after the store has lost it. */
  readonly everDenied = new Set<string>();
  /** Nodes that were members at the last check, and have run and reached the others since. */
  readonly staying = new Set<string>();
  /** Nodes that have come after the control plane began, and that no operator has approved. */
  readonly strangers = new Set<string>();
  #acknowledged = new Map<string, readonly Verdict[]>();
  /** Verdicts whose outcome is unknown. They may still take effect after a later one. */
  readonly #pending = new Map<string, readonly Verdict[]>();

  /** The verdicts that may be the last one about a node. */
  of(node: string): readonly Verdict[] {
    const acknowledged = this.#acknowledged.get(node) ?? ['undecided'];
    return [...new Set([...acknowledged, ...(this.#pending.get(node) ?? [])])];
  }

  /** `isSure`: the verdict was acknowledged. Otherwise its outcome is unknown. */
  decide(node: string, verdict: 'approved' | 'denied', isSure: boolean): void {
    if (isSure) this.#acknowledged.set(node, [verdict]);
    else this.#pending.set(node, [...(this.#pending.get(node) ?? []), verdict]);
    if (verdict === 'approved') this.strangers.delete(node);
    else {
      this.everDenied.add(node);
      this.staying.delete(node);
    }
  }

  /** A machine starts with a key that it has not had before. */
  arrive(node: string): void {
    this.strangers.add(node);
  }

  backup(): Verdicts {
    const nodes = [...this.#acknowledged.keys(), ...this.#pending.keys()];
    return new Map(nodes.map((node) => [node, this.of(node)]));
  }

  restore(backup: Verdicts): void {
    this.#acknowledged = new Map(backup);
    for (const [node, verdicts] of backup) if (verdicts.includes('denied')) this.staying.delete(node);
  }

  /** The control plane has come to rest, and its log tells which nodes are denied. */
  settle(isDenied: (node: string) => boolean): void {
    for (const [node, verdicts] of this.backup())
      this.#acknowledged.set(
        node,
        verdicts.filter((verdict) => (verdict === 'denied') === isDenied(node)),
      );
    this.#pending.clear();
  }
}
