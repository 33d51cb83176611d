/**
 * The suite `load`: `fleetmq load` compared with `fleetmq produce` on the same file, and what a load costs the gateway
 * in memory and in stalls of its event loop. Cases alternate within each round, after a round that warms up.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { longestStallMs, probeStalls } from '../controllers/process-figures.ts';
import { formatCount, formatNumber, formatSpread } from '../page.ts';
import type { PartOptions } from '../parts/part.ts';
import type { PartResult } from '../parts/report.ts';
import type { PartSuite } from '../parts/suite.ts';
import { cpuSeconds, forgetPeak, peakMb } from '../processes.ts';
import { median } from '../statistics.ts';

export const loadSuite: PartSuite = { name: 'load', parts: { files } };

interface Case {
  readonly name: string;
  readonly records: number;
  readonly argsOf: (topic: string) => string[];
}

type Figures = Readonly<Record<'rate' | 'cpuMicros' | 'peakMb' | 'stallMs', number>>;

const cli = fileURLToPath(new URL('../../apps/cli/src/main.ts', import.meta.url));
const partitions = 3;

async function files({ folder, runs, scale }: PartOptions): Promise<PartResult> {
  mkdirSync(folder, { recursive: true });
  const records = Math.round(200_000 * scale) * 10;
  const ndjson = writeOrders(join(folder, 'large.ndjson'), records);
  const small = writeOrders(join(folder, 'small.ndjson'), records / 10);
  const csv = writeOrders(join(folder, 'large.csv'), records);
  const cases: Case[] = [
    { name: '`produce`', records, argsOf: (topic) => ['produce', topic, '-f', ndjson] },
    { name: '`load`, NDJSON', records, argsOf: (topic) => ['load', topic, ndjson] },
    { name: '`load`, a tenth of the file', records: records / 10, argsOf: (topic) => ['load', topic, small] },
    { name: '`load`, CSV', records, argsOf: (topic) => ['load', topic, csv] },
  ];
  probeStalls();
  await using fleet = await startTestFleet({ controllers: 1, brokers: 1, dataFolder: join(folder, 'data') });
  const figures = cases.map(({ name }) => ({ name, runs: [] as Figures[] }));
  for (let round = 0; round <= runs; round++) {
    for (const [index, each] of cases.entries()) {
      const measured = await measure(fleet, `orders-${round}-${index}`, each);
      if (round > 0) figures[index]?.runs.push(measured);
    }
  }
  const column = (index: number, name: keyof Figures): number[] => figures[index]?.runs.map((run) => run[name]) ?? [];
  const table = {
    title: `Loading ${formatCount(records)} records through a gateway`,
    columns: ['', 'Records/s', 'Ratio', 'Cluster CPU µs per record', 'Gateway peak MB', 'Longest gateway stall, ms'],
    rows: cases.map(({ name }, index) => [
      name,
      formatSpread(column(index, 'rate'), formatCount),
      formatNumber(median(column(index, 'rate')) / median(column(0, 'rate'))),
      ...(['cpuMicros', 'peakMb', 'stallMs'] as const).map((figure) => formatSpread(column(index, figure))),
    ]),
    note: `One broker and ${partitions} partitions. The time includes starting the command. \`produce\` does not check the JSON.`,
  };
  return { figures, tables: [table] };
}

async function measure({ client, processes, url }: TestFleet, topic: string, each: Case): Promise<Figures> {
  const gateway = processes.member('gateway');
  const cpu = (): number => processes.members.reduce((sum, member) => sum + cpuSeconds(member), 0);
  await client.admin.createTopic(topic, { partitions });
  await longestStallMs(gateway);
  forgetPeak(gateway);
  const [startMs, startCpu] = [performance.now(), cpu()];
  await promisify(execFile)(process.execPath, [cli, ...each.argsOf(topic), '--url', url]);
  const figures = {
    rate: (each.records * 1000) / (performance.now() - startMs),
    cpuMicros: ((cpu() - startCpu) * 1e6) / each.records,
    peakMb: peakMb(gateway),
    stallMs: await longestStallMs(gateway),
  };
  const ends = await client.admin.listOffsets(topic, 'latest');
  assert.equal(
    ends.reduce((sum, { offset }) => sum + Number(offset), 0),
    each.records,
  );
  await client.admin.deleteTopic(topic);
  return figures;
}

/** An order takes about 135 bytes as JSON. */
function writeOrders(path: string, count: number): string {
  const isCsv = path.endsWith('.csv');
  writeFileSync(path, isCsv ? `${Object.keys(orderOf(0)).join()}\n` : '');
  for (let first = 0; first < count; first += 10_000) {
    const orders = Array.from({ length: Math.min(10_000, count - first) }, (_, index) => orderOf(first + index));
    appendFileSync(
      path,
      orders.map((order) => `${isCsv ? Object.values(order).join() : JSON.stringify(order)}\n`).join(''),
    );
  }
  return path;
}

function orderOf(id: number): Record<string, unknown> {
  const at = new Date(1_700_000_000_000 + id * 37).toISOString();
  return {
    id,
    customer: `customer-${id % 9973}`,
    country: ['DE', 'US', 'JP'][id % 3],
    amount: (id % 50_000) / 100,
    paid: id % 7 > 0,
    status: 'shipped',
    at,
  };
}
