/** The claims of client/producer.proto, and of the records and batches in common/types.proto. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { zstdCompressSync } from 'node:zlib';
import { create, toBinary } from '@bufbuild/protobuf';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { RamDisk, RamSpace } from '../../../../packages/testkit/src/fleet/ram-disk.ts';
import { definitions, recordsWith } from '../../testing/stubs.ts';
import {
  atGateway,
  bytes,
  claim,
  codeOf,
  duration,
  first,
  gives,
  limits,
  mib,
  msOf,
  patiently,
  text,
  times,
  unique,
  waits,
} from '../testing/rows.ts';

const topicPartition = { topic: 'log', partition: 0 };
const records = recordsWith(['a']);
const write = { topicPartition, records, acks: 'ACK_ALL' };
const nowhere = { topicPartition: { topic: 'log', partition: 9 }, batch: { records } };

const produce = (rpc, fields, ...options) => rpc.Produce({ ...write, ...fields }, ...options);
const append = (rpc, fields, ...options) => rpc.Append({ ...write, anyOffset: true, ...fields }, ...options);
const batches = (rpc, fields, ...options) =>
  rpc.ProduceBatch({ partitions: [{ topicPartition, batch: { records } }], acks: 'ACK_ALL', ...fields }, ...options);
const batch = (rpc, fields) => batches(rpc, { partitions: [{ topicPartition, batch: { records, ...fields } }] });
const empty = (count) => new Array(count).fill({});

/** Runs `check` while no write to any disk completes. */
function withStalledDisks(check) {
  return async (rpc, cluster) => {
    await produce(rpc, {});
    const file = Object.getPrototypeOf(await new RamDisk(new RamSpace(mib)).open('file', 'create'));
    const { write: original } = file;
    const { promise, resolve } = Promise.withResolvers();
    file.write = async function (...parameters) {
      await promise;
      return original.apply(this, parameters);
    };
    try {
      await check(rpc, cluster);
    } finally {
      file.write = original;
      resolve();
    }
  };
}

function timesOut(pairs, send, options = patiently) {
  return withStalledDisks(waits(pairs, (rpc, timeout) => send(rpc, { timeout }, options())));
}

/** Only a write that nothing acknowledges gets a response while no disk completes a write. */
function waitsWithoutAcks(send) {
  return async (rpc, cluster) => {
    const sendWith = (acks) => (_, fields, options) => send(rpc, { ...fields, acks }, options);
    await timesOut([[30_000, 0]], sendWith('ACK_NONE'))(rpc, cluster);
    await timesOut([[30_000, 30_000]], sendWith(undefined))(rpc, cluster);
  };
}

/** These requests are costly, and a gateway leaves the check to the broker, so they are sent only through it. */
function recordLimits(send) {
  return async (rpc) => {
    await limits({ min: 1 }, send)(rpc);
    await limits({ max: 100_000, refusal: 'RECORD_TOO_LARGE' }, send)(rpc);
  };
}

async function refusedRecords(send) {
  const response = await send(recordsWith(times(101, () => 'not JSON')));
  return (response.partitions?.[0] ?? response).recordErrors.length;
}

/** Writes a record with each of these ages, and returns whether it has kept its timestamp. */
async function keepsTimes(rpc, send, agesMs) {
  const place = { topic: unique(), partition: 0 };
  await rpc.CreateTopic({ name: place.topic });
  const { logAppendTime } = await produce(rpc, { topicPartition: place });
  for (const ageMs of agesMs) {
    const timestamp = duration(Number(logAppendTime) - ageMs);
    await send(rpc, { topicPartition: place, records: [{ timestamp }], defaultTimestamps: true });
  }
  const { partitions } = await rpc.Fetch({ partitions: [{ topicPartition: place, fetchOffset: 1 }] });
  return partitions[0].batches.map(({ usesAppendTime }) => !usesAppendTime);
}

function replacesOldTimes(send) {
  return async (rpc) => {
    assert.deepEqual(await keepsTimes(rpc, send, [120_000, 181_000]), [true, false]);
  };
}

export const options = { topics: { log: { partitions: 1 }, checked: { partitions: 1 }, trimmed: { partitions: 1 } } };

