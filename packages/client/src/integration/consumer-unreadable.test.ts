/** Consumers that meet a stored batch that they cannot decode, in every way of reading. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { fromBinary, toBinary } from '@bufbuild/protobuf';
import { RecordBatchSchema } from '@fleetmq/gen/common/types';
import { UnreadableFrameError } from '@fleetmq/record';
import { connect } from '../node.ts';
import { turn } from '../testing/background.ts';
import { fill, numbers } from '../testing/consumer.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const cluster = await FakeCluster.start({ topics: { t: 2 } });
const client = await connect({ url: cluster.url });
after(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});

// Offsets 10 to 14 of partition 0 fail their checksum.
await fill(client, 't', numbers(0, 20), 0);
await fill(client, 't', numbers(0, 60), 1);
const stored = cluster.partition('t').batches[2];
const batch = fromBinary(RecordBatchSchema, stored.bytes);
batch.crc32 = 1;
stored.bytes = toBinary(RecordBatchSchema, batch);

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, n) => from + n);
const unreadable = {
  code: 'CORRUPT_BATCH',
  topic: 't',
  partition: 0,
  offset: 10,
  resumeOffset: 15,
  message: /offsets 10 to 14 of topic t, partition 0: .*crc32.*resume from offset 15/,
};

const ways = {
  async records(consumer, see) {
    for await (const record of consumer) see(record);
  },
  async batches(consumer, see) {
    for await (const { records } of consumer.batches()) records.forEach(see);
  },
  async polls(consumer, see) {
    for await (const poll of consumer.polls()) poll.flatMap(({ records }) => records).forEach(see);
  },
  run: (consumer, see) => consumer.run({ eachRecord: (record) => turn().then(() => see(record)) }),
};

function read(way: string, options: object) {
  cluster.group.offsets.clear();
  const seen: number[][] = [[], []];
  const consumer = client.consumer({ topic: 't', from: 'earliest', ...options });
  return { seen, done: ways[way](consumer, ({ partition, offset }) => seen[partition].push(offset)) };
}

const committed = () => [cluster.group.offsets.get('t-0'), cluster.group.offsets.get('t-1')];

for (const way of Object.keys(ways)) {
  test(`${way}: a group gets the records before the batch and commits exactly what it got`, async () => {
    const { seen, done } = read(way, { group: 'g' });
    await assert.rejects(done, unreadable);
    assert.deepEqual(seen[0], range(0, 10));
    assert.ok(seen[1].length >= 20, 'the first response also held 20 records of the other partition');
    assert.deepEqual(committed(), [10, seen[1].length]);
  });

  test(`${way}: a group skips the batch, reports it once and commits past it`, async (t) => {
    const warn = t.mock.method(console, 'warn', () => undefined);
    const { seen, done } = read(way, { group: 'g', until: 'end', onUnreadable: 'skip' });
    await done;
    assert.deepEqual(seen, [[...range(0, 10), ...range(15, 20)], range(0, 60)]);
    assert.deepEqual(committed(), [20, 60]);
    assert.equal(warn.mock.callCount(), 1);
    assert.match(warn.mock.calls[0].arguments[0], /skipped unreadable offsets 10 to 14 of t-0/);
  });
}

test('a consumer with an end reads the other partitions to that end before it fails', async () => {
  const { seen, done } = read('records', { until: 'end' });
  await assert.rejects(done, unreadable);
  assert.deepEqual(seen, [range(0, 10), range(0, 60)]);
});

test('a callback skips the batch by resolving, and ends the consumer by rejecting', async () => {
  const skipped: number[] = [];
  await read('records', { until: 'end', onUnreadable: async (error) => skipped.push(error.resumeOffset) }).done;
  assert.deepEqual(skipped, [15]);
  const { done } = read('run', { group: 'g', onUnreadable: () => Promise.reject(new Error('not this one')) });
  await assert.rejects(done, /not this one/);
  assert.equal(committed()[0], 10);
});

test('a batch that the broker cannot decompress is treated alike', async (t) => {
  const text = 'cannot read offsets 10 to 14: too large; to skip them, resume from offset 15';
  const report = new UnreadableFrameError('RECORD_TOO_LARGE', text, 15);
  t.mock.property(cluster, 'batchesPerAnswer', 1);
  t.mock.method(cluster, 'onSubscribe', (_topic, partition, offset) => {
    if (partition === 0 && offset === 10) throw report;
  });
  const failing = read('run', { group: 'g' });
  await assert.rejects(failing.done, {
    ...unreadable,
    code: 'RECORD_TOO_LARGE',
    message: /partition 0: (t-0: )?too large; to/,
  });
  assert.deepEqual([failing.seen[0], committed()[0]], [range(0, 10), 10]);
  const skipped: number[] = [];
  const skipping = read('polls', { group: 'g', until: 'end', onUnreadable: ({ offset }) => skipped.push(offset) });
  await skipping.done;
  assert.deepEqual([skipping.seen[0], skipped, committed()], [[...range(0, 10), ...range(15, 20)], [10], [20, 60]]);
});

test('an unreadable batch past the end is not an error', async () => {
  const { seen, done } = read('records', { until: 10 });
  await done;
  assert.deepEqual(seen, [range(0, 10), range(0, 10)]);
});

test('a group that reads to the end does not commit records that arrived after that end', async () => {
  await using growing = await FakeCluster.start({ topics: { t: 2 } });
  await using other = await connect({ url: growing.url });
  await fill(other, 't', numbers(0, 10), 0);
  await fill(other, 't', numbers(0, 60), 1);
  growing.batchesPerAnswer = 20;
  // The end is looked up while the last batch is hidden, and the first response includes it.
  growing.partition('t').end = 5;
  growing.onSubscribe = () => {
    growing.partition('t').end = 10;
  };
  let count = 0;
  for await (const _ of other.consumer({ group: 'g', topic: 't', from: 'earliest', until: 'end' })) count++;
  assert.deepEqual([count, growing.group.offsets.get('t-0')], [65, 5]);
});
