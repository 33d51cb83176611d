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
