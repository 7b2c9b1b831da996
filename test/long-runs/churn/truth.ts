// Where each entity lives, and what a find should have said of it.

/**
 * What a find came to. `stale`: a former address of an entity that has moved. `withdrawn`: the address of one that was unregistered.
 * `incomplete`: a set that lacks members.
 */
export const verdicts = ['right', 'stale', 'withdrawn', 'missed', 'incomplete', 'failed'] as const;
export type Verdict = (typeof verdicts)[number];

export interface Judged {
  readonly verdict: Verdict;
  /** For how long the answer had been wrong when the find began; 0 where it was right. Milliseconds. */
  readonly wrongForMs: number;
}

/** A part of the entity's life. */
interface Stay {
  /** Undefined: nowhere. */
  readonly host: string | undefined;
  /** From when on a find has to know of it: its host has been told that the registration, or its end, is announced. */
  knownMs: number;
}

const NOWHERE: Stay = { host: undefined, knownMs: Number.NEGATIVE_INFINITY };

export class Truth {
  readonly #now: () => number;
  // As many as the scenario registers, each with its moves.
  readonly #stays = new Map<string, Stay[]>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * The entity is about to move to the host, or to end. What is returned says that it has; until then the former answer is right, too.
   * Where it is never called, as when a host crashes, both stay right until the next move.
   */
  moves(id: string, host: string | undefined): () => void {
    const stay: Stay = { host, knownMs: Number.POSITIVE_INFINITY };
    const stays = this.#stays.get(id) ?? [NOWHERE];
    stays.push(stay);
    this.#stays.set(id, stays);
    return () => {
      stay.knownMs = this.#now();
    };
  }

  /** Whether there is one right answer now. */
  isSettled(id: string): boolean {
    return this.#stays.get(id)?.at(-1)?.knownMs !== Number.POSITIVE_INFINITY;
  }

  /** `found`: the host in the answer. `begunMs`: when the find began. */
  judge(id: string, found: string | undefined, begunMs: number): Judged {
    const stays = this.#stays.get(id) ?? [NOWHERE];
    const current = stays.findLastIndex(({ knownMs }) => knownMs <= begunMs);
    const isRight = stays.slice(current).some(({ host }) => host === found);
    if (isRight) return { verdict: 'right', wrongForMs: 0 };
    const former = stays.findLastIndex(({ host }, at) => at < current && host === found);
    const next = stays.slice(former + 1).find(({ knownMs }) => knownMs <= begunMs) as Stay;
    const wrongForMs = begunMs - next.knownMs;
    if (found === undefined) return { verdict: 'missed', wrongForMs };
    return { verdict: stays[current]?.host === undefined ? 'withdrawn' : 'stale', wrongForMs };
  }
}
