/** Follows "Coming from Kafka" from a real Kafka to FleetMQ and back, with the page's own mm2.properties. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { codec, headerText } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import kafkajs from 'kafkajs';
import { startKafka } from '../../../bench/peers/kafka.ts';
import { jvmWait, smallJvm, startConnect } from '../java/java.ts';
import type { Suite } from '../suite.ts';
import { run } from '../tools.ts';
import { checkWayBack } from '../way-back.ts';

const page = new URL('../../../docs/using/coming-from-kafka.md', import.meta.url);
const topic = 'orders';
const partitions = [0, 1];
/** The offsets of the two clusters differ, because the source has deleted this many records of each partition. */
const deleted = 10;
/** Older than FleetMQ's default retention. */
const writtenAtMs = Date.now() - 10 * 86_400_000;
const cli = fileURLToPath(new URL('../../../apps/cli/src/main.ts', import.meta.url));

const recordsOf = (partition: number, from: number, to: number) =>
  Array.from({ length: to - from }, (_, index) => from + index).map((offset) => ({
    partition,
    key: `key ${offset}`,
    value: `order ${partition}/${offset}`,
    headers: { region: `region ${offset}` },
    timestamp: String(writtenAtMs + offset),
  }));

export const suite: Suite = {
  client: 'MirrorMaker 2 4.4.0',
  covers: 'A topic, its settings and its group offsets, copied from Kafka 4.4.0 and back',
  async run(context) {
    const { directory, startCluster, check } = context;
    await using stack = new AsyncDisposableStack();
    const { address, fleet } = await startCluster();
    const source = await startKafka(join(directory, 'kafka'), smallJvm, ['log.retention.hours=720']);
    stack.use(source.server);
    const kafka = new kafkajs.Kafka({
      brokers: [source.address],
      logLevel: kafkajs.logLevel.NOTHING,
      retry: { retries: 10 },
    });
    const [admin, producer, aborter] = [
      kafka.admin(),
      kafka.producer(),
      kafka.producer({ transactionalId: 'aborter' }),
    ];
    for (const client of [admin, producer, aborter]) await stack.adopt(client, () => client.disconnect()).connect();
    const produce = (from: number, to: number) =>
      producer.send({ topic, messages: partitions.flatMap((partition) => recordsOf(partition, from, to)) });
    const everywhere = (offset: number) => partitions.map((partition) => ({ partition, offset: String(offset) }));
    const commit = (groupId: string, offset: number) =>
      admin.setOffsets({ groupId, topic, partitions: everywhere(offset) });
    const fleetmq = (command: string) => run(process.execPath, [cli, ...command.split(' '), '--url', fleet.url]);
    const lagsOf = async (group: string) => (await fleet.client.admin.groups.describe(group)).lags;
    const read = (options = {}) =>
      Array.fromAsync(
        fleet.client.consumer({
          topic,
          from: 'earliest',
          until: 'end',
          key: codec.string,
          value: codec.string,
          ...options,
        }),
      );

    const settings = {
      'segment.ms': '86400000',
      'min.cleanable.dirty.ratio': '0.1',
      'compression.type': 'lz4',
      'max.compaction.lag.ms': '604800000',
      'max.message.bytes': '10000000',
    };
    const configEntries = Object.entries(settings).map(([name, value]) => ({ name, value }));
    await admin.createTopics({
      topics: [{ topic, numPartitions: partitions.length, configEntries }],
      waitForLeaders: false,
    });
    await waitFor('the topic in Kafka', () => admin.fetchTopicOffsets(topic), jvmWait);
    await produce(0, 100);
    await admin.deleteTopicRecords({ topic, partitions: everywhere(deleted) });
    await commit('billing', 100);
    await commit('lagging', 60);

    await fleetmq('cluster alter -c retention.ms=30d -c max.message.bytes=3MiB');
    const [[, properties], [, wayBack]] = readFileSync(page, 'utf8').matchAll(/```properties\n(.*?)```/gs);
    const local = properties.replace('kafka:9092', source.address).replace('fleetmq:7600', address);
    const mirrorMaker = stack.use(await startConnect(directory, 'mirror.MirrorMaker', local));

    await check(
      'old and new committed records arrive with their partitions, keys, headers and timestamps',
      async () => {
        await waitFor('the old records', async () => (await read()).length >= 2 * (100 - deleted), jvmWait);
        const transaction = await aborter.transaction();
        await transaction.send({ topic, messages: partitions.map((partition) => ({ partition, value: 'aborted' })) });
        await transaction.abort();
        // MirrorMaker translates an offset only if it has noted an earlier one, as it has by now.
        const midway = (await produce(100, 120)).map(({ partition, baseOffset }) => {
          return { partition, offset: String(Number(baseOffset) + 10) };
        });
        await admin.setOffsets({ groupId: 'lagging', topic, partitions: midway });
        await waitFor('the new records', async () => (await read()).length >= 2 * (120 - deleted), jvmWait);
        const copies = (await read())
          .map(({ partition, key, value, headers, timestampMs }) => ({
            partition,
            key,
            value,
            headers: { region: headerText({ headers }, 'region') },
            timestamp: String(timestampMs),
          }))
          .sort((left, right) => left.partition - right.partition);
        assert.deepEqual(
          copies,
          partitions.flatMap((partition) => recordsOf(partition, deleted, 120)),
        );
      },
    );
    await check('the settings are copied', async () => {
      const { config } = (await fleet.client.admin.topics.describe(topic)).topic;
      assert.partialDeepStrictEqual(config, settings);
    });
    await check("a large record is copied and compressed, and the page's check shows that", async () => {
      const value = Buffer.alloc(1_500_000, 'x');
      // Every partition gets one, because the aborted transaction's marker may otherwise be its last offset.
      await producer.send({ topic, messages: partitions.map((partition) => ({ partition, value })) });
      const ends = await admin.fetchTopicOffsets(topic);
      const isCopied = async () => {
        const progress = await fleetmq('topic values mm2-offsets.kafka.internal');
        return ends.every(({ partition, high }) =>
          new RegExp(`"partition":${partition},.*"offset":${Number(high) - 1}}`).test(progress),
        );
      };
      await waitFor('the copy to reach the end', isCopied, jvmWait);
      const logs = await fleet.client.admin.listOffsets(topic, 'latest', { sizes: true });
      assert.ok(logs.every(({ sizeBytes }) => sizeBytes < value.length / 10));
    });
    await check('a group that has caught up continues with the next record', async () => {
      await admin.setOffsets({ groupId: 'billing', topic, partitions: await admin.fetchTopicOffsets(topic) });
      await waitFor(
        'no lag',
        async () => (await lagsOf('billing')).filter(({ lag }) => lag === 0n).length === 2,
        jvmWait,
      );
      await waitFor('the lagging group', async () => (await lagsOf('lagging')).length === 2, jvmWait);
      assert.match(await fleetmq('group describe billing'), /orders/);
      await mirrorMaker[Symbol.asyncDispose]();
      await fleet.client.producer().send(topic, 'after the switch');
      assert.deepEqual(
        (await read({ group: 'billing' })).map(({ value }) => value),
        ['after the switch'],
      );
    });
    await check('MirrorMaker creates no topic in Kafka', async () => {
      assert.deepEqual(
        (await admin.listTopics()).filter((name) => !name.startsWith('__')),
        [topic],
      );
    });
    await check('a group that lags skips no record', async () => {
      const offsets = (await lagsOf('lagging')).map(({ committedOffset }) => committedOffset);
      assert.ok(
        offsets.length === 2 && offsets.every((offset) => offset > 0 && offset <= 110 - deleted),
        String(offsets),
      );
    });
    await checkWayBack(context, fleet, kafka, local + wayBack);
  },
};
