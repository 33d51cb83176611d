/** The second half of the `mirror-maker` suite: follows "Moving back to Kafka" with the topic that the first half has copied. */
import assert from 'node:assert/strict';
import { promisify } from 'node:util';
import { zstdDecompress } from 'node:zlib';
import { waitFor } from '@fleetmq/shared/testing/wait';
import type { TestFleet } from '@fleetmq/testkit';
import kafkajs from 'kafkajs';
import { jvmWait, startConnect } from './java/java.ts';
import type { SuiteContext } from './suite.ts';

const topic = 'orders';
const partitions = [0, 1];
/** Kafka refuses these, or would refuse old records because of them. */
const refused = {
  'retention.granularity': 'segment',
  'flush.policy': 'unsafe-interval',
  'flush.interval.ms': '500',
  'backup.enable': 'false',
  erasable: 'true',
  'schema.compatibility': 'backward',
  'schema.enforce': 'false',
  'segment.bytes': '65536',
  'message.timestamp.before.max.ms': '3600000',
  'message.format.version': '3.0',
};

/** Returns every committed record of a topic once there are `count`, by partition. */
async function readAll(kafka: kafkajs.Kafka, name: string, count: number) {
  const consumer = kafka.consumer({ groupId: `__reader-${name}`, maxWaitTimeInMs: 200 });
  const records: (kafkajs.KafkaMessage & { partition: number })[] = [];
  try {
    await consumer.subscribe({ topic: name, fromBeginning: true });
    await consumer.run({
      autoCommit: false,
      eachMessage: async ({ partition, message }) => void records.push({ partition, ...message }),
    });
    await waitFor(`${count} records of ${name}`, () => records.length >= count, jvmWait);
  } finally {
    await consumer.disconnect();
  }
  return records
    .map(({ partition, key, value, headers, timestamp }) => ({ partition, key, value, headers, timestamp }))
    .sort((left, right) => left.partition - right.partition);
}

export async function checkWayBack(
  { directory, check }: SuiteContext,
  { client, url }: TestFleet,
  kafka: kafkajs.Kafka,
  properties: string,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  let zstdBatches = 0;
  kafkajs.CompressionCodecs[kafkajs.CompressionTypes.ZSTD] = () => ({
    decompress(batch: Buffer) {
      zstdBatches++;
      return promisify(zstdDecompress)(batch);
    },
  });
  const fleet = new kafkajs.Kafka({ brokers: [new URL(url).host], logLevel: kafkajs.logLevel.NOTHING });
  const [admin, producer] = [kafka.admin(), fleet.producer({ transactionalId: 'way-back' })];
  for (const each of [admin, producer]) await stack.adopt(each, () => each.disconnect()).connect();
  const settingsOf = async (name: string) => {
    const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name }];
    const [{ configEntries }] = (await admin.describeConfigs({ resources, includeSynonyms: false })).resources;
    return Object.fromEntries(configEntries.map(({ configName, configValue }) => [configName, configValue]));
  };

  // Kafka would recompress the records with LZ4, which KafkaJS cannot read.
  await client.admin.topics.configure(topic, { remove: ['compression.type'] });
  await client.admin.topics.create('profiles', { config: { ...refused, 'cleanup.policy': 'compact,delete' } });
  await client.admin.topics.create('emails', { config: { 'cleanup.policy': 'queue', 'queue.attempts': '5' } });
  for (const ending of ['abort', 'commit'] as const) {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: partitions.map((partition) => ({ partition, value: ending })) });
    await transaction[ending]();
  }
  // The group belongs to FleetMQ's own client, and has caught up.
  const read = (options = {}) =>
    Array.fromAsync(client.consumer({ topic, from: 'earliest', until: 'end', ...options }));
  const all = await waitFor('the commit', async () => {
    const records = await read();
    return records.filter(({ value }) => Buffer.from(value).toString() === 'commit').length === 2 && records;
  });
  await read({ group: 'billing' });
  await admin.deleteTopics({ topics: [topic] });
  stack.use(await startConnect(directory, 'mirror.MirrorMaker', properties));

  await check('back: committed records arrive unchanged and compressed, including large ones', async () => {
    await waitFor('the topic in Kafka', () => admin.fetchTopicOffsets(topic), jvmWait);
    assert.deepEqual(await readAll(kafka, topic, all.length), await readAll(fleet, topic, all.length));
    assert.ok(zstdBatches > 0);
  });
  await check(
    "back: Kafka accepts a topic with FleetMQ's own settings, and gets the others and the defaults",
    async () => {
      const settings = await waitFor('profiles in Kafka', () => settingsOf('profiles'), jvmWait);
      const kept = { 'cleanup.policy': 'compact,delete', 'retention.ms': '2592000000', 'max.message.bytes': '3145728' };
      assert.partialDeepStrictEqual(settings, kept);
      assert.notEqual(settings['message.timestamp.before.max.ms'], refused['message.timestamp.before.max.ms']);
      const [, list] = /^config\.properties\.exclude = (.*)/m.exec(properties.replaceAll(/\\\n/g, ''));
      const excluded = new RegExp(`^(${list.split(/,\s*/).join('|')})$`);
      const described = await Promise.all(['profiles', 'emails'].map((name) => client.admin.topics.describe(name)));
      const names = described.flatMap(({ config }) => config.map(({ name }) => name));
      const unknown = names.filter((name) => !(name in settings) && !excluded.test(name));
      assert.deepEqual(unknown, []);
    },
  );
  await check(
    "back: a group that has caught up is at Kafka's end, and the page's check shows the progress",
    async () => {
      const ends = (await admin.fetchTopicOffsets(topic)).map(({ partition, high }) => `${partition}@${high}`).sort();
      const isAtEnd = async () => {
        const [{ partitions }] = await admin.fetchOffsets({ groupId: 'billing', topics: [topic] });
        return partitions.every(({ partition, offset }) => ends.includes(`${partition}@${offset}`));
      };
      await waitFor('the offsets of billing', isAtEnd, jvmWait);
      const isRecorded = async () => {
        const name = 'mm2-offsets.fleet.internal';
        const count = (await admin.fetchTopicOffsets(name)).reduce((sum, { high }) => sum + Number(high), 0);
        const progress = (await readAll(kafka, name, count)).map(({ key, value }) => `${key}${value}`).join('\n');
        return partitions.every((partition) => {
          const { offset } = all.findLast((record) => record.partition === partition);
          return new RegExp(`"partition":${partition},"topic":"${topic}".*"offset":${offset}}`).test(progress);
        });
      };
      await waitFor('the recorded progress', isRecorded, jvmWait);
    },
  );
  await check('back: queues and internal topics are left out', async () => {
    const ofKafkaOrMirrorMaker = /^(__consumer_offsets|__transaction_state|.*fleet.*internal|(fleet\.)?heartbeats)$/;
    const names = (await admin.listTopics()).filter((name) => !ofKafkaOrMirrorMaker.test(name));
    assert.deepEqual(names.sort(), [topic, 'profiles']);
  });
}
