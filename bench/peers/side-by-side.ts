/** Gives FleetMQ and other systems the same loads in turn, and reports a column for each. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { AppContext, Round } from '../apps/app-case.ts';
import { forgetPeak, peakMb } from '../processes.ts';
import type { Measurement } from '../results.ts';
import { measureInTurn } from '../rounds.ts';
import { say } from '../say.ts';
import { cpuRowOf } from '../server-cpu.ts';
import { untilIdle } from '../slices.ts';
import type { StartTarget, Target } from '../targets/target.ts';
import { type Load, warmUp } from '../warm-up.ts';
import { kafkaOf } from './kafka.ts';
import type { Outcome, Work } from './works.ts';

export interface Peer {
  readonly name: string;
  readonly start: StartTarget;
  /** The endpoint for each column's title. */
  readonly entrances: Readonly<Record<string, string>>;
}

interface Setup {
  readonly peers: readonly Peer[];
  readonly works: readonly Work[];
  readonly replication: 1 | 3;
}

interface Column {
  readonly title: string;
  readonly target: Target;
  /** The loads of each work, with the fastest client for each. */
  readonly works: readonly (readonly (() => Promise<Outcome>)[])[];
}

/** One system's entry in a row. */
interface Cell extends Omit<Measurement, 'values' | 'details'> {
  readonly column: string;
  readonly value: number;
  readonly client?: string;
}

const warmUpSeconds = 15;

export function kafkaPeer(nodes: number): Peer {
  return {
    name: 'Kafka',
    start: kafkaOf(nodes),
    entrances: { 'Kafka, default': 'default', 'Kafka, syncing': 'fsync' },
  };
}

/** Each work gets its own rounds, which keeps the measurements of a pair close in time. */
export async function sideBySide(context: AppContext<Target>, setup: Setup): Promise<Round<Measurement>[]> {
  const columns: Column[] = [];
  for (const { name, start, entrances } of setup.peers) {
    const folder = join(context.folder, name);
    await mkdir(folder);
    const target = context.stack.use(await start(folder));
    context.onPeer?.(name, target.version);
    columns.push(...(await prepare(context, setup, target, entrances)));
  }
  columns.unshift(...(await prepare(context, setup, context.target, { FleetMQ: 'gateway' })));
  const suffix = setup.replication === 1 ? '' : ', three replicas';
  return setup.works.map((_, work) => async (round) => {
    const cells = await measureInTurn(round, columns, (column) => measure(column, work, suffix));
    return rowsOf(cells.flat());
  });
}

async function prepare(
  context: AppContext<Target>,
  { works, replication }: Setup,
  target: Target,
  entrances: Peer['entrances'],
): Promise<Column[]> {
  const titles = Object.keys(entrances);
  say(`preparing ${titles.join(' and ')}`);
  const loadsByWork: Load<Outcome>[][] = [];
  for (const entrance of Object.values(entrances))
    for (const work of works) loadsByWork.push(await work(context, { target, entrance, replication }));
  const fastest = await warmUp(context, target, warmUpSeconds, loadsByWork.flat());
  const fastestByWork = loadsByWork.map((loads) => fastest.splice(0, loads.length));
  return titles.map((title) => ({ title, target, works: fastestByWork.splice(0, works.length) }));
}

/** Memory is reported for the first work only. */
async function measure({ title: column, target, works }: Column, work: number, suffix: string): Promise<Cell[]> {
  const cells: Cell[] = [];
  const brokers = target.processes.filter(({ isBroker }) => isBroker);
  for (const broker of brokers) forgetPeak(broker);
  for (const run of works[work] ?? []) {
    const { figures, unit, client, readServerUs } = await run();
    const own = Object.entries(figures).map(([title, value], index) => ({
      title: title + suffix,
      unit,
      column,
      value,
      client,
      ...(index > 0 && { isSecondary: true }),
    }));
    cells.push(...own);
    if (readServerUs !== undefined) cells.push({ ...cpuRowOf(own[0] as Cell), column, value: await readServerUs() });
  }
  await untilIdle(target);
  if (work === 0) {
    const value = Math.max(...brokers.map(peakMb));
    cells.push({
      title: `Peak memory of a broker during that load${suffix}`,
      unit: 'MB',
      isSecondary: true,
      column,
      value,
    });
  }
  return cells;
}

function rowsOf(cells: readonly Cell[]): Measurement[] {
  const rows = new Map<string, Measurement>();
  for (const { column, value, client, ...row } of cells) {
    const { values, details } = rows.get(row.title) ?? {};
    rows.set(row.title, { ...row, values: { ...values, [column]: value }, details: { ...details, [column]: client } });
  }
  return [...rows.values()];
}
