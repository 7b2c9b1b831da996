// The report of a sweep. It has no date and nothing of the machine, so the same sweep gives the same bytes.

import type { HopsResult } from '../../../testing/hops/measure-hops.js';
import { figuresTable, foundText, glossaryOf, type Origin, overviewTable, titleOf } from '../labels.js';
import { element, figure, framed, row, table } from './frame.js';
import { histogramPlot, type Trend, timePlots, trendPlots } from './plots.js';

const trends: readonly Trend[] = [
  {
    title: 'Hops',
    label: 'hops (mean)',
    measured: ({ figures }) => figures.hops,
    ideal: ({ ideal }) => ideal.hops,
  },
  {
    title: 'Requests',
    label: 'requests (mean)',
    measured: ({ figures }) => figures.requests,
    ideal: ({ ideal }) => ideal.requests,
  },
  { title: 'Dials', label: 'dials (mean)', measured: ({ figures }) => figures.dials },
  {
    title: 'Round trips',
    label: 'mean time (median round trips)',
    measured: ({ figures }) => figures.roundTrips,
    ideal: ({ ideal }) => ideal.roundTrips,
  },
];

const found: Trend = {
  title: 'Found',
  label: 'targets found (%)',
  measured: ({ found, cell }) => ({ mean: (100 * found) / cell.lookups }),
};

export function reportPage(results: readonly HopsResult[], origin: Origin): string {
  const hasMisses = results.some(({ found, cell }) => found < cell.lookups);
  const sections = [
    ...[...trends, ...(hasMisses ? [found] : [])].map(
      (trend) => [trend.title, trendPlots(results, trend)] as const,
    ),
    ['Time until found', timePlots(results)] as const,
  ].filter(([, plots]) => plots.length > 0);
  const isCompact = sections.every(([, plots]) => plots.length === 1);
  const cells = results.flatMap((result) => [
    element('h3', titleOf([result], origin)),
    element('p', foundText(result)),
    row([figure(histogramPlot(result, results)), table(figuresTable(result))]),
  ]);
  const body = [
    element('p', titleOf(results, origin)),
    table(overviewTable(results)),
    ...(isCompact
      ? [element('h2', 'Plots'), row(sections.flatMap(([, plots]) => plots.map(figure)))]
      : sections.flatMap(([title, plots]) => [element('h2', title), row(plots.map(figure))])),
    element('h2', results.length === 1 ? 'All figures' : 'Each cell'),
    ...cells,
    element('h2', 'Terms'),
    ...glossaryOf(results).map(
      ([term = '', text = '']) => `<p>${element('b', term)}: ${element('span', text)}</p>`,
    ),
    element('p', 'Error bars show the 95 % confidence interval of the mean.'),
  ];
  return framed('What a lookup costs', body, [origin.command, `disgover ${origin.version}`]);
}
