/** Copies the same topics from Kafka into FleetMQ, with `fleetmq import kafka` and with MirrorMaker 2 in turn. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Client, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import type { AppCase } from '../apps/app-case.ts';
import { settleDisk } from '../page-cache.ts';
import { startKafka } from '../peers/kafka.ts';
import { type MirrorMaker, startMirrorMaker } from '../peers/mirror-maker.ts';
import { kafkaVersion } from '../peers/provision.ts';
import type { Row } from '../results.ts';
import type { SingleNode } from '../targets/single-node.ts';
import { ImportCommand } from './import-command.ts';
import { runTool } from './throughput.ts';

const partitions = 4;
const backlogs = [
  { name: '100 B, uncompressed', topic: 'small', bytes: 100, records: 1_500_000, compression: 'none' },
  { name: '1 KiB, zstd', topic: 'compressed', bytes: 1024, records: 300_000, compression: 'zstd' },
];
type Backlog = (typeof backlogs)[number];

export const importRate: AppCase<SingleNode, Row> = {
  name: 'import',
  method:
    'Kafka has 1.5 million records of 100 B and 300,000 of 1 KiB with zstd, in four partitions and default batches. ' +
    'The import is a new process each time, and is timed from its plan until it has opened the topic and exited, with `--settle 1ms`. ' +
    'MirrorMaker stays in one JVM, which an extra round warms up, and is timed from when all of its tasks have delivered records. ' +
    'It has a task per partition, 512 KiB batches and the same compression, and translates no offsets.',
  async prepare({ target: { url }, folder, stack, scale, onPeer }) {
    const { server, address } = await startKafka(join(folder, 'kafka'));
    stack.use(server);
    onPeer?.('Kafka', kafkaVersion());
    const scaled = backlogs.map((backlog) => ({ ...backlog, records: Math.ceil(backlog.records * scale) }));
    for (const backlog of scaled) await fill(address, folder, backlog);
    const mirrorMaker = stack.use(await startMirrorMaker(folder, address, new URL(url).host));
    const client = stack.use(await connect({ url }));
    return async () => {
      const rows: Row[] = [];
      for (const backlog of scaled) {
        const { perSecond: value, peakMb } = await measureImport(client, url, address, backlog);
        await settleDisk(folder);
        const baseline = await measureMirror(client, mirrorMaker, backlog);
        await settleDisk(folder);
        const title = `Import of ${backlog.name}`;
        rows.push(
          { title: `${title}, against MirrorMaker`, unit: 'records/s', value, baseline, target: { atLeast: 1 } },
          { title: `${title}, peak memory`, unit: 'MB', values: { Command: peakMb } },
        );
      }
      return rows;
    };
  },
};

/** The values are JSON events with a random ID each, so they compress as logs do. */
async function fill(address: string, folder: string, { topic, bytes, records, compression }: Backlog): Promise<void> {
  const event = (id: string): string => {
    const digest = createHash('sha256').update(id).digest('hex').slice(0, 16);
    return JSON.stringify({ id: digest, level: 'info', path: `/items/${id}`, status: 200, agent: 'Mozilla/5.0' });
  };
  const value = (index: number): string =>
    Array.from({ length: Math.ceil(bytes / 80) }, (_, part) => event(`${index}/${part}`))
      .join()
      .slice(0, bytes);
  const file = join(folder, `${topic}.txt`);
  writeFileSync(file, Array.from({ length: 20_000 }, (_, index) => value(index)).join('\n'));
  const common = ['--bootstrap-server', address, '--topic', topic];
  await runTool('TopicCommand', [...common, '--create', '--partitions', String(partitions)]);
  const flags = `--num-records ${records} --throughput -1 --command-property compression.type=${compression}`;
  await runTool('ProducerPerformance', [...common, '--payload-file', file, ...flags.split(' ')]);
}

async function endsOf({ admin }: Client, topic: string): Promise<number[]> {
  return (await admin.listOffsets(topic, 'latest')).map(({ offset }) => Number(offset));
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

async function measureImport(client: Client, url: string, address: string, { topic, records }: Backlog) {
  const args = ['--url', url, '--bootstrap-server', address, '--topic', topic, '--settle', '1ms'];
  await using command = new ImportCommand(args);
  await command.untilNotice('starting');
  const startMs = performance.now();
  await command.untilSuccess();
  const perSecond = (1_000 * records) / (performance.now() - startMs);
  assert.equal(sum(await endsOf(client, topic)), records);
  await client.admin.topics.delete(topic);
  return { perSecond, peakMb: command.peakMb };
}

/** Returns the records per second. */
async function measureMirror(client: Client, mirrorMaker: MirrorMaker, backlog: Backlog): Promise<number> {
  const { topic, records, compression } = backlog;
  const countOnce = (what: string, holds: (ends: number[]) => boolean): Promise<number> => {
    const probe = async () => {
      const ends = await endsOf(client, topic);
      return holds(ends) && sum(ends);
    };
    return waitFor(what, probe, { timeoutMs: 180_000, intervalMs: 25 });
  };
  await client.admin.topics.create(topic, { partitions });
  const stop = await mirrorMaker.copy(topic, partitions, compression);
  const early = await countOnce("MirrorMaker's first records", (ends) => ends.every((end) => end > 0));
  const startMs = performance.now();
  const copied = await countOnce("MirrorMaker's last records", (ends) => sum(ends) >= records);
  const elapsedMs = performance.now() - startMs;
  await stop();
  await client.admin.topics.delete(topic);
  assert.equal(copied, records);
  assert.ok(early < records, 'MirrorMaker finished before the clock started, so raise --scale');
  return (1_000 * (records - early)) / elapsedMs;
}
