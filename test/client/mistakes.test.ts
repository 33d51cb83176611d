/** A newcomer's ordinary mistakes get a message that names the cause, and advice that works. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { after, test } from 'node:test';
import { StringValueSchema } from '@bufbuild/protobuf/wkt';
import { codec, connect } from '@fleetmq/client';
import { isInteractive } from '@fleetmq/client/formats';
import { connect as connectNode } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({
  controllers: 1,
  brokers: 1,
  topics: { texts: { partitions: 1 }, failed: { partitions: 1 } },
  settings: { broker: { 'groups.partitions': 1 } },
});
const { url } = fleet;
const client = await connect({ url });
after(async () => {
  await client.close();
  await fleet[Symbol.asyncDispose]();
});
const { admin } = client;
await admin.queues.create('jobs');
await admin.queues.create('idle', { keepResultsMs: 60_000 });
for (const value of ['1', '\x1b[2J', '3']) await client.producer().send('texts', value, { key: 'k' });

const jobs = client.queue('jobs', { value: codec.json() });
const idle = client.queue('idle');
const texts = { topic: 'texts', from: 'earliest', until: 'end', value: codec.json() };
const create = /no topic nope; .*admin\.topics\.create\(\).*admin\.queues\.create\(\)/;

async function afterClose(call) {
  const closed = await connect({ url });
  await closed.close();
  await call(closed);
}

/** A port that this process has opened and closed again. */
async function closedAddress() {
  await using server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${server.address().port}`;
}

const mistakes = {
  'sending to a missing topic': [() => client.producer().send('nope', 'v'), create],
  'reading a missing topic': [() => client.consumer({ topic: 'nope' }).start(), create],
  'adding to a missing queue': [() => client.queue('nope').add('v'), create],
  'a worker for a missing queue': [
    () => client.queue('nope').work(() => undefined, { onError: () => undefined }).done,
    /"nope" does not exist; .*admin\.queues\.create\(\)/,
  ],
  'adding to a topic': [() => client.queue('texts').add('v'), /texts is not a queue/],
  'an object without a codec': [() => client.producer().send('texts', {}), /such as codec\.json\(\)/],
  'codec.json without parentheses': [() => client.producer({ value: codec.json }), /value is a function, .*json\(\)/],
  "BullMQ's add(name, data)": [() => jobs.add('welcome', { to: 'ann' }), /"to": .*use add\(\{ name, \.\.\.data \}/],
  "BullMQ's delay": [() => jobs.add({}, { delay: 5 }), /use delayMs/],
  'a misspelled attempts': [() => jobs.add({}, { atempts: 3 }), /did you mean attempts\?/],
  "a queue's name for client.work": [() => client.work('jobs', () => undefined), /client\.queue\(name\)\.work/],
  'a result without a worker': [
    async () => idle.result(await idle.add('v'), { timeoutMs: 50 }),
    /check that queue idle has a worker/,
  ],
  'a result that is not kept': [async () => jobs.result(await jobs.add({})), /set its keepResultsMs/],
  "KafkaJS's groupId": [() => client.consumer({ topic: 'texts', groupId: 'g' }), /did you mean group\?/],
  "KafkaJS's eachMessage": [
    () => client.consumer({ topic: 'texts', group: 'g' }).run({ eachMessage: () => undefined }),
    /as in run\(\{ eachRecord \}\)/,
  ],
  'a misspelled setting': [() => admin.topics.create('t', { config: { retention: '1' } }), /mean retention\.ms/],
  'three replicas on one broker': [() => admin.topics.create('t', { replicationFactor: 3 }), /registered brokers/],
  'a table of an ordinary topic': [() => client.table('texts'), /needs a compacted topic/],
  'a call after close': [() => afterClose((closed) => closed.admin.topics.list()), /client is closed: await each/],
  'HTTPS to a plain server': [() => connect({ url: url.replace('http', 'https') }), /use an http:\/\/ address/],
};

for (const [name, [mistake, message]] of Object.entries(mistakes)) {
  test(name, () => assert.rejects(async () => await mistake(), { name: 'DomainError', message }));
}

test('the client of the CLI and the console names no calls for a missing topic', async () => {
  await using plain = await connectNode({ url, [isInteractive]: true });
  await assert.rejects(plain.producer().send('nope', 'v'), { code: 'TOPIC_NOT_FOUND', message: /no topic nope$/ });
});

test('a value that is not JSON ends run with a SyntaxError that has its position, and no control characters', async () => {
  const running = client.consumer({ ...texts, group: 'failing' }).run({ eachRecord: ({ value }) => value });
  await assert.rejects(running, (error) => {
    assert.ok(error instanceof SyntaxError);
    assert.match(error.message, /the value at topic texts, partition 0, offset 1\. To skip .*deadLetterTopic/);
    assert.doesNotMatch(error.message, /\p{Cc}/u);
    assert.deepEqual(error.fleetmqRecord, { topic: 'texts', partition: 0, offset: 1 });
    return true;
  });
});

test('both ways to skip that record work', async () => {
  const values = [];
  const eachRecord = (record) => values.push(record.value);
  await client.consumer({ ...texts, group: 'letters' }).run({ eachRecord, deadLetterTopic: 'failed' });
  function catching(record) {
    try {
      eachRecord(record);
    } catch {
      values.push('skipped');
    }
  }
  await client.consumer({ ...texts, group: 'catching' }).run({ eachRecord: catching });
  assert.deepEqual(values, [1, 3, 1, 'skipped', 3]);
});

test("keys, protobuf and a query's records have the position too, and an own codec's error stays the same", async () => {
  const second = async (options) => (await Array.fromAsync(client.consumer({ ...texts, ...options })))[1];
  const keyed = await second({ key: codec.json() });
  assert.throws(() => keyed.key, /the key at topic texts, partition 0, offset 1/);
  const message = await second({ value: codec.protobuf(StringValueSchema) });
  assert.throws(() => message.value, /the value at topic texts, partition 0, offset 1/);
  const [, found] = await client.query({ topic: 'texts', value: codec.json() }).toArray();
  assert.throws(() => found.value, { name: 'SyntaxError', message: /offset 1\. To skip .*record\.value$/ });

  const own = new Error('not an order');
  const refused = await second({ value: { encode: codec.string.encode, decode: () => raise(own) } });
  assert.throws(
    () => refused.value,
    (error) => error === own,
  );
  assert.equal(own.message, 'not an order');
  assert.equal(own.fleetmqRecord.offset, 1);
});

for (const [entry, open] of Object.entries({ root: connect, node: connectNode })) {
  test(`connect warns once of a closed port, long before its timeout (${entry})`, async (t) => {
    const { mock } = t.mock.method(console, 'warn', () => undefined);
    const address = await closedAddress();
    const stop = new AbortController();
    const connecting = open({ url: address, timeoutMs: 600_000, signal: stop.signal });
    await waitFor('a warning', () => mock.callCount() > 0);
    stop.abort();
    await assert.rejects(connecting, { code: 'CANCELLED' });
    assert.match(mock.calls[0].arguments[0], new RegExp(`cannot reach ${address}.*ECONNREFUSED.*fleetmq server`));

    await assert.rejects(open({ url: address, timeoutMs: 500 }), /cannot reach/);
    assert.equal(mock.callCount(), 2);
  });
}

test('connect does not warn if another of its gateways responds', async (t) => {
  const { mock } = t.mock.method(console, 'warn', () => undefined);
  await using _client = await connect({ url: [await closedAddress(), url] });
  assert.equal(mock.callCount(), 0);
});

test('admin.topics has the names of admin.queues', async () => {
  await admin.topics.create('orders', { partitions: 2 });
  await admin.topics.addPartitions('orders', 3);
  await admin.topics.configure('orders', { config: { 'retention.ms': '86400000' } });
  const { topic, config } = await admin.topics.describe('orders');
  assert.equal(topic.partitions.length, 3);
  assert.equal(config.find(({ name }) => name === 'retention.ms').value, '86400000');
  assert.equal((await admin.topics.list({ prefix: 'ord' })).length, 1);
  await admin.topics.delete('orders');
  assert.deepEqual(await admin.topics.list({ prefix: 'ord' }), []);
});

test("a worker's error listener replaces the warning and the unhandled rejection, but not onError", async (t) => {
  const { mock } = t.mock.method(console, 'warn', () => undefined);
  const seen = [];
  const listening = client.queue('nope').work(() => undefined);
  listening.on('error', ({ code }) => seen.push(`listener ${code}`));
  await waitFor('the listener is called', () => seen.length === 1);
  const both = client.queue('nope').work(() => undefined, { onError: ({ code }) => seen.push(`option ${code}`) });
  both.on('error', ({ code }) => seen.push(`listener ${code}`));
  await waitFor('both are called', () => seen.length === 3);
  assert.deepEqual(seen, ['listener TOPIC_NOT_FOUND', 'listener TOPIC_NOT_FOUND', 'option TOPIC_NOT_FOUND']);
  assert.equal(mock.callCount(), 0);
  await assert.rejects(listening.done, { code: 'TOPIC_NOT_FOUND' });
});

test("a worker reports progress, and a failing listener but not a handler's error as an error", async () => {
  await admin.queues.create('exports', { attempts: 1 });
  const queue = client.queue('exports');
  await using worker = queue.work(async (job) => {
    await job.updateProgress(50);
    throw new Error('the handler failed');
  });
  const seen = [];
  worker.on('progress', (_job, progress) => seen.push(progress));
  worker.on('failed', () => raise(new Error('oops')));
  worker.on('error', ({ message }) => seen.push(message));
  await queue.add('job');
  await waitFor('both events', () => seen.length === 2);
  assert.deepEqual(seen, [50, 'a "failed" listener failed: Error: oops']);
});

function raise(error) {
  throw error;
}
