// Measures what lookups cost, in simulated networks of the real engine or in a model.

import { checkFields, checkFunction } from '../check.js';
import { cellsOf, type HopsOptions, type HopsSetting } from './cells.js';
import { measureInEngine } from './engine/in-engine.js';
import { delaysOf } from './engine/latency.js';
import { figuresOf, foundIntervalOf, type HopsFigures, type HopsLookup, histogramOf } from './figures.js';
import { type HopsIdeal, idealOf } from './ideal.js';
import { measureInModel } from './model/in-model.js';
import type { HopsCell } from './parameters.js';

/** What one cell has measured. A JSON value. */
export interface HopsResult {
  readonly cell: HopsCell;
  /** How many of `cell.lookups` have found their target. */
  readonly found: number;
  /** Half the width of the 95 % confidence interval of their share. Absent for very few lookups. */
  readonly foundInterval?: number;
  /** Engine only: the median round trip, which is the unit of `roundTrips`. */
  readonly roundTripMs?: number;
  readonly figures: HopsFigures;
  /** The number of found targets for each number of hops, from 0. */
  readonly histogram: readonly number[];
  readonly ideal: HopsIdeal;
  readonly lookups: readonly HopsLookup[];
}

export interface MeasureHopsOptions {
  /** Gets the share of the work that is done, from 0 to 1. An error that it throws ends the sweep. */
  readonly onProgress?: (share: number) => void;
}

/**
 * Measures each combination of the parameters, one after the other in this thread. The same options give the
 * same results.
 * @throws DisgoverError `ERR_BAD_OPTION`; the errors of an arbiter.
 */
export async function measureHops(
  options: HopsOptions,
  call: MeasureHopsOptions = {},
): Promise<HopsResult[]> {
  const cells = cellsOf(options);
  checkFields('measureHops', call, ['onProgress']);
  const { onProgress = () => {} } = call;
  checkFunction('onProgress', onProgress);
  const results: HopsResult[] = [];
  for (const [i, cell] of cells.entries())
    results.push(await measureCell(cell, options, (share) => onProgress((i + share) / cells.length)));
  return results;
}

/** The result depends on the cell and the setting alone. */
export async function measureCell(
  cell: HopsCell,
  setting: HopsSetting,
  onProgress: (share: number) => void,
): Promise<HopsResult> {
  const lookups: HopsLookup[] = [];
  for (let network = 0; network < cell.networks; network++) {
    const partOf = (whole: number) => Math.floor((whole + network) / cell.networks);
    const part = {
      ...cell,
      lookups: partOf(cell.lookups),
      absent: partOf(cell.absent),
      // A cell has at most 1,000 networks, so two seeds share none.
      seed: cell.seed * 1_000 + network,
    };
    const onPart = (share: number) => onProgress((network + share) / cell.networks);
    const outcomes =
      cell.mode === 'model' ? measureInModel(part, onPart) : await measureInEngine(part, setting, onPart);
    for (const outcome of outcomes) lookups.push({ network, ...outcome });
  }
  const foundInterval = foundIntervalOf(lookups);
  return {
    cell,
    found: lookups.filter(({ found }) => found).length,
    ...(foundInterval !== undefined && { foundInterval }),
    ...(cell.mode === 'engine' && { roundTripMs: delaysOf(setting.latency, cell.seed).roundTripMs }),
    figures: figuresOf(lookups),
    histogram: histogramOf(lookups),
    ideal: idealOf(cell),
    lookups,
  };
}
