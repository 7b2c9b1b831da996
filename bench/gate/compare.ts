// One case beside its baseline: what is worse than it may be.

/** For these figures less is worse. All others are costs. */
const GAINS: ReadonlySet<string> = new Set(['recall']);

/**
 * By how much a mean may be worse, besides the whole width of its 95 % interval. Other draws of chance are no change for the worse:
 * two means of which each is off by a standard error differ by that width once in 200 times.
 */
const MARGIN = 0.02;

/** What one case came to. */
export interface Standing {
  /** The share of the lookups. Absent in a case that throws if a find fails. */
  readonly found?: number;
  readonly figures: Readonly<Record<string, Figure>>;
}

export interface Figure {
  readonly mean: number;
  readonly interval: number;
}

export interface Compare {
  readonly figure: string;
  readonly before: number;
  readonly now: number;
  /** The worst that passes. */
  readonly allowed: number;
  readonly isWorse: boolean;
}

export function compare(before: Standing, now: Standing): Compare[] {
  const figures = Object.entries(before.figures).map(([figure, { mean, interval }]) => {
    const sign = GAINS.has(figure) ? -1 : 1;
    const allowed = mean + sign * (MARGIN * mean + 2 * interval);
    const value = now.figures[figure]?.mean ?? Number.NaN;
    // A missing figure is worse, too.
    return { figure, before: mean, now: value, allowed, isWorse: !(sign * (value - allowed) <= 0) };
  });
  if (before.found === undefined) return figures;
  const { found = 0 } = now;
  const isWorse = found < before.found;
  return [{ figure: 'found', before: before.found, now: found, allowed: before.found, isWorse }, ...figures];
}
