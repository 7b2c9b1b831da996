// The reference model of admissions: which nodes must be members after the answers that the operator got. It
// shares no code with src/.

export type Verdict = 'approved' | 'denied' | 'undecided';

/** For each node that an operator has named, the verdicts that may be its last. */
export type Verdicts = ReadonlyMap<string, readonly Verdict[]>;

export class Decisions {
  /** The nodes that were ever denied. */
  readonly everDenied = new Set<string>();
  /** Nodes that were members at the last check, and have run and reached the others since. */
  readonly staying = new Set<string>();
  /** Nodes that have come after the control plane began, and that no operator has approved. */
  readonly strangers = new Set<string>();
  /** For a denied node, the members that have heard of the denial and have run since. It outlives the store. */
  readonly witnesses = new Map<string, Set<string>>();
  /** Nodes that were denied before the store was replaced. A member may bring that denial back at any time. */
  readonly #remembered = new Set<string>();
  #acknowledged = new Map<string, readonly Verdict[]>();
  /** Verdicts whose outcome is unknown. They may still take effect after a later one. */
  readonly #pending = new Map<string, readonly Verdict[]>();

  /** The verdicts that may be the last one about a node. */
  of(node: string): readonly Verdict[] {
    const acknowledged = this.#acknowledged.get(node) ?? ['undecided'];
    const remembered = this.#remembered.has(node) ? (['denied'] as const) : [];
    return [...new Set([...acknowledged, ...(this.#pending.get(node) ?? []), ...remembered])];
  }

  /** `isSure`: the verdict was acknowledged. Otherwise its outcome is unknown. */
  decide(node: string, verdict: 'approved' | 'denied', isSure: boolean): void {
    if (isSure) this.#acknowledged.set(node, [verdict]);
    else this.#pending.set(node, [...(this.#pending.get(node) ?? []), verdict]);
    if (verdict === 'approved') {
      this.strangers.delete(node);
      this.witnesses.delete(node);
    } else {
      this.everDenied.add(node);
      this.stop(node);
    }
  }

  /** The log has had the denial of a node, and an approval now follows it. No member may bring it back. */
  pardon(node: string): void {
    this.#remembered.delete(node);
  }

  /** A member stops, or is denied. */
  stop(node: string): void {
    this.staying.delete(node);
    for (const witnesses of this.witnesses.values()) witnesses.delete(node);
  }

  /** A machine starts with a key that it has not had before. */
  arrive(node: string): void {
    this.strangers.add(node);
  }

  backup(): Verdicts {
    const nodes = [...this.#acknowledged.keys(), ...this.#pending.keys(), ...this.#remembered];
    return new Map(nodes.map((node) => [node, this.of(node)]));
  }

  restore(backup: Verdicts): void {
    this.#acknowledged = new Map(backup);
    for (const node of this.everDenied) {
      this.#remembered.add(node);
      this.staying.delete(node);
    }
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
