/** The summary tables of the `peers` suite, for its own output, docs/benchmarks.md and the README. */
import type { PhaseName } from '../bench-case.ts';
import { formatCount, formatNumber, type Table } from '../page.ts';
import { formatProblem } from '../report.ts';
import { median } from '../statistics.ts';
import { type CaseSummary, ratioOf } from '../summary.ts';
import { oneNode, type System, threeNodes } from './systems.ts';
import { type Work, works } from './works.ts';

/** One row of a table: a figure that is taken from each system's case for the same work. */
interface Figure {
  readonly label: string;
  readonly isHeadline: boolean;
  readonly textOf: (summary: CaseSummary) => string | undefined;
  /** Above 1 if `ours` is better. */
  readonly advantageOf?: (ours: CaseSummary, theirs: CaseSummary) => number | undefined;
}

const headlineSystems = ['fleetmq-url', 'kafka-fsync', 'nats-always', 'redis-always', 'kafka'];

export function peerTables(cases: readonly CaseSummary[]): readonly Table[] {
  return [...comparisonTables(cases), clientsTable(cases)];
}

export function comparisonTables(cases: readonly CaseSummary[]): readonly Table[] {
  const note = 'Ratios to the first column are in parentheses, and a ratio above 1 favors FleetMQ.';
  return [
    { title: 'One node', note, ...compare(oneNode, cases, 'full') },
    { title: 'Three nodes, three replicas', note, ...compare(threeNodes, cases, 'full') },
  ].filter(({ rows }) => rows.length > 0);
}

/** The README's table: `fleetmq server` by URL, the other systems when they sync, and Kafka's default. */
export function headlineTable(cases: readonly CaseSummary[]): Pick<Table, 'columns' | 'rows'> {
  const systems = oneNode.filter(({ name }) => headlineSystems.includes(name));
  return compare(systems, cases, 'headline');
}

function compare(
  systems: readonly System[],
  cases: readonly CaseSummary[],
  detail: 'full' | 'headline',
): Pick<Table, 'columns' | 'rows'> {
  const rows = works.flatMap((work) => {
    const summaries = systems.map(({ name }) => cases.find((each) => each.name === `${name}-${work.name}`));
    const [ours] = summaries;
    if (ours === undefined || ours.problem !== undefined) return [];
    return figuresOf(work)
      .filter(({ isHeadline }) => isHeadline || detail === 'full')
      .map(({ label, textOf, advantageOf }) => [
        label,
        ...summaries.map((theirs) => {
          const text = theirs && textOf(theirs);
          if (theirs === undefined || text === undefined) return '-';
          const ratio = detail === 'full' && theirs !== ours ? advantageOf?.(ours, theirs) : undefined;
          return ratio === undefined ? text : `${text} (${ratio.toFixed(2)})`;
        }),
      ]);
  });
  return { columns: ['', ...systems.map(({ title }) => title)], rows };
}

function figuresOf({ title, measure }: Work): Figure[] {
  if (measure.kind === 'latency') return [latency('p50', 'p50'), latency('p99', 'p99'), latency('p99.9', 'p999')];
  if (measure.kind === 'keyed') return [rate(`Keyed sends to ${title}`, 'calls')];
  const memory: Figure = {
    label: `Memory at ${title}, MB`,
    isHeadline: false,
    textOf: ({ peakMb }) => (peakMb === undefined ? undefined : formatCount(peakMb)),
  };
  return [rate(`Produce ${title}`, 'produce'), rate(`Consume ${title}`, 'consume'), memory];
}

function rate(label: string, phase: PhaseName): Figure {
  return {
    label: `${label}, records/s`,
    isHeadline: true,
    textOf: ({ phases }) => phases[phase] && formatCount(median(phases[phase].perSecond)),
    advantageOf: (ours, theirs) => ratioOf(ours.phases[phase]?.perSecond, theirs.phases[phase]?.perSecond)?.median,
  };
}

function latency(label: string, quantile: 'p50' | 'p99' | 'p999'): Figure {
  return {
    label: `End-to-end latency, ${label}, ms`,
    isHeadline: quantile !== 'p999',
    textOf: (summary) => summary.latency && formatNumber(summary.latency[quantile]),
    advantageOf: (ours, theirs) => ours.latency && theirs.latency && theirs.latency[quantile] / ours.latency[quantile],
  };
}

function clientsTable(cases: readonly CaseSummary[]): Table {
  const rows = [...oneNode, ...threeNodes].flatMap(({ name }) => {
    const own = works.map((work) => cases.find((each) => each.name === `${name}-${work.name}`));
    const first = own.find((each) => each !== undefined);
    if (first === undefined) return [];
    const durability = first.problem?.kind === 'skipped' ? formatProblem(first.problem) : first.durability;
    const clients = own.map((each) => [each?.driver ?? '-', each?.reader ?? []].flat().join(', '));
    return [[`\`${name}\``, first.version ?? '-', durability ?? '-', ...clients]];
  });
  return {
    title: 'Durability and clients',
    columns: ['system', 'version', 'durability', ...works.map(({ title }) => title)],
    rows,
    note: 'These clients were the fastest in the warm-up. Where there are two, the first wrote and the second read.',
  };
}