export async function prepare(rpc, { fleet }) {
  await fleet.client.admin.schemas.set('checked', { jsonSchema: { type: 'object' } });
  await rpc.AlterTopicConfig({ name: 'checked', set: { 'schema.enforce': 'true' } });
  await Promise.all(times(101, (index) => rpc.InitTransaction({ transactionalId: `listed-${index}` })));
}

const checked = { topic: 'checked' };

export const rows = [
  claim(
    '*.version',
    'Default: 1.0.0.',
    gives(['OK', 'OK'], (rpc) => Promise.all([undefined, {}].map((version) => codeOf(produce(rpc, { version }))))),
  ),
  claim(
    'TopicPartition.topic',
    '1 to 249 characters',
    limits({ min: 1, max: 249 }, (rpc, n) => produce(rpc, { topicPartition: { topic: text(n) } })),
  ),
  ...Object.entries({ ProduceRequest: produce, ProduceBatchRequest: batches, AppendRequest: append }).flatMap(
    ([name, send]) => [
      claim(
        `${name}.client_id`,
        'At most 249 bytes.',
        limits({ max: 249 }, (rpc, n) => send(rpc, { clientId: `é${text(n - 2)}` })),
      ),
      claim(
        `${name}.timeout`,
        'Default: 30 s.',
        timesOut(
          [
            [undefined, 30_000],
            [0, 30_000],
          ],
          send,
        ),
      ),
    ],
  ),
  claim(
    'ProduceRequest.timeout',
    'Values above 10 min are reduced to 10 min.',
    withStalledDisks(
      waits([[3_600_000, 600_000]], (rpc, timeout) => {
        const stream = rpc.ProduceStream();
        stream.write({ ...write, timeout });
        return first(stream);
      }),
    ),
  ),
  claim(
    'ProduceRequest.timeout',
    'which is 30 s for a unary call that has none',
    timesOut([[120_000, 30_000]], produce, () => ({})),
  ),
  ...Object.entries({ ProduceRequest: produce, AppendRequest: append }).map(([name, send]) =>
    atGateway(
      `${name}.records`,
      '1 to 100,000 records.',
      recordLimits((rpc, n) => send(rpc, { records: empty(n) })),
    ),
  ),
  claim(
    'ProduceRequest.records',
    "if together they exceed the topic's max.message.bytes (default: 1 MiB)",
    limits({ max: mib - 100, step: 100, refusal: 'RECORD_TOO_LARGE' }, (rpc, n) =>
      produce(rpc, { records: [{ value: bytes(n) }] }),
    ),
  ),
  claim('ProduceRequest.acks', 'Default: ACK_ALL.', waitsWithoutAcks(produce)),
  ...Object.entries({ ProduceRequest: produce, ProduceBatchRequest: batches }).map(([name, send]) =>
    claim(
      `${name}.custom_ack_count`,
      'from 1 to the replication factor',
      limits({ min: 1, max: 1, refusal: 'INVALID_ACKS' }, (rpc, n) =>
        send(rpc, { acks: 'ACK_CUSTOM', customAckCount: n }),
      ),
    ),
  ),
  atGateway('ProduceRequest.default_timestamps', 'by more than 3 min', replacesOldTimes(produce)),
  atGateway('AppendRequest.default_timestamps', 'See ProduceRequest.default_timestamps.', replacesOldTimes(append)),
  atGateway(
    'ProducePartitionData.default_timestamps',
    'See ProduceRequest.default_timestamps.',
    replacesOldTimes((rpc, { records, ...entry }) =>
      batches(rpc, { partitions: [{ ...entry, batch: { records, maxTimestamp: records[0].timestamp } }] }),
    ),
  ),
  claim(
    'ProduceBatchRequest.partitions',
    'At most 1,000 entries. More fail with INVALID_REQUEST.',
    limits({ max: 1_000 }, (rpc, n) => batches(rpc, { partitions: times(n, () => nowhere) })),
  ),
  claim(
    'ProduceResponse.record_errors',
    'at most 100',
    gives(100, (rpc) => refusedRecords((records) => produce(rpc, { topicPartition: checked, records }))),
  ),
  claim(
    'ProducePartitionResponse.record_errors',
    'at most 100',
    gives(100, (rpc) =>
      refusedRecords((records) => batches(rpc, { partitions: [{ topicPartition: checked, batch: { records } }] })),
    ),
  ),
  claim(
    'Record.headers',
    'at most 100,000',
    limits({ max: 100_000, refusal: 'CORRUPT_BATCH' }, (rpc, n) => produce(rpc, { records: [{ headers: empty(n) }] })),
  ),
  claim(
    'RecordBatch.magic',
    '0 also means 1, and any other value is UNSUPPORTED_VERSION',
    limits({ max: 1, refusal: 'UNSUPPORTED_VERSION' }, (rpc, magic) => batch(rpc, { magic })),
  ),
  atGateway(
    'RecordBatch.records',
    '1 to 100,000 records',
    recordLimits((rpc, n) => batch(rpc, { records: empty(n) })),
  ),
  claim(
    'RecordBatch.record_count',
    'at most 100,000',
    limits({ max: 100_000, refusal: 'RECORD_TOO_LARGE' }, (rpc, n) =>
      batch(rpc, {
        records: [],
        compressionType: 2,
        compressedRecords: zstdCompressSync(Buffer.alloc(2 * n, '3a00', 'hex')),
        recordCount: n,
      }),
    ),
  ),
  atGateway(
    'RecordBatch.compressed_records',
    'more than 4,128,768 bytes (4 MiB less 64 KiB), or to more than both 3 MiB and 256 times their compressed size. Up to 3 MiB is always within these limits.',
    async (rpc) => {
      // The record's two tags and lengths take 10 bytes. Random bytes lower the ratio.
      const send = (randomLength) => (_, n) => {
        const value = Buffer.concat([createHash('shake128', { outputLength: randomLength }).digest()], n - 10);
        const compressedRecords = zstdCompressSync(
          toBinary(RecordBatchSchema, create(RecordBatchSchema, { records: [{ value }] })),
        );
        return batch(rpc, { records: [], compressionType: 2, compressedRecords, recordCount: 1 });
      };
      await limits({ max: 3 * mib, refusal: 'RECORD_TOO_LARGE' }, send(1))();
      await limits({ max: 4_128_768, refusal: 'RECORD_TOO_LARGE' }, send(20_000))();
    },
  ),
  claim(
    'RecordBatch.compressed_records',
    'zstd windows above 8 MiB are not supported',
    limits({ max: 23, refusal: 'CORRUPT_BATCH' }, (rpc, windowLog) => {
      // The frame has one uncompressed block, with one empty record (RFC 8878, section 3.1.1).
      const compressedRecords = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, (windowLog - 10) << 3, 0x11, 0, 0, 0x3a, 0]);
      return batch(rpc, { records: [], compressionType: 2, compressedRecords, recordCount: 1 });
    }),
  ),
  claim(
    'RecordBatch.idempotency_key',
    'At most 256 bytes.',
    limits({ max: 256 }, (rpc, n) => batch(rpc, { idempotencyKey: text(n) })),
  ),
  claim('RecordBatch.max_timestamp', 'The default is the append time.', async (rpc, { fleet }) => {
    fleet.clock.advance(10);
    const [{ offset, logAppendTimeMs }] = (await batch(rpc, {})).partitions;
    const position = { timestamp: duration(logAppendTimeMs) };
    const [found] = (await rpc.ListOffsets({ partitions: [{ topicPartition, position }] })).partitions;
    assert.deepEqual([found.offset, msOf(found.timestamp)], [offset, logAppendTimeMs]);
  }),
  claim('AppendRequest.retained_offset', 'Default: no such record.', async (rpc) => {
    const trimmed = { topicPartition: { topic: 'trimmed' } };
    const { nextOffset } = await append(rpc, trimmed);
    await rpc.DeleteRecords({ partitions: [{ ...trimmed, beforeOffset: nextOffset }] });
    assert.equal(await codeOf(append(rpc, { ...trimmed, retainedOffset: 0 })), 'OFFSET_OUT_OF_RANGE');
    assert.equal(await codeOf(append(rpc, trimmed)), 'OK');
  }),
  claim(
    'UnchangedKeys.keys',
    '1 to 1,000 keys',
    limits({ min: 1, max: 1_000 }, async (rpc, n) => {
      const { nextOffset: offset } = await append(rpc, {});
      return rpc.Append({ ...write, unchangedKeys: { offset, keys: times(n, (index) => Buffer.from(`${index}`)) } });
    }),
  ),
  claim(
    'InitTransactionRequest.transactional_id',
    '1 to 1,024 bytes',
    limits({ max: 1_024 }, (rpc, n) => rpc.InitTransaction({ transactionalId: text(n) })),
  ),
  claim(
    'InitTransactionRequest.incarnation_id',
    'up to 249 random characters',
    limits({ max: 249 }, (rpc, n) => rpc.InitTransaction({ transactionalId: unique(), incarnationId: text(n) })),
  ),
  claim('InitTransactionRequest.timeout', 'Default: 60 s.', async (rpc) => {
    for (const timeout of [undefined, {}]) {
      const transactionalId = unique();
      await rpc.InitTransaction({ transactionalId, timeout });
      assert.equal(msOf((await rpc.DescribeTransaction({ transactionalId })).transaction.timeout), 60_000);
    }
  }),
  claim(
    'InitTransactionRequest.timeout',
    'More than 15 min fails with INVALID_REQUEST.',
    limits({ max: 900_000 }, (rpc, ms) => rpc.InitTransaction({ transactionalId: unique(), timeout: duration(ms) })),
  ),
  claim(
    'ListTransactionsRequest.page_size',
    'Default: 100.',
    gives(100, async (rpc) => (await rpc.ListTransactions({})).transactions.length),
  ),
  claim(
    'ListTransactionsRequest.page_size',
    'Maximum: 10,000. More fails with INVALID_REQUEST.',
    limits({ max: 10_000 }, (rpc, pageSize) => rpc.ListTransactions({ pageSize })),
  ),
  claim(
    'StreamCallsRequest.timeout_ms',
    "0 means the server's default.",
    timesOut([[120_000, 30_000]], (rpc, fields) => {
      const stream = rpc.StreamCalls();
      const { path, requestSerialize } = definitions.Append;
      stream.write({ id: 1, method: path, message: requestSerialize({ ...write, anyOffset: true, ...fields }) });
      return first(stream, ({ id }) => id === 1);
    }),
  ),
  ...Object.entries({ ProduceBatchRequest: batches, AppendRequest: append }).map(([name, send]) =>
    claim(`${name}.timeout`, 'It is limited like ProduceRequest.timeout.', async (rpc, cluster) => {
      await timesOut([[3_600_000, 600_000]], send)(rpc, cluster);
      await timesOut([[120_000, 30_000]], send, () => ({}))(rpc, cluster);
    }),
  ),
  ...Object.entries({ ProduceRequest: produce, AppendRequest: append }).map(([name, send]) =>
    claim(
      `${name}.idempotency_key`,
      'See RecordBatch.idempotency_key.',
      limits({ max: 256 }, (rpc, n) => send(rpc, { idempotencyKey: unique().padEnd(n, 'x') })),
    ),
  ),
  claim('ProduceBatchRequest.acks', 'See ProduceRequest.acks.', waitsWithoutAcks(batches)),
  // No RPC returns this message, so the row checks the IDs that a transaction can have.
  claim('TransactionMetadata.transaction_id', '1 to 1,024 bytes', async (rpc) => {
    await limits({ min: 1, max: 1_024 }, async (_, n) => {
      await rpc.InitTransaction({ transactionalId: text(n) });
      return rpc.DescribeTransaction({ transactionalId: text(n) });
    })();
  }),
  atGateway('TopicUsage.rates', 'the last 10 to 15 s', async (rpc, { fleet: { clock } }) => {
    const topic = unique();
    await rpc.CreateTopic({ name: topic });
    const rateOf = async () => (await rpc.ListTopicUsage({ prefix: topic })).topics[0].rates.recordsInPerSecond;
    const startMs = clock.wallMs();
    await produce(rpc, { topicPartition: { topic }, records: empty(150) });
    const writtenMs = clock.wallMs();
    let rate = await rateOf();
    do {
      assert.ok(rate >= 10 && rate <= 15, `150 records count as ${rate} a second`);
      clock.advance(500);
      const ageMs = clock.wallMs() - writtenMs;
      rate = await rateOf();
      assert.ok(rate === 0 || ageMs <= 15_000, `they still count after ${ageMs} ms`);
    } while (rate > 0);
    assert.ok(clock.wallMs() - startMs >= 10_000, 'they counted for less than 10 s');
  }),
];
