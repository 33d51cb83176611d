/**
 * The `groups` suite measures the cost of transactions, idempotence and offset commits, and how long consumers wait
 * when a member joins or leaves. Each round measures FleetMQ and Kafka in turn.
 */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { formatCount, formatNumber, formatSpread, type Table } from '../page.ts';
import type { PartOptions } from '../parts/part.ts';
import type { PartResult } from '../parts/report.ts';
import type { PartSuite } from '../parts/suite.ts';
import { say } from '../say.ts';
import { median } from '../statistics.ts';
import { transactionRecords } from './client.ts';
import type { MemoryFigures } from './memory.ts';
import type { Pauses } from './rebalance.ts';
import { type GroupSystem, withSystems } from './systems.ts';
import { runJob } from './worker.ts';

const seconds = 2;
const produceSize = 100;
const memoryTimeoutMs = 300_000;

export const groupsSuite: PartSuite = {
  name: 'groups',
  parts: {
    transactions: measureTransactions,
    produce: measureProduce,
    commits: measureCommits,
    rebalance: measureRebalances,
    memory: measureMemory,
  },
};

/** One system's results. `values` has a list per column, with one value per round. */
interface Row {
  readonly title: string;
  readonly durability: string;
  readonly values: readonly (readonly number[])[];
}

type Measure = (system: GroupSystem, topic: string) => Promise<readonly number[]>;

/** Alternates between the systems, so that drift affects them equally. */
async function inTurn({ folder, runs }: PartOptions, measure: Measure): Promise<readonly Row[]> {
  return await withSystems(folder, async (systems) => {
    const results = systems.map((): (readonly number[])[] => []);
    for (let round = 0; round < runs; round++) {
      for (const [index, system] of systems.entries()) {
        const values = await measureOrSay(system, () => measure(system, `round-${round}`));
        if (values !== undefined) results[index]?.push(values);
      }
    }
    return systems.map(({ title, durability }, index) => {
      const rounds = results[index] ?? [];
      return {
        title,
        durability,
        values: (rounds[0] ?? []).map((_, column) => rounds.map((all) => all[column] ?? Number.NaN)),
      };
    });
  });
}

/** A system that fails is omitted and sets the exit code to 1. The others are still measured. */
async function measureOrSay(
  { title }: GroupSystem,
  measure: () => Promise<readonly number[]>,
): Promise<readonly number[] | undefined> {
  try {
    const values = await measure();
    say(`  ${title}: ${values.map(formatNumber).join(', ')}`);
    return values;
  } catch (error) {
    say(`  ${title} has failed: ${(error as Error).message}`);
    process.exitCode = 1;
    return undefined;
  }
}

function tableOf(title: string, columns: readonly string[], rows: readonly Row[], note: string): PartResult {
  const cells = rows.map(({ title: system, durability, values }) => {
    return [system, durability, ...columns.map((_, column) => formatSpread(values[column] ?? [Number.NaN]))];
  });
  const table: Table = { title, columns: ['', 'what an answer is worth', ...columns], rows: cells, note };
  return { figures: rows, tables: [table] };
}

async function measureTransactions(options: PartOptions): Promise<PartResult> {
  const rows = await inTurn(options, async ({ spec }, topic) => {
    const values: number[] = [];
    for (const records of [1, 100]) {
      const job = {
        what: 'transactions',
        topic: `${topic}-of-${records}`,
        seconds: seconds * options.scale,
        records,
      } as const;
      const { perSecond, p99 } = await runJob(spec, job);
      values.push(perSecond, p99);
    }
    return values;
  });
  const columns = ['of 1 record, per s', 'p99 ms', 'of 100 records, per s', 'p99 ms'];
  return tableOf(
    'Transactions',
    columns,
    rows,
    'One producer, one transaction after the other, records of 100 B to one partition.',
  );
}

async function measureProduce(options: PartOptions): Promise<PartResult> {
  const rows = await inTurn(options, async ({ spec }, topic) => {
    const rates: number[] = [];
    for (const mode of ['plain', 'idempotent', 'transactional'] as const) {
      const job = {
        what: 'produce',
        topic: `${topic}-${mode}`,
        seconds: seconds * options.scale,
        mode,
        size: produceSize,
      } as const;
      rates.push(await runJob(spec, job));
    }
    const [plain = Number.NaN, idempotent = Number.NaN, transactional = Number.NaN] = rates;
    return [plain, idempotent, idempotent / plain, transactional, transactional / plain];
  });
  const columns = ['plain, records/s', 'idempotent, records/s', 'to plain', 'in transactions, records/s', 'to plain'];
  const note = `Records of ${produceSize} B to one partition, acknowledged by all; transactions of ${formatCount(transactionRecords)} records, one after the other.`;
  return tableOf('What idempotence and transactions cost a producer', columns, rows, note);
}

async function measureCommits(options: PartOptions): Promise<PartResult> {
  const rows = await inTurn(options, async ({ spec }, topic) => {
    const values: number[] = [];
    for (const callers of [1, 16]) {
      const job = {
        what: 'commits',
        topic: `${topic}-by-${callers}`,
        seconds: seconds * options.scale,
        callers,
      } as const;
      values.push((await runJob(spec, job)).perSecond);
    }
    return values;
  });
  const note =
    'The only member of a group commits an offset of one partition: one call after the other, and 16 at a time.';
  return tableOf('Offset commits', ['one at a time, per s', '16 at a time, per s'], rows, note);
}

async function measureRebalances(options: PartOptions): Promise<PartResult> {
  const rows = await inTurn(options, async ({ spec }, topic) => {
    const { join, leave } = await runJob(spec, { what: 'rebalance', topic, seconds: 0 });
    const figures = ({ moved, stayed }: Pauses): number[] => [median(moved), Math.max(...moved), Math.max(...stayed)];
    return [...figures(join), ...figures(leave)];
  });
  const columns = ['joins: moved, median', 'moved, longest', 'stayed, longest'];
  const note =
    'In ms: the longest time without a record of a partition, while a fourth member joins three that share 12 partitions, and while it leaves again. ' +
    'Each partition gets a record every 20 ms. Groups of KIP-848 on both sides, with the heartbeats that the servers ask for: FleetMQ every second, Kafka every five.';
  return tableOf(
    'A member joins, and leaves',
    [...columns, ...columns.map((each) => each.replace('joins', 'leaves'))],
    rows,
    note,
  );
}

async function measureMemory({ runs }: PartOptions): Promise<PartResult> {
  const program = fileURLToPath(new URL('./memory.ts', import.meta.url));
  const figures: MemoryFigures[] = [];
  for (let round = 0; round < runs; round++) {
    const parameters = ['--expose-gc', '--disable-warning=ExperimentalWarning', program];
    const { stdout } = await promisify(execFile)(process.execPath, parameters, { timeout: memoryTimeoutMs });
    figures.push(JSON.parse(stdout) as MemoryFigures);
  }
  const row = (title: string, of: (each: MemoryFigures) => number): string[] => [
    title,
    formatSpread(figures.map(of), formatCount),
  ];
  const table: Table = {
    title: 'Memory of a coordinator',
    columns: ['FleetMQ', 'bytes of heap'],
    rows: [row('a member', (each) => each.perMember), row('an open transaction', (each) => each.perOpenTransaction)],
    note: 'After a full collection, over 1,800 of them in a broker: members in groups of 100, which share 100 partitions; transactions with one record each.',
  };
  return { figures, tables: [table] };
}
