// A plot as SVG that needs no style sheet, so that it can be saved alone. Series differ in marker and dashes
// as well as in colour, and stay readable in grey.

export interface Axis {
  readonly label: string;
  readonly from: number;
  readonly to: number;
  readonly isLog?: boolean;
  readonly ticks: readonly { readonly at: number; readonly text: string }[];
}

export interface Point {
  readonly x: number;
  readonly y: number;
  /** Half the length of an error bar. */
  readonly interval?: number | undefined;
  /** The same for a horizontal one. */
  readonly xInterval?: number | undefined;
  /** Written beside the marker. */
  readonly label?: string;
}

export interface Series {
  /** For the legend. */
  readonly name?: string | undefined;
  /** `points` are joined by a line, and those of a `scatter` are not. */
  readonly kind: 'line' | 'points' | 'scatter' | 'bars';
  /** Below `STYLES`. */
  readonly style: number;
  /** A figure to compare with: thin, grey and hollow. */
  readonly isReference?: boolean;
  readonly points: readonly Point[];
}

export interface Plot {
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  readonly series: readonly Series[];
  /** Lines of text below the plot. */
  readonly notes?: readonly string[];
}

const [WIDTH, HEIGHT] = [460, 230];
const [LEFT, RIGHT, BELOW] = [60, WIDTH - 30, 44];
const [LINE, CHARACTER, SAMPLE] = [17, 6.6, 34];
/** Added to the width of each part of a title, which is bold. */
const BOLD_EXTRA = 14;
const BAR = 0.38;

/** The colours are from the palette of Okabe and Ito, for colour-blind readers. */
const styles = [
  { colour: '#000000', dashes: 'none', marker: 'm-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0' },
  { colour: '#0072b2', dashes: '8 3', marker: 'm-3.2-3.2h6.4v6.4h-6.4z' },
  { colour: '#d55e00', dashes: '3 3', marker: 'm0-4.6l4.2 7.4h-8.4z' },
  { colour: '#009e73', dashes: '9 3 2 3', marker: 'm0-4.6l4.6 4.6l-4.6 4.6l-4.6-4.6z' },
  { colour: '#cc79a7', dashes: '14 4', marker: 'm0 4.6l4.2-7.4h-8.4z' },
  { colour: '#e69f00', dashes: '1.5 2', marker: 'm4.6 0l-7.4 4.2v-8.4z' },
] as const;
export const STYLES = styles.length;

export function escapeText(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
}

/** An axis from 0 to a round number that is not below any of the values. */
export function axisOver(label: string, values: readonly number[]): Axis {
  const highest = Math.max(0, ...values) || 1;
  const exponent = Math.floor(Math.log10(highest / 5));
  const steps = [1, 2, 5, 10].map((factor) => Number(`${factor}e${exponent}`));
  const step = steps.find((step) => highest / step <= 6) as number;
  const count = Math.ceil(highest / step - 1e-9);
  const decimals = String(step).split('.')[1]?.length ?? 0;
  const ticks = Array.from({ length: count + 1 }, (_, i) => ({
    at: i * step,
    text: (i * step).toFixed(decimals),
  }));
  return { label, from: 0, to: count * step, ticks };
}

export function svgOf({ title, x, y, series, notes = [] }: Plot): string {
  const words = flow(title.split(/(?<=,) /), BOLD_EXTRA, 0);
  const named = series.filter(({ name }) => name);
  const legend = flow(
    named.map(({ name }) => name as string),
    SAMPLE + 20,
    (words.at(-1)?.top ?? 0) + 2,
  );
  const top = ((legend.at(-1) ?? words.at(-1))?.top ?? 0) + 14;
  const bottom = top + HEIGHT;
  const across = (value: number) => round(LEFT + (RIGHT - LEFT) * Math.max(0, shareOf(x, value)));
  const up = (value: number) => round(bottom - HEIGHT * Math.min(1, Math.max(0, shareOf(y, value))));

  // A label that would touch its neighbour goes on a second row.
  const freeFrom = [0, 0];
  const xTicks = x.ticks.map(({ at, text: label }) => {
    const half = (label.length * CHARACTER) / 2;
    const row = freeFrom.findIndex((free) => across(at) - half >= free);
    if (row >= 0) freeFrom[row] = across(at) + half + 4;
    return (
      path(`M${across(at)} ${bottom}v4`, 'stroke="#000"') +
      (row >= 0 ? text(across(at), bottom + LINE * (row + 1), label, 'middle') : '')
    );
  });
  const below = bottom + BELOW + (freeFrom[1] ? LINE : 0);
  const height = below + LINE * notes.length + (notes.length > 0 ? 8 : 0);
  const yTicks = y.ticks.map(
    ({ at, text: label }) =>
      path(`M${LEFT} ${up(at)}H${RIGHT}`, 'stroke="#e2e2e2"') + text(LEFT - 7, up(at) + 4, label, 'end'),
  );
  const lines = [...new Set(words.map((word) => word.top))].map((lineTop) => {
    const line = words.filter((word) => word.top === lineTop).map(({ item }) => item);
    return text(LEFT, lineTop, line.join(' '), 'start');
  });
  const layerOf = ({ isReference, kind }: Series) => (isReference ? 0 : kind === 'scatter' ? 1 : 2);
  const marks = [...series].sort((a, b) => layerOf(a) - layerOf(b));
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" role="img" font-family="Helvetica, Arial, sans-serif" font-size="12">`,
    `<title>${escapeText(`${y.label} by ${x.label}: ${title}`)}</title>`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    `<g font-weight="bold">${lines.join('')}</g>`,
    ...legend.map(
      ({ item, left, top }, i) =>
        sampleOf(named[i] as Series, left, top - 4) + text(left + SAMPLE + 5, top, item, 'start'),
    ),
    ...xTicks,
    ...yTicks,
    ...marks.map((one) => marksOf(one, across, up)),
    path(`M${LEFT} ${top}V${bottom}H${RIGHT}`, 'stroke="#000" fill="none"'),
    text((LEFT + RIGHT) / 2, below - 8, x.label, 'middle'),
    `<g transform="rotate(-90)">${text(-(top + bottom) / 2, 16, y.label, 'middle')}</g>`,
    ...notes.map((note, i) => text(LEFT, below + LINE * (i + 1), note, 'start')),
    '</svg>',
  ].join('\n');
}

