import type { Figure } from '../../test/support/runs/figures.ts';

export interface Comparison {
  readonly now: number;
  readonly released: number;
  /** Default: `now / released`. */
  readonly ratio?: number;
}

/** The figures of both releases, and their ratio with its gate. */
export function beside(
  { name, unit, most }: Required<Pick<Figure, 'name' | 'unit' | 'most'>>,
  { now, released, ratio = now / released }: Comparison,
): Figure[] {
  return [
    { name, value: now, unit },
    { name: '  released', value: released, unit },
    { name: '  ratio', value: ratio, unit: '', most },
  ];
}
