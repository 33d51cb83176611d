/** Summary tables of the `peers` suite: FleetMQ against every system, ratios at equal durability, and each system's durability. */
import type { PhaseName } from '../bench-case.ts';
import { formatCount, formatNumber, type Table } from '../page.ts';
import { formatProblem } from '../report.ts';
import { median } from '../statistics.ts';
import { type CaseSummary, ratioOf } from '../summary.ts';
import { oneNode, type System, threeNodes } from './systems.ts';
import { works } from './works.ts';

type Summaries = ReadonlyMap<string, CaseSummary>;

export function peerTables(cases: readonly CaseSummary[]): readonly Table[] {
  return [...comparisonTables(cases), equals(indexByName(cases)), promises(cases)];
}

export function comparisonTables(cases: readonly CaseSummary[]): readonly Table[] {
  const byName = indexByName(cases);
  return [
    compare('One node', oneNode, 'bare-r1', byName),
    compare('Three nodes, three replicas', threeNodes, 'bare-r3', byName),
  ].filter(({ rows }) => rows.length > 0);
}

function indexByName(cases: readonly CaseSummary[]): Summaries {
  return new Map(cases.map((each) => [each.name, each]));
}

/** FleetMQ at its strictest durability against every other system, none of which is stricter. */
function compare(heading: string, systems: readonly System[], bare: string, byName: Summaries): Table {
  const [ours, ...others] = systems as readonly [System, ...System[]];
  const columns = [{ name: bare, title: 'Baseline' }, ...others.filter(({ target }) => target !== ours.target)];
  const rows = works.flatMap(({ name, title, measure }) => {
    const own = byName.get(`${ours.name}-${name}`);
    if (own === undefined || own.problem !== undefined) return [];
    const rowOf = (head: string, cellOf: (theirs: CaseSummary | undefined) => string): string[] => [
      head,
      cellOf(own),
      ...columns.map((each) => cellOf(byName.get(`${each.name}-${name}`))),
    ];
    if (measure.kind === 'latency') {
      return (['p50', 'p99', 'p999'] as const).map((quantile) =>
        rowOf(`Latency ${heads[quantile]} (${title}), ms`, (theirs) => latencyCell(own, theirs, quantile)),
      );
    }
    const rates = (['produce', 'consume'] as const).map((phase) =>
      rowOf(`${heads[phase]} ${title}, records/s`, (theirs) => rateCell(own, theirs, phase)),
    );
    return [...rates, rowOf(`Memory at ${title}, MB`, (theirs) => memoryCell(theirs))];
  });
  return {
    title: heading,
    columns: ['', ours.title, ...columns.map(({ title }) => title)],
    rows,
    note: 'Ratios are in parentheses, and a ratio above 1 favors FleetMQ.',
  };
}

const heads = { p50: 'p50', p99: 'p99', p999: 'p99.9', produce: 'Produce', consume: 'Consume' } as const;

function rateCell(ours: CaseSummary, theirs: CaseSummary | undefined, phase: PhaseName): string {
  const rates = theirs?.phases[phase]?.perSecond ?? [];
  if (rates.length === 0) return '-';
  const ratio = ours === theirs ? undefined : ratioOf(ours.phases[phase]?.perSecond, rates);
  return `${formatCount(median(rates))}${ratio === undefined ? '' : ` (${ratio.median.toFixed(2)})`}`;
}

function latencyCell(ours: CaseSummary, theirs: CaseSummary | undefined, quantile: 'p50' | 'p99' | 'p999'): string {
  if (ours.latency === undefined || theirs?.latency === undefined) return '-';
  const ratio = ours === theirs ? '' : ` (${(theirs.latency[quantile] / ours.latency[quantile]).toFixed(2)})`;
  return `${formatNumber(theirs.latency[quantile])}${ratio}`;
}

function memoryCell(summary: CaseSummary | undefined): string {
  return summary?.peakMb === undefined ? '-' : formatCount(summary.peakMb);
}

/** FleetMQ against each system with the same durability. */
function equals(byName: Summaries): Table {
  const rows = [...oneNode, ...threeNodes].flatMap(({ name, title, peerOf }) => {
    if (peerOf === undefined || !works.some((work) => byName.has(`${name}-${work.name}`))) return [];
    const cells = works.flatMap((work) => {
      const ours = byName.get(`${peerOf}-${work.name}`);
      const theirs = byName.get(`${name}-${work.name}`);
      if (work.measure.kind === 'latency') return [latencyRatio(ours, theirs)];
      return [rateRatio(ours, theirs, 'produce'), rateRatio(ours, theirs, 'consume')];
    });
    return [[`\`${peerOf}\``, `\`${name}\``, title, ...cells]];
  });
  const columns = works.flatMap(({ title, measure }) =>
    measure.kind === 'latency' ? [`p99 at ${title}`] : [`produce ${title}`, `consume ${title}`],
  );
  return {
    title: 'Ratios at equal durability',
    columns: ['ours', 'theirs', '', ...columns],
    rows,
    note: 'Median and range across rounds. A ratio above 1 favors FleetMQ.',
  };
}

function rateRatio(ours: CaseSummary | undefined, theirs: CaseSummary | undefined, phase: PhaseName): string {
  const ratio = ratioOf(ours?.phases[phase]?.perSecond, theirs?.phases[phase]?.perSecond);
  if (ratio === undefined) return '-';
  const [middle, least, most] = [ratio.median, ratio.min, ratio.max].map((value) => value.toFixed(2));
  return `${middle} (${least} to ${most})`;
}

function latencyRatio(ours: CaseSummary | undefined, theirs: CaseSummary | undefined): string {
  if (ours?.latency === undefined || theirs?.latency === undefined) return '-';
  return (theirs.latency.p99 / ours.latency.p99).toFixed(2);
}

function promises(cases: readonly CaseSummary[]): Table {
  const rows = [...oneNode, ...threeNodes].flatMap(({ name, title, target, entrance }) => {
    const own = cases.filter((each) => each.target === target && each.entrance === entrance);
    const [first] = own;
    if (first === undefined) return [];
    const clients = [...new Set(own.flatMap(({ driver }) => driver ?? []))].join(', ');
    const isSkipped = first.problem?.kind === 'skipped';
    const known = isSkipped ? formatProblem(first.problem) : first.durability;
    return [[`\`${name}\``, title, first.version ?? '-', known ?? '-', clients === '' ? '-' : clients]];
  });
  return {
    title: 'Durability of an acknowledgment',
    columns: ['system', '', 'version', 'durability', 'client'],
    rows,
    note: 'Redis keeps all records in memory and reads them from there. Where a system has several clients, the one that was faster in the warm-up counts.',
  };
}
