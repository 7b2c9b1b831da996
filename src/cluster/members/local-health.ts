// Estimates how reliable this node's own probes are. A slow or badly connected node waits longer before it
// declares others dead. From Lifeguard, §IV-A.

const WORST = 7;

export class LocalHealth {
  #score = 0;

  /** From 0 (healthy) to 7. */
  get score(): number {
    return this.#score;
  }

  /** Multiplier for periods and time-outs. */
  get factor(): number {
    return this.#score + 1;
  }

  /** A member has answered this node's probe. */
  better(): void {
    this.#score = Math.max(0, this.#score - 1);
  }

  /** Counts signs of a fault on this side: unresponsive helpers, or a suspicion of this node. */
  worse(signs: number): void {
    this.#score = Math.min(WORST, this.#score + signs);
  }
}
