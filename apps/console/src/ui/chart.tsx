/** Charts. The library for time series is loaded when the first one is shown. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type uPlot from 'uplot';
import { formatTime, unknown } from '../format.ts';
import { isDark } from '../state/page.ts';
import { Failure } from './states.tsx';

export interface Series {
  readonly label: string;
  /** One value for each time. Null leaves a gap. */
  readonly values: readonly (number | null)[];
}

interface TimeChartProps {
  readonly label: string;
  readonly timesMs: readonly number[];
  readonly series: readonly Series[];
  readonly format: (value: number) => string;
  /** The legend has room for more digits than the axis. Default: `format`. */
  readonly formatLegend?: (value: number) => string;
  /** Puts the ticks at powers of two, for bytes. */
  readonly isBinary?: boolean;
}

/** The number of `--series-N` colors in tokens.css. */
export const seriesMax = 6;
const heightPx = 190;

export function TimeChart({ label, timesMs, series, format, formatLegend = format, isBinary = false }: TimeChartProps) {
  const host = useRef<HTMLDivElement>(null);
  const [Plot, setPlot] = useState<typeof uPlot | undefined>(undefined);
  const [error, setError] = useState<unknown>(undefined);
  const plot = useRef<uPlot | undefined>(undefined);
  const data = [timesMs, ...series.map(({ values }) => values)] as unknown as uPlot.AlignedData;
  const labels = series.map((each) => each.label);
  const dark = isDark.use();

  useEffect(() => void import('uplot').then((module) => setPlot(() => module.default), setError), []);
  useEffect(() => {
    const element = host.current;
    if (Plot === undefined || element === null) return undefined;
    const created = new Plot(optionsOf(element, labels, { format, formatLegend, isBinary }), data, element);
    const resizes = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: heightPx }));
    resizes.observe(element);
    plot.current = created;
    return () => {
      resizes.disconnect();
      created.destroy();
    };
  }, [Plot, dark, JSON.stringify(labels)]);
  useEffect(() => plot.current?.setData(data));

  if (error !== undefined) return <Failure error={error} />;
  return (
    <figure class="chart" aria-label={label}>
      <div ref={host} />
    </figure>
  );
}

function optionsOf(
  element: HTMLElement,
  labels: readonly string[],
  { format, formatLegend, isBinary }: Required<Pick<TimeChartProps, 'format' | 'formatLegend' | 'isBinary'>>,
): uPlot.Options {
  // A canvas cannot use CSS variables, so the element resolves them.
  const colorOf = (token: string, percent = 100): string => {
    element.style.outlineColor = `color-mix(in srgb, var(--${token}) ${percent}%, transparent)`;
    return getComputedStyle(element).outlineColor;
  };
  const axis = {
    stroke: colorOf('text-muted'),
    font: `11px ${getComputedStyle(element).fontFamily}`,
    ticks: { show: false },
  };
  return {
    width: element.clientWidth,
    height: heightPx,
    ms: 1,
    padding: [10, 24, 0, 0],
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      x: { range: (_, min, max) => [min < max ? min : max - 10_000, max] },
      y: { range: (_, min, max) => [Math.min(0, min ?? 0) * 1.1, max > 0 ? max * 1.1 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 80,
        grid: { show: false },
        values: (_, times, _axis, _space, step) => times.map((time) => tickOf(time, step)),
      },
      {
        ...axis,
        size: 74,
        space: 30,
        ...(isBinary && { incrs: Array.from({ length: 50 }, (_, power) => 2 ** power) }),
        grid: { stroke: colorOf('border'), width: 1 },
        values: (_, ticks) => ticks.map(format),
      },
    ],
    series: [
      { label: 'Time', value: legendOf(timeOfDayOrDate) },
      ...labels.map(
        (label, index): uPlot.Series => ({
          label,
          stroke: colorOf(`series-${index + 1}`),
          ...(labels.length <= 2 && { fill: colorOf(`series-${index + 1}`, 8) }),
          width: 1.75,
          points: { size: 4, space: 24, fill: colorOf(`series-${index + 1}`) },
          value: legendOf(formatLegend),
        }),
      ),
    ],
  };
}

/** The legend shows the value under the pointer, or else the newest. */
function legendOf(format: (value: number) => string): uPlot.Series.Value {
  return ({ data }, _value, series, index) => {
    const values = data[series] ?? [];
    const value = values[index ?? values.length - 1];
    return typeof value === 'number' ? format(value) : unknown;
  };
}

function timeOfDayOrDate(timeMs: number): string {
  const text = formatTime(timeMs).slice(0, -4);
  return text.startsWith(formatTime(Date.now()).slice(0, 10)) ? text.slice(11) : text;
}

function tickOf(timeMs: number, stepMs: number): string {
  const text = formatTime(timeMs);
  if (stepMs >= 86_400_000) return text.slice(0, 10);
  return text.slice(stepMs >= 3_600_000 ? 5 : 11, stepMs >= 60_000 ? 16 : stepMs >= 1_000 ? 19 : undefined);
}

interface BarChartProps extends Pick<TimeChartProps, 'label' | 'format'> {
  readonly bars: readonly { readonly id: string; readonly label: string; readonly value: number }[];
}

export function BarChart({ label, bars, format }: BarChartProps) {
  const longest = Math.max(...bars.map(({ value }) => Math.abs(value))) || 1;
  return (
    <figure class="bars" aria-label={label}>
      {bars.map(({ id, label, value }) => (
        <div key={id}>
          <span class="clip">{label}</span>
          <span class={value < 0 ? 'bar negative' : 'bar'} style={{ width: `${(100 * Math.abs(value)) / longest}%` }} />
          <span class="number">{format(value)}</span>
        </div>
      ))}
    </figure>
  );
}

/** A decoration for a value that is also given as text. */
export function Sparkline({ values }: { values: readonly number[] }) {
  const highest = Math.max(1, ...values);
  const points = values.map(
    (value, index) => `${(60 * index) / Math.max(1, values.length - 1)},${17 - (16 * value) / highest}`,
  );
  return (
    <svg class="sparkline" viewBox="0 0 60 18" aria-hidden="true">
      <polyline points={points.join(' ')} />
    </svg>
  );
}
