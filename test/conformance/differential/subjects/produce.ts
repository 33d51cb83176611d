/** Produce requests at and beyond the limits of the batch format. */
import { Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch, sealBatch } from '@fleetmq/kafka/testing/batches';
import { at, attribute, compareRecords, gzip, produce, produceRequest, someBatch, zstd } from '../records.ts';
import { range } from '../session.ts';
import { createTopic, endOffsets, missingTopic, timeoutMs } from '../topics.ts';

/** Writes each batch to a partition of its own, and compares what was stored. */
async function writeEach(s, batches, settings = {}) {
  const topic = await createTopic(s, Object.keys(batches).length, settings);
  await s.each(batches, async (batch, index) => {
    await produce(s, topic, index, batch);
    await compareRecords(s, topic, index, { partitionMaxBytes: 2 ** 23 });
  });
}

const batchOf = (s, records, options = {}) =>
  kafkaBatch(
    records.map((record) => ({ key: 'k', value: 'v', timestampMs: s.nowMs, ...record })),
    options,
  );

export async function malformed(s) {
  const good = () => batchOf(s, [{}, {}, {}]);
  const changed = (position, width, value) => {
    const batch = good();
    batch.writeIntBE(value, position, width);
    return position > at.crc ? sealBatch(batch) : batch;
  };
  await writeEach(s, {
    'no bytes': Buffer.alloc(0),
    'no records': kafkaBatch([]),
    'two batches': Buffer.concat([good(), good()]),
    truncated: good().subarray(0, s.int(1, good().length - 1)),
    'bytes after the batch': Buffer.concat([good(), Buffer.alloc(s.int(1, 11))]),
    'bytes after the records': sealBatch(Buffer.concat([good(), Buffer.alloc(3)])),
    'wrong checksum': changed(at.crc, 4, 1),
    'negative length': changed(at.length, 4, -1),
    'old magic': changed(at.magic, 1, s.int(0, 1)),
    'future magic': changed(at.magic, 1, 3),
    'base offset': changed(4, 4, 5),
    'wrong count': changed(at.count, 4, s.pick(-1, 0, 2, 4, 2 ** 31 - 1)),
    'wrong last offset': changed(at.lastOffsetDelta, 4, s.pick(-1, 1, 3)),
    'wrong newest timestamp': changed(at.maxTimestamp, 4, 0),
    'wrong record length': changed(at.records, 1, s.pick(1, 2, 126)),
    'unknown codec': changed(at.attributes, 2, s.int(5, 7)),
    'invalid compressed data': changed(at.attributes, 2, s.int(1, 3)),
    'control flag': changed(at.attributes, 2, attribute.control),
    'append time flag': changed(at.attributes, 2, attribute.logAppendTime),
    'transactional flag': changed(at.attributes, 2, attribute.transactional),
    'null header name': batchOf(s, [{ headers: [[null, null]] }]),
    'header name that is not UTF-8': batchOf(s, [{ headers: [[Buffer.of(0xff), null]] }]),
    'negative sequence': batchOf(s, [{}], { producerId: 1n, producerEpoch: 0, baseSequence: -1 }),
  });
}

export async function boundaries(s) {
  const headers = (count) => batchOf(s, [{ headers: range(count).map((index) => [`h${index}`, null]) }]);
  const zeros = (length, options = {}) => batchOf(s, [{ value: Buffer.alloc(length) }], options);
  const ofSize = (size) => zeros(2 * size - 80 - zeros(size - 80).length);
  await writeEach(s, {
    'many headers': headers(s.pick(1_001, 100_000)),
    'over 100,000 headers': headers(100_001),
    'long header name': batchOf(s, [{ headers: [['h'.repeat(s.pick(256, 40_000)), null]] }]),
    'long key': batchOf(s, [{ key: Buffer.alloc(200_000) }]),
    'many records': batchOf(s, range(s.int(1_001, 3_000)), { compression: gzip }),
    'over 4 MiB decompressed': zeros(2 ** 22, { compression: gzip }),
    '2 MiB decompressed': zeros(2 ** 21, { compression: gzip }),
    '1 MiB': ofSize(2 ** 20),
    "Kafka's default limit": ofSize(2 ** 20 + 12),
    'over the default limit': ofSize(2 ** 20 + 13),
  });
  const limit = s.int(1_024, 8_000);
  await writeEach(
    s,
    { 'at the limit': ofSize(limit), 'over the limit': ofSize(limit + 1) },
    { 'max.message.bytes': `${limit}` },
  );
  const keys = {
    'null keys': batchOf(s, [{}, { key: null }, {}, { key: null }]),
    'empty key': batchOf(s, [{ key: '' }]),
  };
  await writeEach(s, keys, { 'cleanup.policy': s.pick('compact', 'compact,delete') });
}

