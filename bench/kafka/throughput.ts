/**
 * Runs Kafka's producer and consumer performance tools against FleetMQ and Kafka in turn, after a round that warms up.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { formatCount, formatNumber, formatSpread } from '../page.ts';
import type { PartOptions } from '../parts/part.ts';
import type { PartResult } from '../parts/report.ts';
import { startKafka } from '../peers/kafka.ts';
import { kafkaJars, kafkaVersion } from '../peers/provision.ts';
import { say } from '../say.ts';
import { median } from '../statistics.ts';
import { startSingleNode } from '../targets/single-node.ts';

interface System {
  readonly address: string;
  readonly topicFlags: readonly string[];
}

type SystemName = 'fleetmq' | 'syncing' | 'unsynced';

const partitions = 3;
const sizes = [
  { name: '100 B', bytes: 100, records: 3_000_000 },
  { name: '1 KiB', bytes: 1024, records: 500_000 },
];
const producers = [
  { name: 'default batches', settings: [] },
  { name: '256 KiB batches', settings: ['batch.size=262144'] },
];

export async function throughput({ folder, runs, scale }: PartOptions): Promise<PartResult> {
  mkdirSync(folder, { recursive: true });
  mkdirSync(join(folder, 'fleetmq'));
  await using fleet = await startSingleNode(join(folder, 'fleetmq'));
  const { server, address } = await startKafka(join(folder, 'kafka'));
  await using _kafka = server;
  const systems = Object.entries({
    fleetmq: { address: new URL(fleet.url).host, topicFlags: [] },
    syncing: { address, topicFlags: ['--config', 'flush.messages=1'] },
    unsynced: { address, topicFlags: [] },
  }) as [SystemName, System][];

  const figures: Record<string, Record<SystemName, number[]>> = {};
  for (let round = 0; round <= runs; round++) {
    for (const size of sizes) {
      const records = Math.round(size.records * scale * (round === 0 ? 0.2 : 1));
      for (const [name, system] of systems) {
        say(`round ${round} of ${runs}: ${size.name}, ${name}`);
        const rates = await measure(system, `${name}-${round}-${size.bytes}`, size.bytes, records);
        for (const [work, rate] of round === 0 ? [] : rates) {
          figures[`${size.name}, ${work}`] ??= { fleetmq: [], syncing: [], unsynced: [] };
          figures[`${size.name}, ${work}`]?.[name].push(rate);
        }
      }
    }
  }
  const table = {
    title: `Records/s with the performance tools of Kafka ${kafkaVersion()}`,
    columns: ['', 'FleetMQ', 'Kafka, syncing', 'Ratio', 'Kafka, default'],
    rows: Object.entries(figures).map(([name, { fleetmq, syncing, unsynced }]) => [
      name,
      formatSpread(fleetmq, formatCount),
      formatSpread(syncing, formatCount),
      formatNumber(median(fleetmq) / median(syncing)),
      formatSpread(unsynced, formatCount),
    ]),
    note: `\`fleetmq server\` and one Kafka node, with ${partitions} partitions. "Syncing" is \`flush.messages=1\`.`,
  };
  return { figures, tables: [table] };
}

/** Fills a new topic with each of the producers, and consumes it. Returns records/s by the name of the work. */
async function measure(system: System, topic: string, bytes: number, records: number): Promise<Map<string, number>> {
  const tool = (name: string, flags: string, ...more: readonly string[]): Promise<string> =>
    runTool(name, ['--bootstrap-server', system.address, '--topic', topic, ...flags.split(' '), ...more]);
  const rates = new Map<string, number>();
  await tool('TopicCommand', `--create --partitions ${partitions}`, ...system.topicFlags);
  for (const { name, settings } of producers) {
    const flags = `--num-records ${records} --record-size ${bytes} --throughput -1 --command-property acks=all`;
    const output = await tool('ProducerPerformance', flags, ...settings);
    const [, sent, rate] = /^(\d+) records sent, ([\d.]+) records\/sec.*99\.9th/m.exec(output) ?? [];
    assert.equal(Number(sent), records, output);
    rates.set(`produce in ${name}`, Number(rate));
  }
  const output = await tool('ConsumerPerformance', `--num-records ${producers.length * records}`);
  const [names = [], values = []] = output.split('\n').map((line) => line.split(', '));
  const column = (name: string): number => Number(values[names.indexOf(name)]);
  assert.equal(column('data.consumed.in.nMsg'), producers.length * records, output);
  // This rate leaves out the time that joining the group took.
  rates.set('consume', column('fetch.nMsg.sec'));
  await tool('TopicCommand', '--delete');
  return rates;
}

async function runTool(name: string, args: readonly string[]): Promise<string> {
  const flags = ['-Xmx512m', '-Duser.language=en', '-cp', join(await kafkaJars(), '*')];
  return (await promisify(execFile)('java', [...flags, `org.apache.kafka.tools.${name}`, ...args])).stdout;
}
