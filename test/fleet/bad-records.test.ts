/** A record that a real broker refuses fails alone, and the records batched with it are written once and in order. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { seededRandom } from '@fleetmq/shared';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const tomorrow = Date.now() + 86_400_000;

async function read(topic) {
  const consumer = client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
  return (await Array.fromAsync(consumer)).map(({ offset, value }) => [offset, value]);
}

for (const options of [{}, { batchRecords: 7 }, { compression: 'lz4', batchRecords: 50 }]) {
  test(`only the bad records fail, with ${JSON.stringify(options)}`, async () => {
    const topic = `mixed-${options.batchRecords}`;
    await client.admin.createTopic(topic, { config: { 'max.message.bytes': '16384' } });
    await using producer = client.producer(options);
    const random = seededRandom(8);
    const bad = new Map([0, 1, 57, 120, 199].map((n) => [n, { timestamp: tomorrow + n }]));
    bad.set(90, { key: random.bytes(20_000) });
    const results = await Promise.allSettled(
      Array.from({ length: 200 }, (_, n) => producer.send(topic, `value ${n}`, bad.get(n))),
    );
    assert.deepEqual(
      results.flatMap(({ reason }, n) => (reason ? [[n, reason.code]] : [])),
      [0, 1, 57, 90, 120, 199].map((n) => [n, n === 90 ? 'RECORD_TOO_LARGE' : 'INVALID_REQUEST']),
    );
    const written = results.flatMap(({ value }, n) => (value ? [[value.offset, `value ${n}`]] : []));
    assert.deepEqual(await read(topic), written);
  });
}

test('a list names the records that failed, and flush reports only those that had no promise', async () => {
  await client.admin.createTopic('list');
  await using producer = client.producer();
  producer.trySend('list', 'unawaited');
  const records = [undefined, tomorrow, undefined].map((timestamp, n) => ({ topic: 'list', value: `${n}`, timestamp }));
  await assert.rejects(producer.send(records), { message: /^1 of 3 records failed \(at index 1\): .*timestamp/ });
  await producer.flush();
  assert.deepEqual(await read('list'), [
    [0, 'unawaited'],
    [1, '0'],
    [2, '2'],
  ]);
});

test('a batch whose records share a refused timestamp is not split', async () => {
  await client.admin.createTopic('skewed');
  const reports = [];
  await using producer = client.producer({
    onDelivery: ({ recordCount, error }) => reports.push([recordCount, error?.code]),
  });
  await producer.sendBatch(Array.from({ length: 500 }, () => ({ topic: 'skewed', value: 'x', timestamp: tomorrow })));
  await producer.flush();
  assert.deepEqual(reports, [[500, 'INVALID_REQUEST']]);
});
