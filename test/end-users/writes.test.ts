/** End users write only their own keys, under their own name, and tables with `onlyKeys` conflict only on those keys. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { errorName, partitionOfKey } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { pagesOf } from './testing/pages.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const fleet = stack.use(await startFleet({ secure: true, controllers: 1, brokers: 3 }));
const { admin } = fleet.client;
const pageOf = pagesOf(fleet, stack);
const whole = (...operations) =>
  operations.map((operation) => ({ operation, resourceType: 'topic', resourceName: '*' }));
const [ann, bob, backend] = await Promise.all([pageOf('ann'), pageOf('bob'), pageOf('', whole('READ', 'WRITE'))]);
const producer = fleet.client.producer({ compression: 'lz4' });

let count = 0;
async function newTopic(partitions = 1, config = {}) {
  await admin.topics.create(`t${++count}`, { partitions, config: { 'cleanup.policy': 'compact', ...config } });
  return `t${count}`;
}
const read = (topic) =>
  Array.fromAsync(
    fleet.client.consumer({ topic, from: 'earliest', until: 'end', key: codec.string, value: codec.string }),
  );
const tableOf = (client, topic) =>
  client.table(topic, { onlyKeys: { prefix: 'ann/' }, key: codec.string, value: codec.json() });
const append = ({ rpc }, topic, key, { partition = 0, record = {}, ...fields } = {}) =>
  rpc.append({
    topicPartition: { topic, partition },
    records: [{ key: key && Buffer.from(key), value: Buffer.from('1'), ...record }],
    condition: { case: 'anyOffset', value: true },
    inlineErrors: true,
    ...fields,
  });
const unchanged = (key, offset) => ({
  condition: { case: 'unchangedKeys', value: { offset: BigInt(offset), keys: [Buffer.from(key)] } },
});

test('records are stored once, in order and with their subject, although responses get lost', async () => {
  const topic = await newTopic(3, { 'max.message.bytes': '16384' });
  const values = Array.from({ length: 100 }, (_, index) => String(index));
  ann.losses.push('Publish', 'Publish');
  await using own = ann.client.producer();
  const receipts = await Promise.all(values.map((value) => own.send(topic, value, { key: 'ann/1' })));
  await own.sendBatch([{ topic, key: 'ann/1', value: null }]);
  await own.flush();
  const records = await read(topic);
  assert.deepEqual(
    records.map(({ value, subject }) => [value, subject]),
    [...values, null].map((value) => [value, 'ann']),
  );
  const placeOf = ({ partition, offset, timestampMs }) => [partition, offset, timestampMs];
  assert.deepEqual(receipts.map(placeOf), records.slice(0, -1).map(placeOf));
  assert.deepEqual([ann.losses, own.buffered.records], [[], 0]);
});

test('a granted key is not reported as denied when the retry of its request is denied for another', async () => {
  const topic = await newTopic();
  await using own = ann.client.producer();
  ann.losses.push('Publish');
  const unknown = { code: 'NOT_AVAILABLE', outcomeUnknown: true, message: /several keys/ };
  await Promise.all(['ann/1', 'bob/1'].map((key) => assert.rejects(own.send(topic, 'x', { key }), unknown)));
});

test('a record that an end user may not write fails alone', async () => {
  const topic = await newTopic();
  await using own = ann.client.producer();
  const options = [{ key: 'ann/1' }, { key: 'bob/1' }, {}, { key: 'ann/1', timestamp: 5 }, { key: 'ann/2' }];
  const results = await Promise.allSettled(options.map((each) => own.send(topic, 'x', each)));
  assert.deepEqual(
    results.map(({ value, reason }) => value?.offset ?? reason.code),
    [0, 'UNAUTHORIZED', 'UNAUTHORIZED', 'INVALID_REQUEST', 1],
  );
  const transactional = ann.client.transactionalProducer({ transactionalId: 'x' });
  await assert.rejects(
    transactional.transaction((each) => each.send(topic, 'x', { key: 'ann/1' })),
    /outside transactions/,
  );
  assert.equal((await read(topic)).length, 2);
});

test('the gateway refuses other keys, partitions, reserved headers and producer IDs', async () => {
  const topic = await newTopic(2);
  const partition = partitionOfKey(Buffer.from('ann/1'), 2);
  for (const key of ['bob/1', 'ann', undefined]) {
    await assert.rejects(ann.rpc.publish({ topic, messages: [{ key: 'ann/1' }, { key }] }), /may not WRITE/);
    await assert.rejects(append(ann, topic, key), /may not WRITE/);
  }
  for (const name of [
    'fleetmq-subject',
    ' FleetMQ_Subject',
    '\uFEFFﬂeetmq-subject',
    'fleetmq-scoped-id',
    'dead-letter.topic',
  ]) {
    await assert.rejects(ann.rpc.publish({ topic, messages: [{ key: 'ann/1', rawHeaders: [{ name }] }] }), /reserved/);
    await assert.rejects(append(ann, topic, 'ann/1', { partition, record: { headers: [{ key: name }] } }), /reserved/);
  }
  await assert.rejects(
    ann.client.producer().send(topic, 'x', { key: 'ann/1', partition: 1 - partition }),
    /key's partition/,
  );
  await assert.rejects(append(ann, topic, 'ann/1', { partition: 1 - partition }), /default partition/);
  assert.equal((await append(ann, topic, 'ann/1', { partitionCount: 1 })).errorCode, ErrorCode.PARTITIONS_CHANGED);
  await assert.rejects(append(ann, topic, 'ann/1', { partition, producerId: 1n }), /producer_id/);
  await assert.rejects(append(ann, topic, 'ann/1', { partition, ...unchanged('bob/1', 0) }), /may not READ/);
  const blind = await append(await pageOf('', whole('WRITE')), topic, 'k', unchanged('k', 0));
  assert.match(blind.errorMessage, /may not READ/);
  assert.deepEqual(await read(topic), []);
});

test("each writer has its own idempotency keys, and an end user gets the server's time", async () => {
  const topic = await newTopic();
  const writers = { ann, bob, cyd: await pageOf('cyd', whole('WRITE')), backend };
  for (const [name, page] of [...Object.entries(writers), ...Object.entries(writers)]) {
    await page.rpc.publish({ topic, idempotencyKey: 'p'.repeat(200), messages: [{ key: `${name}/1` }] });
    await append(page, topic, `${name}/2`, { idempotencyKey: 'a', record: { timestamp: { seconds: 1n } } });
  }
  const records = await read(topic);
  assert.deepEqual(
    records.map(({ subject }) => subject),
    ['ann', 'ann', 'bob', 'bob', 'cyd', 'cyd', undefined, undefined],
  );
  assert.equal(
    records.findIndex(({ timestampMs }) => timestampMs === 1_000),
    7,
  );
});

test('unchanged_keys conflicts only with its keys, and a retry gets its first result', async () => {
  const topic = await newTopic(1, { 'cleanup.policy': 'delete' });
  await producer.send(['a', 'b', 'c'].map((key) => ({ topic, key, value: 'x'.repeat(2_000) })));
  const outcome = async (key, offset, idempotencyKey = '') => {
    const { errorCode, nextOffset } = await append(backend, topic, key, { ...unchanged(key, offset), idempotencyKey });
    return `${errorCode === 0 ? 'OK' : errorName(errorCode)} ${nextOffset}`;
  };
  assert.deepEqual([await outcome('b', 2, 'retried'), await outcome('b', 2, 'retried')], ['OK 4', 'OK 4']);
  const rivals = await Promise.all([3, 3, 3].map((offset) => outcome('c', offset)));
  assert.deepEqual(rivals.sort(), ['OFFSET_CONFLICT 5', 'OFFSET_CONFLICT 5', 'OK 5']);
  assert.equal(await outcome('a', 0), 'OFFSET_CONFLICT 1');
  assert.equal(await outcome('a', 6), 'OFFSET_OUT_OF_RANGE 0');
});

test('a deletion that compaction has removed is not taken for an unchanged key', async () => {
  const topic = await newTopic(1, { 'delete.retention.ms': '1', 'max.compaction.lag.ms': '1000' });
  await producer.send(
    [
      ['a', '1'],
      ['a', null],
      ['b', '1'],
    ].map(([key, value]) => ({ topic, key, value })),
  );
  await waitFor('the compaction', async () => {
    fleet.clock.advance(5_000);
    return (await read(topic)).length === 1;
  });
  assert.equal((await append(backend, topic, 'a', unchanged('a', 1))).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
});

test('a table whose position is too old for the leader catches up and updates', async () => {
  const topic = await newTopic();
  await using table = await tableOf(ann.client, topic);
  await producer.send(
    Array.from({ length: 200 }, (_, index) => ({ topic, key: String(index).padEnd(100_000), value: '' })),
  );
  assert.equal(await table.update('ann/n', (n = 0) => n + 1), 1);
  assert.equal((await append(ann, topic, 'ann/x', unchanged('ann/x', 0))).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
});

test('tables apply each update once among constant other writes, lost responses and a failover', async () => {
  const topic = await newTopic();
  let isDone = false;
  const noise = [1, 2].map(async (key) => {
    while (!isDone) await producer.send(topic, '0', { key: `bob/${key}` });
  });
  try {
    await using first = await tableOf(ann.client, topic);
    await using second = await tableOf(ann.client, topic);
    await using third = await tableOf(fleet.client, topic);
    const tables = [first, second, third];
    let runs = 0;
    ann.losses.push('Append');
    assert.equal(await first.update('ann/alone', () => ++runs), 1);
    assert.deepEqual((await Promise.all(tables.map((table) => table.create('ann/n', 0)))).sort(), [false, false, true]);
    ann.losses.push('Append', 'Append', 'Append');
    const counters = tables.map(async (table) => {
      for (let round = 0; round < 10; round++) {
        if ((await table.update('ann/n', (n) => n + 1)) === 10)
          await fleet.broker(await fleet.waitForLeader(topic, 0)).stop();
      }
    });
    await Promise.all(counters);
    await first.set('ann/set', 1);
    await first.delete('ann/alone');
    assert.deepEqual([Object.fromEntries(first), ann.losses], [{ 'ann/n': 30, 'ann/set': 1 }, []]);
    await assert.rejects(third.set('bob/1', 1), /outside the table's onlyKeys/);
  } finally {
    isDone = true;
    await Promise.all(noise);
  }
});
