import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, partitionOfKey } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { valuesOf } from '../backup/cluster.ts';
import { numbered, settings, stubOf } from './testing/calls.ts';

const fleet = await startFleet({ controllers: 1, brokers: 2, settings });
const stub = stubOf(fleet.url);
after(async () => {
  await stub[Symbol.asyncDispose]();
  await fleet[Symbol.asyncDispose]();
});
const { client } = fleet;
const { admin } = client;
const keyed = (length) => numbered(length, (n) => ({ key: `k${n}` }));

let topics = 0;
async function newTopic(config = {}, layout = { partitions: 4, replicationFactor: 1 }) {
  return (await admin.topics.create(`t${++topics}`, { ...layout, config })).name;
}

test('a table sees published keys, empty values and tombstones', async () => {
  const topic = await newTopic({ 'cleanup.policy': 'compact' });
  const { receipts } = await stub.publish({ topic, messages: keyed(12) });
  assert.deepEqual(
    receipts.map(({ partition }) => partition),
    keyed(12).map(({ key }) => partitionOfKey(Buffer.from(key), 4)),
  );
  await stub.publish({ topic, messages: [{ key: 'k0' }, { key: 'k1', tombstone: true }] });
  await using table = await client.table(topic, { value: codec.string });
  assert.deepEqual([table.size, table.get('k0'), table.get('k1'), table.get('k2')], [11, '', undefined, '2']);
  await assert.rejects(stub.publish({ topic, messages: [{ text: 'a' }] }), /compacted, so each message needs a key/);
});

test('a request above max.message.bytes is stored in order, and once however its retry orders the headers', async () => {
  const topic = await newTopic({ 'max.message.bytes': '1024' });
  const request = (headers) => ({
    topic,
    idempotencyKey: 'i'.repeat(200),
    messages: numbered(60, () => ({ headers })),
  });
  const first = await stub.publish(request({ a: '1', b: '2' }));
  assert.deepEqual(await stub.publish(request({ b: '2', a: '1' })), first);
  assert.deepEqual(
    first.receipts.map(({ offset }) => String(offset)),
    await valuesOf(client, topic),
  );
  await assert.rejects(stub.publish(request({ a: '1', b: '3' })), { code: 'DUPLICATE_REQUEST' });
});

test('an invalid message fails the call, and no other is stored', async () => {
  const topic = await newTopic({ 'max.message.bytes': '1024', 'schema.enforce': 'true' });
  await admin.schemas.set(topic, { jsonSchema: { type: 'integer' } });
  const bytes = Uint8Array.of(1);
  for (const [message, why] of [
    [{ text: '1', data: bytes }, 'only one of text'],
    [{ key: 'a', text: '1', tombstone: true }, 'only one of text'],
    [{ key: 'a', rawKey: bytes }, 'only one of key'],
    [{ tombstone: true }, 'needs a key'],
    [{ jobId: 'a' }, 'need a queue'],
    [{ delay: { seconds: -1n } }, 'negative'],
    [{ text: '1'.repeat(1024) }, 'max.message.bytes is 1024'],
    [{ text: '"a"' }, 'schema'],
  ]) {
    const expected = { retriable: false, message: new RegExp(`messages\\[8\\].*${why}`) };
    await assert.rejects(stub.publish({ topic, messages: [...keyed(8), message] }), expected);
  }
  await assert.rejects(stub.publish({ topic, messages: [{ text: '1' }, { text: 'a' }] }), /messages\[1\].*schema/);
  await assert.rejects(stub.publish({ topic }), /messages is empty/);
  await assert.rejects(stub.publish({ topic: 'absent', messages: keyed(1) }), { code: 'TOPIC_NOT_FOUND' });
  assert.deepEqual(await valuesOf(client, topic), []);
});

test('a job has an ID and a delay', async () => {
  await admin.queues.create('mail');
  const messages = [
    { text: 'a', jobId: '1' },
    { text: 'b', jobId: '1' },
    { text: 'c', delay: { seconds: 3600n } },
    { text: 'd' },
  ];
  await stub.publish({ topic: 'mail', messages });
  const runs = [];
  await using _ = client.queue('mail', { value: codec.string }).work(({ value }) => void runs.push(value));
  await waitFor('the last job', () => runs.includes('d'));
  assert.deepEqual([runs, (await admin.queues.describe('mail')).delayed], [['a', 'd'], 1]);
  await assert.rejects(stub.pull({ topic: 'mail' }), /is a queue/);
});

test('a retry completes a call that failed halfway, and unkeyed messages avoid an offline partition', async () => {
  const topic = await newTopic({}, { assignments: [[1], [2]] });
  await fleet.broker(2).stop();
  await fleet.waitForActiveBrokers(1);
  for (let n = 0; n < 8; n++)
    assert.equal((await stub.publish({ topic, messages: [{ text: 'x' }] })).receipts[0].partition, 0);
  const request = { topic, idempotencyKey: 'once', messages: keyed(10) };
  await assert.rejects(stub.publish(request, { timeoutMs: 1000 }), ({ code }) =>
    ['NOT_AVAILABLE', 'TIMEOUT'].includes(code),
  );
  await fleet.broker(2).start();
  await stub.publish(request);
  assert.equal((await valuesOf(client, topic)).sort().join(''), '0123456789xxxxxxxx');
});

test('JSON in another encoding than UTF-8 is refused, whatever its size', async () => {
  for (const length of [0, 100_000]) {
    const body = Buffer.from(JSON.stringify({ topic: 'any', messages: [{ text: 'café'.padEnd(length) }] }), 'latin1');
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    const response = await fetch(`${fleet.url}/fleetmq.v1.MessageService/Publish`, request);
    assert.match(`${response.status} ${await response.text()}`, /^400 .*utf-8/);
  }
});
