/** Fetch, ListOffsets and DeleteRecords, on logs that grow, shrink, are compacted and are recreated. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DeleteRecords, DescribeLogDirs, Fetch, ListOffsets, Metadata, Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import {
  batchesIn,
  compareRecords,
  consume,
  deliver,
  fetchEntry,
  fetchOnce,
  gzip,
  produce,
  produceRequest,
  someBatch,
  someRecords,
} from '../records.ts';
import { range } from '../session.ts';
import { createTopic, deleteTopics, endOffsets, listOffsetsRequest, missingTopic, timeoutMs } from '../topics.ts';

/** The special timestamps of ListOffsets, each with the version that introduced it. */
const positions = {
  latest: [-1n, 1],
  earliest: [-2n, 1],
  newest: [-3n, 7],
  'earliest local': [-4n, 8],
  'latest tiered': [-5n, 9],
};

function deleteRecords(s, { name, partitions }, offset) {
  const topics = [
    { name, partitions: partitions.map((partitionIndex) => ({ partitionIndex, offset: BigInt(offset) })) },
  ];
  return s.call(DeleteRecords, { topics, timeoutMs });
}

async function listOffsets(s, topic) {
  const byTime = {
    'by time': [BigInt(s.nowMs - s.int(-1, 51)), 1],
    'time zero': [0n, 1],
    'last time': [2n ** 63n - 1n, 1],
  };
  await s.each({ ...positions, ...byTime }, ([timestamp, since]) =>
    s.call(ListOffsets, listOffsetsRequest(topic, timestamp, s.int(0, 1)), s.version(ListOffsets, since)),
  );
}

export async function history(s) {
  const topic = await createTopic(s, 3);
  for (const _ of range(60)) {
    const index = s.int(0, 1);
    const offset = s.int(0, (await endOffsets(s, topic))[index] + 1);
    const write = () => produce(s, topic, index, someBatch(s));
    await s.pick(
      write,
      write,
      () => compareRecords(s, topic, index, { from: offset }),
      () => deleteRecords(s, { ...topic, partitions: [0] }, s.pick(offset, offset >> 1, -1)),
      () => s.call(ListOffsets, listOffsetsRequest({ ...topic, partitions: [1] }, BigInt(s.nowMs - s.int(-1, 20)))),
    )();
  }
  await listOffsets(s, { ...topic, partitions: [1, 2] });
  await s.case('truncated', () => listOffsets(s, { ...topic, partitions: [0] }));
}

export async function entries(s) {
  const topic = await createTopic(s, 2);
  await produce(s, topic, 0, someBatch(s));
  await s.each(
    {
      'no partitions': { ...topic, partitions: [] },
      'repeated partition': { ...topic, partitions: [0, 1, 0] },
      'missing partitions': { ...topic, partitions: [-1, 0, 2, 2 ** 31 - 1] },
      'missing topic': { ...missingTopic, partitions: [0] },
      'invalid name': { ...missingTopic, name: s.pick('a b', 'x'.repeat(250)), partitions: [0] },
    },
    async (entry) => {
      await fetchOnce(s, { topics: [fetchEntry(entry, entry.partitions)] });
      await s.call(ListOffsets, listOffsetsRequest(entry));
      await s.call(DescribeLogDirs, { topics: [{ topic: entry.name, partitions: entry.partitions }] });
      await deleteRecords(s, entry, 0);
    },
  );
  await s.each(
    { 'negative offset': s.pick(-2n, -(2n ** 63n)), 'huge offset': s.pick(2n ** 53n, 2n ** 63n - 1n) },
    async (fetchOffset) => {
      await fetchOnce(s, { topics: [fetchEntry(topic, [0], { fetchOffset })] });
      await deleteRecords(s, topic, fetchOffset);
    },
  );
  await s.each(
    {
      'no topics': { topics: [] },
      'repeated topic': { topics: [fetchEntry(topic, [0]), fetchEntry(topic, [1])] },
      'negative wait': { maxWaitMs: -1, minBytes: -1 },
      'longest wait': { maxWaitMs: 2 ** 31 - 1, minBytes: 1 },
      'unreachable minimum': { maxWaitMs: 20, minBytes: 2 ** 31 - 1 },
      'error ends the wait': {
        maxWaitMs: 600_000,
        minBytes: 1,
        topics: [fetchEntry(topic, [1]), fetchEntry(topic, [0], { fetchOffset: 99n })],
      },
      'new session': { sessionEpoch: 0 },
      'unknown session': { sessionId: 7, sessionEpoch: 1 },
      'closed session': { sessionId: 7, sessionEpoch: -1 },
      'leader epoch': { topics: [fetchEntry(topic, [0], { currentLeaderEpoch: s.int(0, 1) })] },
    },
    (fields) => fetchOnce(s, { topics: [fetchEntry(topic, [0, 1])], ...fields }),
  );
  await s.case('unknown position', () => s.call(ListOffsets, listOffsetsRequest(topic, -9n)));
  await s.case('position of a later version', () => s.call(ListOffsets, listOffsetsRequest(topic, -3n), s.int(1, 6)));
}

