/** Gives FleetMQ and other systems the same loads in every round, and reports a column for each. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { AppContext, Round } from '../apps/app-case.ts';
import { forgetPeak, peakMb } from '../processes.ts';
import type { Measurement } from '../results.ts';
import { say } from '../say.ts';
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
  readonly loads: readonly (() => Promise<Outcome>)[];
}

const warmUpSeconds = 15;

export function kafkaPeer(nodes: number): Peer {
  return {
    name: 'Kafka',
    start: kafkaOf(nodes),
    entrances: { 'Kafka, default': 'default', 'Kafka, syncing': 'fsync' },
  };
}

export async function sideBySide(context: AppContext<Target>, setup: Setup): Promise<Round<Measurement>> {
  const columns: Column[] = [];
  for (const { name, start, entrances } of setup.peers) {
    const folder = join(context.folder, name);
    await mkdir(folder);
    const target = context.stack.use(await start(folder));
    context.onPeer?.(name, target.version);
    columns.push(...(await prepare(context, setup, target, entrances)));
  }
  columns.unshift(...(await prepare(context, setup, context.target, { FleetMQ: 'gateway' })));
  return () => measure(columns, setup.replication === 1 ? '' : ', three replicas');
}

async function prepare(
  context: AppContext<Target>,
  { works, replication }: Setup,
  target: Target,
  entrances: Peer['entrances'],
): Promise<Column[]> {
  const titles = Object.keys(entrances);
  say(`preparing ${titles.join(' and ')}`);
  const loads: Load<Outcome>[] = [];
  for (const entrance of Object.values(entrances))
    for (const work of works) loads.push(...(await work(context, { target, entrance, replication })));
  const fastest = await warmUp(context, target, warmUpSeconds, loads);
  return titles.map((title) => ({ title, target, loads: fastest.splice(0, loads.length / titles.length) }));
}

async function measure(columns: readonly Column[], suffix: string): Promise<Measurement[]> {
  const rows = new Map<string, Measurement>();
  for (const { title: column, target, loads } of columns) {
    const add = (title: string, unit: string, value: number, client?: string): void => {
      const { values, details } = rows.get(title) ?? {};
      rows.set(title, {
        title: title + suffix,
        unit,
        values: { ...values, [column]: value },
        details: { ...details, [column]: client },
      });
    };
    const brokers = target.processes.filter(({ isBroker }) => isBroker);
    for (const broker of brokers) forgetPeak(broker);
    for (const run of loads) {
      const { figures, unit, client } = await run();
      for (const [title, value] of Object.entries(figures)) add(title, unit, value, client);
    }
    add('Peak memory of a broker', 'MB', Math.max(...brokers.map(peakMb)));
  }
  return [...rows.values()];
}
