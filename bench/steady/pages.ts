/** Presents the results of the `steady` suite as tables and a chart. */
import { cellsOf, formatFigures } from '../figures.ts';
import { judge, kafkaDefault } from '../headline/table.ts';
import { describeOrigins } from '../origins.ts';
import { formatCount, formatRows } from '../page.ts';
import { drawLineChart, type Series } from '../plot/line-chart.ts';
import type { CaseReport, Rounds } from '../results.ts';
import { highestSustained, isReference, medianOf, type Point, type Sample, sustainedP99Ms } from './ladder.ts';
import { pointsOf } from './rows.ts';

/** The results of `one-node` and `three-nodes`. */
export type SteadyReports = readonly [CaseReport, CaseReport];

export const steadyChartPath = 'docs/img/bench-steady.svg';

const titles = ['One node', 'Three nodes, three replicas'] as const;
const tones: readonly Series['tone'][] = ['ours', 'other', 'third'];

/** Every figure, with a dash where a system was not measured at that rate. */
export function formatSteadyFigures(reports: SteadyReports): string {
  const tables = reports.map((report, index) => {
    const dashes = Object.fromEntries([...pointsOf(report).keys()].map((system) => [system, '-']));
    const table = formatFigures([report], (samples) => ({ Case: '', ...dashes, ...cellsOf(samples) }));
    return `**${titles[index]}**\n\n${table}`;
  });
  return tables.join('\n\n');
}

export function formatSustainedRates(reports: readonly [Rounds, Rounds]): string {
  const cases = reports.map(laddersOf);
  const systems = [...(cases[0]?.keys() ?? [])];
  const rows = cases.map((points, index) => [
    titles[index] as string,
    ...systems.map((system) => describeSustained(points.get(system) ?? [])),
  ]);
  return formatRows({ columns: [`Highest rate with a p99 under ${sustainedP99Ms} ms, records/s`, ...systems], rows });
}

/** Sorts the rates by the verdict of their paired rounds, because a sustained rate can suggest a win where there is a tie. */
export function formatP99Verdicts(reports: readonly [Rounds, Rounds]): string {
  const rows = reports.map((report, index) => {
    const points = pointsOf(report);
    const verdicts = (points.get('FleetMQ') ?? []).flatMap(({ perSecond, samples }) => {
      const rival = points.get(kafkaDefault)?.find((point) => point.perSecond === perSecond);
      if (rival === undefined) return [];
      const ratios = samples.map(({ p99 }, round) => p99 / (rival.samples[round] as Sample).p99);
      return [{ rate: formatCount(perSecond), outcome: judge(ratios, 'ms').outcome }];
    });
    const cells = ['wins', 'ties', 'loses'].map((wanted) => {
      const rates = verdicts.filter(({ outcome }) => outcome === wanted).map(({ rate }) => rate);
      return rates.join('; ') || '-';
    });
    return [titles[index] as string, ...cells];
  });
  const columns = ["FleetMQ's p99 compared with default Kafka's, at records/s", 'Lower', 'Tie', 'Higher'];
  return formatRows({ columns, rows });
}

/** The points of the systems that were offered every rate until they were overloaded. */
function laddersOf(report: Rounds): Map<string, Point[]> {
  return new Map([...pointsOf(report)].filter(([system]) => !isReference(system)));
}

/** A system that sustained its last rate was never overloaded, so that rate is the top of the ladder. */
function describeSustained(points: readonly Point[]): string {
  const highest = highestSustained(points);
  if (highest === undefined) return `under ${formatCount(points[0]?.perSecond ?? 0)}`;
  return `${formatCount(highest.perSecond)}${highest === points.at(-1) ? ' or more' : ''}`;
}

export function drawSteadyChart(reports: SteadyReports): string {
  const panels = reports.map((report, index) => ({
    title: titles[index] as string,
    series: [...laddersOf(report)].map(([label, points], at) => ({
      label,
      tone: tones[at] ?? 'other',
      points: points.map((point) => ({
        x: point.perSecond,
        solid: medianOf(point, 'p99'),
        dashed: medianOf(point, 'p50'),
      })),
    })),
  }));
  const [{ rounds }] = reports;
  return drawLineChart(
    {
      title: 'Delay under a steady load',
      subtitle:
        'Keyed records of 1 KiB on 100 partitions, from when they are due until a group has them. Lower is better.',
      labels: { x: 'Offered records/s', yUnit: 'ms', solid: 'p99', dashed: 'p50' },
      threshold: sustainedP99Ms,
      panels,
    },
    `${describeOrigins(reports)}, medians of ${rounds.length} rounds`,
  );
}
