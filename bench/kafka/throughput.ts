/** Runs Kafka's producer and consumer performance tools against FleetMQ and Kafka in turn. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { AppCase, AppContext, Comparison, Round } from '../apps/app-case.ts';
import { settleDisk } from '../page-cache.ts';
import { startKafka } from '../peers/kafka.ts';
import { kafkaJars, kafkaVersion } from '../peers/provision.ts';
import { measurePair } from '../rounds.ts';
import { compareRates, type Rate, withServerCpu } from '../server-cpu.ts';
import type { Target } from '../targets/target.ts';
import { warmUp } from '../warm-up.ts';

type Tool = (name: string, flags: string) => Promise<string>;
type Run = () => Promise<Rate & Pick<Comparison, 'title' | 'target'>>;
type Node = Target & { readonly url: string };

/** One of the two systems. */
interface Broker extends Pick<Target, 'processes'> {
  readonly address: string;
}

/** Creates a load's topics and records, and returns a function for each of its rows. */
type PrepareLoad = (broker: Broker, scale: number) => Promise<Run[]>;

const backlogs = [
  { name: '100 B', bytes: 100, records: 3_000_000 },
  { name: '1 KiB', bytes: 1024, records: 500_000 },
];
const producedRecords = 600_000;

export const throughput: AppCase<Node> = {
  name: 'throughput',
  method:
    'Topics have three partitions. The consumer reads 3 million records of 100 B or 500,000 of 1 KiB, half of which were ' +
    'written in 256 KiB batches. The producer writes 600,000 with default batches and `acks=all`, which only FleetMQ syncs. ' +
    'Each run of a tool starts a new JVM.',
  isWarm: true,
  prepare: (context) => compareLoads(context, [prepareReads, prepareWrites]),
};

export const producerTool: AppCase<Node> = {
  name: 'kafka-tool',
  method: "This is the producer's load from the `kafka` suite's `throughput`.",
  isWarm: true,
  prepare: (context) => compareLoads(context, [prepareWrites]),
};

async function compareLoads(context: AppContext<Node>, loads: readonly PrepareLoad[]): Promise<Round<Comparison>[]> {
  const prepareRuns = async (broker: Broker): Promise<Run[]> => {
    const runs: Run[] = [];
    for (const prepare of loads) runs.push(...(await prepare(broker, context.scale)));
    await settleDisk(context.folder);
    const candidates = runs.map((run) => [run]);
    return await warmUp(context, broker, 0, candidates);
  };
  const { server, address } = await startKafka(context.folder);
  const processes = [{ name: 'kafka', pid: context.stack.use(server).pid, isBroker: true }];
  context.onPeer?.('Kafka', kafkaVersion());
  const theirs = await prepareRuns({ processes, address });
  const ours = await prepareRuns({ processes: context.target.processes, address: new URL(context.target.url).host });
  const settled =
    (run: Run): Run =>
    () =>
      settleDisk(context.folder).then(run);
  return ours.map((run, index) => async (round) => {
    const [value, baseline] = await measurePair(round, settled(run), settled(theirs[index] as Run));
    const row = { title: `${value.title} against Kafka's default`, unit: 'records/s' };
    return compareRates({ ...row, ...(value.target && { target: value.target }) }, value, baseline);
  });
}

async function prepareReads(broker: Broker, scale: number): Promise<Run[]> {
  const runs: Run[] = [];
  for (const { name, bytes, records } of backlogs) {
    const tool = await createTopic(broker.address, `backlog-${bytes}`);
    const half = Math.ceil((records * scale) / 2);
    for (const settings of ['acks=all', 'acks=all batch.size=262144']) await produce(tool, half, bytes, settings);
    runs.push(async () => {
      const rate = await withServerCpu(broker, 2 * half, () => consume(tool, 2 * half));
      return { title: `Consume ${name}`, target: { atLeast: 0.75 }, ...rate };
    });
  }
  return runs;
}

async function prepareWrites(broker: Broker, scale: number): Promise<Run[]> {
  const tool = await createTopic(broker.address, 'written');
  const count = Math.ceil(producedRecords * scale);
  const run: Run = async () => {
    const rate = await withServerCpu(broker, count, () => produce(tool, count, 100, 'acks=all'));
    return { title: 'Produce 100 B', ...rate };
  };
  return [run];
}

/** Returns a function that runs a tool on the new topic. */
async function createTopic(address: string, topic: string): Promise<Tool> {
  const tool: Tool = (name, flags) =>
    runTool(name, ['--bootstrap-server', address, '--topic', topic, ...flags.split(' ')]);
  await tool('TopicCommand', '--create --partitions 3');
  return tool;
}

async function produce(tool: Tool, records: number, bytes: number, settings: string): Promise<number> {
  const flags = `--num-records ${records} --record-size ${bytes} --throughput -1 --command-property ${settings}`;
  const output = await tool('ProducerPerformance', flags);
  const [, sent, rate] = /^(\d+) records sent, ([\d.]+) records\/sec.*99\.9th/m.exec(output) ?? [];
  assert.equal(Number(sent), records, output);
  return Number(rate);
}

/** The rate leaves out the time that joining the group took. */
async function consume(tool: Tool, records: number): Promise<number> {
  const output = await tool('ConsumerPerformance', `--num-records ${records}`);
  const [names = [], values = []] = output.split('\n').map((line) => line.split(', '));
  const column = (name: string): number => Number(values[names.indexOf(name)]);
  assert.equal(column('data.consumed.in.nMsg'), records, output);
  return column('fetch.nMsg.sec');
}

export async function runTool(name: string, args: readonly string[]): Promise<string> {
  const flags = ['-Xmx512m', '-Duser.language=en', '-cp', join(await kafkaJars(), '*')];
  return (await promisify(execFile)('java', [...flags, `org.apache.kafka.tools.${name}`, ...args])).stdout;
}
