/**
 * Draws line charts as SVG, in panels side by side. Both axes are logarithmic, and the panels share the vertical one.
 * Each series has a solid and a dashed line in one color.
 */
import { formatCount } from '../page.ts';
import { drawPage, margin, round, text, width } from './svg.ts';

export interface LineChart {
  readonly title: string;
  readonly subtitle: string;
  readonly labels: { readonly x: string; readonly yUnit: string; readonly solid: string; readonly dashed: string };
  /** A value to mark with a horizontal line. */
  readonly threshold: number;
  /** The legend names the series of the first panel. */
  readonly panels: readonly Panel[];
}

export interface Panel {
  readonly title: string;
  readonly series: readonly Series[];
}

export interface Series {
  readonly label: string;
  readonly tone: 'ours' | 'other' | 'third';
  /** All values must be positive. */
  readonly points: readonly { readonly x: number; readonly solid: number; readonly dashed: number }[];
}

type Scale = (value: number) => number;

const [legendY, top, bottom, height] = [86, 132, 412, 496];
const axisWidth = 70;
const panelGap = 32;
/** Keeps the outermost points and their labels inside a panel. */
const inset = 14;
const legendStep = 150;

const style = `
  .solid, .dashed { fill: none; stroke: currentColor; stroke-width: 2.5; stroke-linejoin: round; }
  .dashed { stroke-width: 1.5; stroke-dasharray: 4 4; }
  circle { fill: currentColor; }
  .threshold { stroke: #59636e; }
  g.ours { color: #0f6cbd; }
  g.other { color: #8c96a3; }
  g.third { color: #c9741a; }
  g.key { color: #1f2328; }
  @media (prefers-color-scheme: dark) {
    .threshold { stroke: #9aa4af; }
    g.ours { color: #4ba3f5; }
    g.third { color: #e39b4b; }
    g.key { color: #e6edf3; }
  }`;

/** `footer` names the source of the figures. */
export function drawLineChart(chart: LineChart, footer: string): string {
  const { title, subtitle, labels, threshold, panels } = chart;
  const points = panels.flatMap(({ series }) => series.flatMap(({ points }) => points));
  const decades = decadesAround([threshold, ...points.flatMap(({ solid, dashed }) => [solid, dashed])]);
  const yOf = logScale(decades, bottom, top);
  const panelWidth = (width - 2 * margin - axisWidth - (panels.length - 1) * panelGap) / panels.length;
  const parts = drawLegend(chart);
  for (const value of decades) {
    const words = `${value < 1 ? value : formatCount(value)} ${labels.yUnit}`;
    const classes = value === threshold ? 'group' : 'muted';
    parts.push(text({ x: margin + axisWidth - 8, y: yOf(value) + 4, words, classes, anchor: 'end' }));
  }
  panels.forEach(({ title: heading, series }, index) => {
    const left = margin + axisWidth + index * (panelWidth + panelGap);
    const right = left + panelWidth;
    const rule = (classes: string, value: number): string =>
      `<line class="${classes}" x1="${round(left)}" x2="${round(right)}" y1="${round(yOf(value))}" y2="${round(yOf(value))}"/>`;
    const xs = [...new Set(series.flatMap(({ points }) => points.map(({ x }) => x)))];
    const xOf = logScale(xs, left + inset, right - inset);
    parts.push(
      text({ x: left, y: top - 12, words: heading, classes: 'group' }),
      ...decades.map((value) => rule('line', value)),
      rule('threshold', threshold),
      ...xs.map((x) => text({ x: xOf(x), y: bottom + 18, words: abbreviate(x), classes: 'muted', anchor: 'middle' })),
      text({ x: (left + right) / 2, y: bottom + 38, words: labels.x, classes: 'muted', anchor: 'middle' }),
      // The first series is drawn last, on top of the others.
      ...series.toReversed().map((each) => drawSeries(each, xOf, yOf)),
    );
  });
  return drawPage({ title, subtitle, footer, height, style }, parts);
}

function drawLegend({ labels, panels }: LineChart): string[] {
  const entries = [
    ...(panels[0]?.series ?? []).map(({ label, tone }) => ({ label, tone, line: 'solid' })),
    { label: labels.solid, tone: 'key', line: 'solid' },
    { label: labels.dashed, tone: 'key', line: 'dashed' },
  ];
  return entries.flatMap(({ label, tone, line }, index) => {
    const x = margin + index * legendStep;
    return [
      `<g class="${tone}"><path class="${line}" d="M${x} ${legendY - 4}h28"/></g>`,
      text({ x: x + 36, y: legendY, words: label, classes: '' }),
    ];
  });
}

function drawSeries({ tone, points }: Series, xOf: Scale, yOf: Scale): string {
  const lines = (['dashed', 'solid'] as const).map((line) => {
    const corners = points.map((point) => `${round(xOf(point.x))},${round(yOf(point[line]))}`);
    return `<polyline class="${line}" points="${corners.join(' ')}"/>`;
  });
  const dots = points.map(({ x, solid }) => `<circle cx="${round(xOf(x))}" cy="${round(yOf(solid))}" r="3.5"/>`);
  return [`<g class="${tone}">`, ...lines, ...dots, '</g>'].join('\n');
}

/** Returns the consecutive powers of ten that enclose the values. */
function decadesAround(values: readonly number[]): number[] {
  const [low, high] = [Math.floor(Math.log10(Math.min(...values))), Math.ceil(Math.log10(Math.max(...values)))];
  return Array.from({ length: high - low + 1 }, (_, index) => Number(`1e${low + index}`));
}

/** Maps the lowest of the values to `from`, and the highest to `to`. */
function logScale(values: readonly number[], from: number, to: number): Scale {
  const low = Math.min(...values);
  const span = Math.log(Math.max(...values) / low) || 1;
  return (value) => from + ((to - from) * Math.log(value / low)) / span;
}

function abbreviate(value: number): string {
  return value < 1000 ? String(value) : `${value / 1000}k`;
}
