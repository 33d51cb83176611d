/**
 * The suite `queries`: how fast a gateway scans compared with a consumer, whether the newest records of a large topic
 * come back as fast as those of a small one, and whether the gateway's memory grows with the size of a scan. Cases
 * alternate within each round, after a round that warms up, and every result is checked.
 */
import assert from 'node:assert/strict';
import { type Client, codec, connect } from '@fleetmq/client/node';
import { formatCount, formatNumber, formatSpread } from '../page.ts';
import type { PartOptions } from '../parts/part.ts';
import type { PartResult } from '../parts/report.ts';
import type { PartSuite } from '../parts/suite.ts';
import { cpuSeconds, forgetPeak, peakMb } from '../processes.ts';
import { median } from '../statistics.ts';
import { filter, type Order, partitions, QueryFleet } from './fleet.ts';

interface Range {
  readonly topic: string;
  /** An offset in each partition. */
  readonly until?: number;
}

export const queriesSuite: PartSuite = { name: 'queries', parts: { scan, size } };

/** A whole number of thousands, so that the filter's matches can be predicted. */
function scaled(records: number, scale: number): number {
  return Math.max(1, Math.round((records * scale) / 1000)) * 1000;
}

async function scan({ folder, runs, scale }: PartOptions): Promise<PartResult> {
  const records = scaled(1_000_000, scale);
  await using fleet = await QueryFleet.start(folder, { orders: records });
  await using direct = await connect({ brokers: fleet.brokers });
  const cases = {
    'Consumer with JSON.parse, from the broker': () => consume(direct, 'orders'),
    'Consumer with JSON.parse, through the gateway': () => consume(fleet.client, 'orders'),
    'Query with the same filter': () => search(fleet.client, { topic: 'orders' }),
    'Query with count() and sum() in 40 groups': () => aggregate(fleet.client, { topic: 'orders' }),
  };
  // Starts the evaluator, so that its CPU time can be read.
  await fleet.client.validateQuery({ where: filter.where });
  const figures = Object.keys(cases).map((name) => ({ name, rates: [] as number[], cpuMicros: [] as number[] }));
  for (let round = 0; round <= runs; round++) {
    for (const [index, run] of Object.values(cases).entries()) {
      const { processes } = fleet;
      const cpu = (): number => processes.reduce((sum, each) => sum + cpuSeconds(each), 0);
      const [startMs, startCpu] = [performance.now(), cpu()];
      assert.equal(await run(), records / 1000);
      if (round === 0) continue;
      figures[index]?.rates.push((records * 1000) / (performance.now() - startMs));
      figures[index]?.cpuMicros.push(((cpu() - startCpu) * 1e6) / records);
    }
  }
  const baseline = median(figures[0]?.rates ?? []);
  const table = {
    title: `Scanning ${formatCount(records)} JSON records`,
    columns: ['', 'Records/s', 'Ratio', 'CPU µs per record'],
    rows: figures.map(({ name, rates, cpuMicros }) => [
      name,
      formatSpread(rates, formatCount),
      formatNumber(median(rates) / baseline),
      formatSpread(cpuMicros),
    ]),
    note: `The filter is \`${filter.where}\`, over ${partitions} partitions. CPU time is that of all processes together.`,
  };
  return { figures, tables: [table] };
}

/** Both measurements need a topic that takes long to write, so they share it. */
async function size({ folder, runs, scale }: PartOptions): Promise<PartResult> {
  const topics = { small: 10_000, large: scaled(10_000_000, scale) };
  await using fleet = await QueryFleet.start(folder, topics);
  const memory = await peakMemory(
    fleet,
    [200_000, 2_000_000, 5_000_000].map((records) => scaled(records, scale)),
  );
  const newest = await timeNewest(fleet.client, topics, runs);
  const smallMs = newest[0]?.ms ?? 0;
  const tables = [
    {
      title: 'The newest 50 records',
      columns: ['Records in the topic', 'Median ms', 'Ratio'],
      rows: newest.map(({ records, ms }) => [formatCount(records), formatNumber(ms), formatNumber(ms / smallMs)]),
      note: `From the call to the last result, over ${partitions} partitions.`,
    },
    {
      title: 'Peak memory during a search and an aggregate',
      columns: ['Records scanned', 'Gateway, MB', 'Its evaluator process, MB'],
      rows: memory.map(({ records, gatewayMb, evaluatorMb }) => [records, gatewayMb, evaluatorMb].map(formatCount)),
      note: 'Peak resident set size, in one round.',
    },
  ];
  return { figures: { newest, memory }, tables };
}

async function timeNewest(client: Client, topics: Readonly<Record<string, number>>, runs: number) {
  const cases = Object.entries(topics).map(([topic, records]) => ({ topic, records, ms: [] as number[] }));
  const warmUps = 10;
  for (let round = 0; round < warmUps + 30 * runs; round++) {
    for (const { topic, ms } of cases) {
      const startMs = performance.now();
      assert.equal((await client.query({ topic, newestFirst: true, limit: 50 }).toArray()).length, 50);
      if (round >= warmUps) ms.push(performance.now() - startMs);
    }
  }
  return cases.map(({ records, ms }) => ({ records, ms: median(ms) }));
}

/** `sizes` must ascend: a process keeps memory that it once needed, which would hide growth. */
async function peakMemory(fleet: QueryFleet, sizes: readonly number[]) {
  async function scanFirst(records: number): Promise<void> {
    const range = { topic: 'large', until: records / partitions };
    for (const run of [search, aggregate]) assert.equal(await run(fleet.client, range), records / 1000);
  }
  await scanFirst(sizes[0] ?? 0);
  const { gateway, evaluator } = fleet;
  const figures = [];
  for (const records of sizes) {
    for (const each of [gateway, evaluator]) forgetPeak(each);
    await scanFirst(records);
    figures.push({ records, gatewayMb: peakMb(gateway), evaluatorMb: peakMb(evaluator) });
  }
  return figures;
}

/** This and the next two return the number of records that match the filter. */
async function consume(client: Client, topic: string): Promise<number> {
  let matches = 0;
  const consumer = client.consumer({ topic, from: 'earliest', until: 'end', value: codec.json<Order>() });
  for await (const { records } of consumer.batches()) {
    for (const { value } of records) if (filter.accepts(value as Order)) matches++;
  }
  return matches;
}

async function search(client: Client, range: Range): Promise<number> {
  return (await client.query({ ...range, where: filter.where }).toArray()).length;
}

async function aggregate(client: Client, range: Range): Promise<number> {
  const select = ['count()', `sum(${filter.where} ? 1 : 0) as matches`];
  const rows = await client.query<{ matches: number }>({ ...range, groupBy: ['value.country'], select }).toArray();
  return rows.reduce((sum, { values }) => sum + values.matches, 0);
}