/** Places texts from left to right, in as many lines below `above` as they need. */
function flow(items: readonly string[], padding: number, above: number) {
  let [next, top] = [LEFT, above + LINE];
  return items.map((item) => {
    const width = padding + item.length * CHARACTER;
    if (next > LEFT && next + width > WIDTH) [next, top] = [LEFT, top + LINE];
    next += width;
    return { item, left: round(next - width), top };
  });
}

function marksOf(series: Series, across: (x: number) => number, up: (y: number) => number): string {
  const { kind, points, isReference } = series;
  const { line, solid, marker } = pensOf(series);
  if (kind === 'bars') {
    const side = isReference ? BAR : -BAR;
    return path(
      points.map(({ x, y }) => `M${across(x)} ${up(0)}V${up(y)}H${across(x + side)}V${up(0)}`).join(''),
      solid,
    );
  }
  const joined = path(
    points.map(({ x, y }, i) => `${i === 0 ? 'M' : 'L'}${across(x)} ${up(y)}`).join(''),
    line,
  );
  if (kind === 'line') return joined;
  const errorBars = points.flatMap(({ x, y, interval, xInterval }) => [
    interval ? `M${across(x)} ${up(y - interval)}h-3h6h-3V${up(y + interval)}h-3h6h-3` : '',
    xInterval ? `M${across(x - xInterval)} ${up(y)}v-3v6v-3H${across(x + xInterval)}v-3v6v-3` : '',
  ]);
  const markers = points.map(({ x, y }) => `M${across(x)} ${up(y)}${marker}`);
  const labels = points.map(({ x, y, label }) =>
    label ? text(across(x) - 6, up(y) + 15, label, 'end') : '',
  );
  const isScatter = kind === 'scatter';
  const barPen = isScatter ? 'fill="none" stroke="#aaa"' : solid;
  return (
    (isScatter ? '' : joined) +
    path(errorBars.join(''), barPen) +
    path(markers.join(''), solid) +
    labels.join('')
  );
}

function sampleOf(series: Series, left: number, middle: number): string {
  const { line, solid, marker } = pensOf(series);
  if (series.kind === 'bars') return path(`M${left + SAMPLE} ${middle - 5}h-18v10h18z`, solid);
  const markers = series.kind === 'line' ? '' : `M${left + SAMPLE / 2} ${middle}${marker}`;
  return path(series.kind === 'scatter' ? '' : `M${left} ${middle}h${SAMPLE}`, line) + path(markers, solid);
}

function pensOf({ style, isReference, kind }: Series) {
  const { colour, dashes, marker } = styles[style] ?? styles[0];
  const [stroke, fill] = isReference ? ['#777', '#fff'] : [colour, kind === 'bars' ? '#555' : colour];
  const width = isReference ? 0.7 : 1.6;
  return {
    line: `fill="none" stroke="${stroke}" stroke-width="${width}" stroke-dasharray="${isReference ? 'none' : dashes}"`,
    solid: `fill="${fill}" stroke="${stroke}"`,
    marker,
  };
}

function path(commands: string, pen: string): string {
  return commands === '' ? '' : `<path d="${commands}" ${pen}/>`;
}

function text(x: number, y: number, content: string, anchor: string): string {
  return `<text x="${round(x)}" y="${round(y)}" text-anchor="${anchor}">${escapeText(content)}</text>`;
}

function shareOf({ from, to, isLog }: Axis, value: number): number {
  const scale = isLog ? Math.log10 : Number;
  return (scale(value) - scale(from)) / (scale(to) - scale(from));
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