export async function timestamps(s) {
  const times = (...all) =>
    batchOf(
      s,
      all.map((timestampMs) => ({ timestampMs })),
      { compression: s.pick(undefined, gzip) },
    );
  const day = 86_400_000;
  await writeEach(
    s,
    {
      none: times(-1),
      zero: times(0),
      negative: times(-2),
      'partly none': times(s.nowMs, -1),
      'far apart': times(s.nowMs, 1),
      future: times(s.nowMs, s.nowMs + day),
      huge: times(2 ** 62),
    },
    { 'retention.ms': '-1' },
  );
  await writeEach(
    s,
    {
      'all too old': times(s.nowMs - 2 * day),
      'one too old': times(s.nowMs, s.nowMs - 2 * day),
      'none with a limit': times(-1),
    },
    { 'message.timestamp.before.max.ms': `${day}` },
  );
}

export async function requests(s) {
  const entry = ({ name, topicId }, ...indexes) => ({
    name,
    topicId,
    partitionData: indexes.map((index) => ({ index, records: someBatch(s) })),
  });
  const variants = {
    'invalid acks': () => ({ acks: s.pick(-2, 2) }),
    'no timeout': () => ({ timeoutMs: s.pick(0, -1) }),
    'longest timeout': () => ({ timeoutMs: 2 ** 31 - 1 }),
    'no topics': () => ({ topicData: [] }),
    'no partitions': () => ({ topicData: [entry(topic)] }),
    'missing partitions': (index) => ({ topicData: [entry(topic, -1, index, 2 ** 31 - 1)] }),
    'missing topics': (index) => ({ topicData: [entry(missingTopic, 0), entry(topic, index)] }),
    'invalid name': () => ({
      topicData: [entry({ name: s.pick('a b', '..', 'x'.repeat(250)) }, 0)],
      version: s.int(3, 12),
    }),

    'needless transactional ID': () => ({ transactionalId: s.name() }),
  };
  const topic = await createTopic(s, Object.keys(variants).length);
  await s.each(variants, async (fields, index) => {
    const { version, ...request } = produceRequest(topic, index, someBatch(s), fields(index));
    await s.call(Produce, request, version);
    await compareRecords(s, topic, index);
  });
  await s.case('repeated partition', () => s.call(Produce, { acks: -1, timeoutMs, topicData: [entry(topic, 0, 0)] }));
}

export async function acknowledgments(s) {
  const topic = await createTopic(s);
  const wire = await s.connect();
  for (const _ of range(3))
    wire.send(Produce, produceRequest(topic, 0, someBatch(s, {}, 2), { acks: 0 }), s.version(Produce));
  await s.until('unacknowledged records', async () => (await endOffsets(s, topic))[0] === 6);
  await produce(s, topic, 0, someBatch(s, {}, 2), { acks: 1 });
  await s.until('acknowledged records', async () => (await endOffsets(s, topic))[0] === 8);
  await compareRecords(s, topic, 0);
}

export async function zstdVersions(s) {
  const topic = await createTopic(s);
  for (const version of [s.int(7, 13), s.int(3, 6)]) {
    await produce(s, topic, 0, someBatch(s, { compression: zstd }), { version });
    await compareRecords(s, topic, 0, { version: s.int(10, 17) });
  }
}