/** The servers split records into batches differently, so this compares the promises of KIP-74 instead of sizes. */
export async function sizeLimits(s) {
  const topic = await createTopic(s, 4);
  const recordsPerBatch = 3;
  for (const index of range(24)) {
    const records = someRecords(s, recordsPerBatch).map((record) => ({
      ...record,
      value: Buffer.alloc(s.pick(0, 100, 2_000)),
    }));
    await produce(s, topic, index % 4, kafkaBatch(records, { compression: s.pick(undefined, gzip) }));
  }
  for (const _ of range(20)) {
    const [maxBytes, partitionMaxBytes] = range(2).map(() =>
      s.pick(0, 1, s.int(60, 6_000), s.int(60, 6_000), 2 ** 31 - 1),
    );
    const from = s.int(0, 17);
    const topics = [fetchEntry(topic, topic.partitions, { partitionMaxBytes, fetchOffset: BigInt(from) })];
    await s.call(Fetch, { maxBytes, topics }, s.version(Fetch), ({ responses }) => {
      const partitions = responses.flatMap((each) => each.partitions);
      const filled = partitions.filter(({ records }) => !batchesIn(records).next().done);
      const sizes = filled.map(({ records }) => records.length);
      const counts = filled.map((partition) => deliver(partition, from).records.length);
      const isOneBatch = ([count = 0, ...others]) => count <= recordsPerBatch && others.length === 0;
      return {
        partitions: partitions.map(({ partitionIndex, errorCode }) => ({ partitionIndex, errorCode })),
        makesProgress: counts.some((count) => count > 0),
        keepsTotalLimit: sizes.reduce((sum, size) => sum + size, 0) <= maxBytes || isOneBatch(counts),
        keepsPartitionLimit: isOneBatch(counts.filter((_, index) => sizes[index] > partitionMaxBytes)),
      };
    });
  }
}

export async function recreated(s) {
  const use = async (topic) => {
    for (const version of [s.int(3, 12), 13]) await produce(s, topic, 0, someBatch(s), { version });
    for (const version of [s.int(4, 12), s.int(13, 17)]) await compareRecords(s, topic, 0, { version });
    await s.call(ListOffsets, listOffsetsRequest(topic));
    await s.call(Metadata, { topics: [{ topicId: topic.topicId, name: null }] }, s.version(Metadata, 12));
  };
  const old = await createTopic(s, 2);
  await use(old);
  await deleteTopics(s, [old.name]);
  await s.case('deleted', () => use(old));
  const topic = await createTopic(s, 1, {}, old.name);
  await s.each({ 'old ID': old, 'new ID': topic }, use);
}

export async function compacted(s) {
  const topic = await createTopic(s, 1, { 'cleanup.policy': 'compact', 'segment.ms': '1000' });
  const records = someRecords(s, 40).map((record) => ({ ...record, key: `key ${s.int(0, 9)}` }));
  await produce(s, topic, 0, kafkaBatch(records));
  // The next write rolls the segment: by its timestamp in Kafka, and by the clock in FleetMQ.
  await sleep(1_100);
  await produce(s, topic, 0, kafkaBatch([{ key: 'last', value: '', timestampMs: s.nowMs + 2_000 }]));
  await s.until('compaction', async () => (await consume(s, topic, 0)).records.length <= 11, 200);
  for (const from of [0, s.int(1, 39), 40]) await compareRecords(s, topic, 0, { from });
  await listOffsets(s, topic);
  await deleteRecords(s, topic, 1);
}

export async function logAppendTime(s) {
  const topic = await createTopic(s, 1, { 'message.timestamp.type': 'LogAppendTime' });
  for (const [index, timestampMs] of [s.nowMs - 1_000, -1, 1, s.nowMs + 86_400_000].entries()) {
    const batch = kafkaBatch(someRecords(s, 2).map((record) => ({ ...record, timestampMs })));
    const { responses } = await s.send(Produce, produceRequest(topic, 0, batch), s.version(Produce));
    const [{ errorCode, logAppendTimeMs }] = responses[0].partitionResponses;
    const { records } = await consume(s, topic, 0, { from: 2 * index, version: s.version(Fetch) });
    const [found] = (await s.send(ListOffsets, listOffsetsRequest(topic, logAppendTimeMs))).topics[0].partitions;
    s.observe(
      'append time',
      {
        errorCode,
        isCurrent: logAppendTimeMs >= s.nowMs && logAppendTimeMs <= Date.now() + 1_000,
        isIndexed: found.timestamp === logAppendTimeMs,
        records: records.map((record) => ({ ...record, timestampMs: record.timestampMs - Number(logAppendTimeMs) })),
      },
      { timestampMs },
    );
  }
}
