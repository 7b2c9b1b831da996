// Records which hosts cannot reach each other.

interface Cut {
  readonly from: ReadonlySet<string>;
  readonly to: ReadonlySet<string>;
}

/** One-way cuts between sets of hosts. A partition consists of the cuts between its groups. */
export class Cuts {
  readonly #cuts = new Set<Cut>();

  /** Returns a function that removes the cut. */
  add(from: Iterable<string>, to: Iterable<string>): () => void {
    const cut = { from: new Set(from), to: new Set(to) };
    this.#cuts.add(cut);
    return () => this.#cuts.delete(cut);
  }

  clear(): void {
    this.#cuts.clear();
  }

  separate(from: string, to: string): boolean {
    if (this.#cuts.size === 0) return false;
    for (const cut of this.#cuts) if (cut.from.has(from) && cut.to.has(to)) return true;
    return false;
  }
}
