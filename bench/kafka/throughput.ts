/** Runs Kafka's producer and consumer performance tools against FleetMQ and Kafka in turn. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { AppCase, AppContext, Comparison } from '../apps/app-case.ts';
import { settleDisk } from '../page-cache.ts';
import { startKafka } from '../peers/kafka.ts';
import { kafkaJars, kafkaVersion } from '../peers/provision.ts';
import type { Target } from '../targets/target.ts';
import { warmUp } from '../warm-up.ts';

type Tool = (name: string, flags: string) => Promise<string>;
type Run = () => Promise<{ readonly title: string; readonly perSecond: number; readonly atLeast?: number }>;

const backlogs = [
  { name: '100 B', bytes: 100, records: 3_000_000 },
  { name: '1 KiB', bytes: 1024, records: 500_000 },
];
const producedRecords = 600_000;

export const throughput: AppCase<Target & { readonly url: string }> = {
  name: 'throughput',
  method:
    'Topics have three partitions. The consumer reads 3 million records of 100 B or 500,000 of 1 KiB, half of which were ' +
    'written in 256 KiB batches. The producer writes 600,000 with default batches and `acks=all`, which only FleetMQ syncs. ' +
    'Each run of a tool starts a new JVM.',
  isWarm: true,
  async prepare(context) {
    const { server, address } = await startKafka(context.folder);
    const processes = [{ name: 'kafka', pid: context.stack.use(server).pid, isBroker: true }];
    context.onPeer?.('Kafka', kafkaVersion());
    const theirs = await prepareRuns(context, { processes }, address);
    const ours = await prepareRuns(context, context.target, new URL(context.target.url).host);
    return async () => {
      const rows: Comparison[] = [];
      for (const [index, run] of ours.entries()) {
        const { title, perSecond: value, atLeast } = await run();
        const { perSecond: baseline } = await (theirs[index] as Run)();
        const target = atLeast !== undefined && { target: { atLeast } };
        rows.push({ title: `${title} against Kafka's default`, unit: 'records/s', value, baseline, ...target });
      }
      return rows;
    };
  },
};

async function prepareRuns(
  context: AppContext<Target>,
  target: Pick<Target, 'processes'>,
  address: string,
): Promise<Run[]> {
  const runs: Run[] = [];
  for (const { name, bytes, records } of backlogs) {
    const tool = await createTopic(address, `backlog-${bytes}`);
    const half = Math.ceil((records * context.scale) / 2);
    for (const settings of ['acks=all', 'acks=all batch.size=262144']) await produce(tool, half, bytes, settings);
    runs.push(async () => ({ title: `Consume ${name}`, perSecond: await consume(tool, 2 * half), atLeast: 0.75 }));
  }
  const tool = await createTopic(address, 'written');
  const count = Math.ceil(producedRecords * context.scale);
  runs.push(async () => ({ title: 'Produce 100 B', perSecond: await produce(tool, count, 100, 'acks=all') }));
  await settleDisk(context.folder);
  return await warmUp(
    context,
    target,
    0,
    runs.map((run) => [run]),
  );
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
