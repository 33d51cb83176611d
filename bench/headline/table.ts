/**
 * The README's table. It compares each workload with the best of its rivals, and with Kafka's default if that was
 * measured. It must never name a winner unless the interval of the paired ratios excludes 1.
 */
import { formatInterval, formatNumber, formatRatio, formatRows } from '../page.ts';
import { type Measurement, type Rounds, type Row, ratiosBetween, samplesOf, valuesIn } from '../results.ts';
import { cpuRowOf } from '../server-cpu.ts';
import { type Estimate, estimateOf, median } from '../statistics.ts';

interface Workload {
  /** The title of its row in the results. */
  readonly title: string;
  readonly description: string;
  /** The system that is the baseline, if the row compares only two. */
  readonly baseline?: string;
  /** By system, if the results do not name them. */
  readonly clients?: Readonly<Record<string, string>>;
}

export const kafkaDefault = 'Kafka, default';

const workloads: readonly Workload[] = [
  { title: 'Produce 100 B', description: 'Bulk writes of 100 B to one partition' },
  {
    title: "Produce 100 B against Kafka's default",
    description: "Bulk writes of 100 B to three partitions with Kafka's own tool",
    baseline: kafkaDefault,
    clients: { FleetMQ: 'kafka-producer-perf-test', [kafkaDefault]: 'kafka-producer-perf-test' },
  },
  { title: 'Produce 1 KiB, three replicas', description: 'Bulk writes of 1 KiB to one partition with three replicas' },
  {
    title: 'Keyed sends to 100 partitions',
    description: '64 callers that each await one record of 100 B, on 100 partitions',
  },
  { title: 'End-to-end latency, p50', description: 'Median delay from producer to consumer at 500 records/s' },
  {
    title: 'Concurrency 64 against BullMQ',
    description: 'A worker that runs 64 empty jobs at a time',
    baseline: 'BullMQ on Redis, syncing',
    clients: { FleetMQ: '@fleetmq/client', 'BullMQ on Redis, syncing': 'bullmq' },
  },
  {
    title: 'Concurrency 64 against BullMQ with a sync each second',
    description: 'The same worker, against a Redis that syncs once a second',
    baseline: 'BullMQ on Redis',
    clients: { FleetMQ: '@fleetmq/client', 'BullMQ on Redis': 'bullmq' },
  },
  {
    title: 'CPU time of 200 B to everyone',
    description: "The server's CPU time for pushing 200 B to 2,000 pages",
    clients: { FleetMQ: 'node:http2', Centrifugo: 'centrifuge', 'Socket.IO': 'socket.io-client' },
  },
];

/** The package behind each driver. The Redis drivers have the names of their packages. */
const packages: Readonly<Record<string, string>> = {
  fleetmq: '@fleetmq/client',
  'platformatic-kafka': '@platformatic/kafka',
  'confluent-kafka': '@confluentinc/kafka-javascript',
  nats: '@nats-io/jetstream',
  'nats-batch': '@nats-io/jetstream',
};

interface Verdict {
  readonly outcome: 'wins' | 'ties' | 'loses';
  readonly text: string;
}

export function formatHeadline(cases: readonly Rounds[]): string {
  const samplesByTitle = new Map(cases.flatMap(samplesOf).map((samples) => [samples[0].title, samples]));
  const lines = workloads.flatMap((workload) => linesOf(workload, samplesByTitle));
  const count = (outcome: Verdict['outcome']): number => lines.filter((line) => line.outcome === outcome).length;
  const table = formatRows({
    columns: ['Workload', 'FleetMQ', 'Compared with', 'Result for FleetMQ'],
    rows: lines.map(({ cells }) => cells),
  });
  const tally = `Of these ${lines.length} comparisons, FleetMQ wins ${count('wins')}, ties ${count('ties')} and loses ${count('loses')}.`;
  return `${table}\n\n${tally}`;
}

function linesOf(
  workload: Workload,
  samplesByTitle: ReadonlyMap<string, readonly Row[]>,
): { outcome: Verdict['outcome']; cells: string[] }[] {
  const find = (title: string): Measurement[] =>
    (samplesByTitle.get(title) ?? []).map((row) => bySystem(row, workload));
  const samples = find(workload.title);
  const [first] = samples;
  if (first === undefined) throw new Error(`the results have no row "${workload.title}"`);
  const cpuSamples = find(cpuRowOf(first).title);
  const describe = (system: string): string => {
    const figure = formatNumber(median(valuesIn(samples, system)));
    const cpu = cpuSamples.length === 0 ? '' : ` (${formatNumber(median(valuesIn(cpuSamples, system)))} µs)`;
    return `${figure}${cpu} with \`${clientOf(system, workload, first)}\``;
  };
  return rivalsIn(samples, first).map((rival, index) => {
    const { outcome, text } = judge(ratiosBetween(samples, 'FleetMQ', rival), first.unit);
    const own = index === 0 ? [`${workload.description}, ${first.unit}`, describe('FleetMQ')] : ['', ''];
    return { outcome, cells: [...own, `${rival}: ${describe(rival)}`, text] };
  });
}

function bySystem(row: Row, { baseline = 'Baseline' }: Workload): Measurement {
  if ('values' in row) return row;
  return { title: row.title, unit: row.unit, values: { FleetMQ: row.value, [baseline]: row.baseline } };
}

function clientOf(system: string, { clients }: Workload, { title, details }: Measurement): string {
  const client = (clients ?? (details as Workload['clients']))?.[system];
  if (client === undefined) throw new Error(`the row "${title}" does not name the client of ${system}`);
  return packages[client] ?? client;
}

/** Kafka's default does not sync, so it never takes the place of the best system that does. */
function rivalsIn(samples: readonly Measurement[], { values, unit }: Measurement): string[] {
  const others = Object.keys(values).filter((system) => system !== 'FleetMQ' && system !== kafkaDefault);
  const ascending = others.toSorted((one, other) => median(valuesIn(samples, one)) - median(valuesIn(samples, other)));
  const best = isRate(unit) ? ascending.slice(-1) : ascending.slice(0, 1);
  return kafkaDefault in values ? [...best, kafkaDefault] : best;
}

function isRate(unit: string): boolean {
  return unit.endsWith('/s');
}

/** `ratios` are FleetMQ's figures divided by the rival's, round by round. */
export function judge(ratios: readonly number[], unit: string): Verdict {
  const inverses = ratios.map((ratio) => 1 / ratio);
  const gain = estimateOf(isRate(unit) ? ratios : inverses);
  const loss = estimateOf(isRate(unit) ? inverses : ratios);
  const [better, worse] = isRate(unit) || unit === 'ms' ? ['as fast', 'as slow'] : ['as cheap', 'as costly'];
  const describe = (estimate: Estimate, comparison: string): string =>
    `${formatRatio(estimate.median)}× ${comparison} ${formatInterval(estimate, formatRatio)}`;
  if (gain.low > 1) return { outcome: 'wins', text: describe(gain, better) };
  if (loss.low > 1) return { outcome: 'loses', text: describe(loss, worse) };
  return { outcome: 'ties', text: `tie ${formatInterval(gain, formatRatio)}` };
}
