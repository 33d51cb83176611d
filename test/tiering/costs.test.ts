/** What readers download and what writers upload. The memory limit shrinks the broker's cache to 8 MiB. */
import assert from 'node:assert/strict';
import { after, mock, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import kafkajs from 'kafkajs';

// Modules read the limit when they load. The guard of child processes keeps the real one, since this process holds everything.
await import('../../packages/shared/runtime/job-process.ts');
mock.method(process, 'constrainedMemory', () => 340 * 2 ** 20);
const { DirectoryStore } = await import('../../services/broker/src/stores/directory-store.ts');
const { objectsOf, startBackedUp, storeDirectory } = await import('../backup/cluster.ts');
const { stubOf } = await import('../messages/testing/calls.ts');
const { patiently } = await import('./cluster.ts');

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const store = stack.use(storeDirectory());
const fleet = stack.use(await startBackedUp(store.path, { broker: { 'broker.retention-check-ms': '200ms' } }));
const { client } = fleet;
const { admin } = client;
const [topic, partitions, perPartition, recordBytes] = ['replayed', 20, 100, 12_000];
const total = partitions * perPartition;

const totals = { bytes: 0, requests: 0 };
const budgets = new Set<string>();
const { get } = DirectoryStore.prototype;
// A mock would keep every result.
DirectoryStore.prototype.get = function (key, signal, range, budget = 'uploads') {
  if (key.includes('/remote/')) budgets.add(`${range ? 'ranges' : 'objects'}: ${budget}`);
  if (key.includes('/remote/') && range)
    Object.assign(totals, { bytes: totals.bytes + range.length, requests: totals.requests + 1 });
  return get.call(this, key, signal, range, budget);
};

function untilRemote(name: string) {
  const isEmpty = async () =>
    (await admin.listOffsets(name, 'latest', { sizes: true })).every((each) => !each.sizeBytes);
  return waitFor(`${name} to leave the disk`, isEmpty, { ...patiently, timeoutMs: 180_000 });
}

await admin.topics.create(topic, { partitions });
{
  await using producer = client.producer({ compression: 'none' });
  for (let index = 0; index < perPartition; index++) {
    const record = { topic, key: `key-${index % 5}`, value: Buffer.alloc(recordBytes, 'x') };
    await producer.send(Array.from({ length: partitions }, (_, partition) => ({ ...record, partition })));
  }
}
await admin.topics.configure(topic, { config: { 'remote.storage.enable': 'true', 'local.retention.ms': '1' } });
await untilRemote(topic);

async function kafka(groupId: string, options = {}): Promise<number[]> {
  const { Kafka, logLevel } = kafkajs;
  const consumer = new Kafka({ brokers: fleet.kafkaBrokers, logLevel: logLevel.NOTHING }).consumer({
    groupId,
    maxWaitTimeInMs: 200,
    ...options,
  });
  const seen = [];
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ autoCommit: false, eachMessage: async ({ partition }) => void seen.push(partition) });
  await waitFor('the replay', () => seen.length >= total, { timeoutMs: 180_000 }).finally(() => consumer.disconnect());
  return seen;
}

async function pull(): Promise<number[]> {
  await using stub = stubOf(fleet.url);
  const seen = [];
  for (let cursor = ''; seen.length < total;) {
    const response = await stub.pull({ topic, cursor });
    cursor = response.cursor;
    seen.push(...response.messages.map(({ partition }) => partition));
  }
  return seen;
}

const partitionsOf = (records) => Array.fromAsync(records, ({ partition }) => partition);
const consume = (options = {}) => partitionsOf(client.consumer({ topic, from: 'earliest', until: 'end', ...options }));
const query = (options = {}) => partitionsOf(client.query({ topic, limit: total, ...options }));

for (const [name, readers, count = total] of [
  ['a Kafka consumer', [() => kafka('default')]],
  ['a Kafka consumer with small fetches', [() => kafka('small', { maxBytesPerPartition: 16_384 })]],
  ['a consumer', [consume]],
  ['a group', [() => consume({ group: 'group' })]],
  ['Pull', [pull]],
  ['a query', [query]],
  ['a backward query', [() => query({ newestFirst: true })]],
  ['a reader of one key', [() => consume({ onlyKeys: ['key-1'] })], total / 5],
  ['a Kafka consumer beside a query', [() => kafka('beside'), query]],
]) {
  test(`${name} downloads each old byte about once`, async (t) => {
    Object.assign(totals, { bytes: 0, requests: 0 });
    for (const seen of await Promise.all(readers.map((read) => read()))) assert.equal(seen.length, count);
    const readBytes = readers.length * total * recordBytes;
    t.diagnostic(`${(totals.bytes / readBytes).toFixed(2)} times, in ${totals.requests} requests`);
    assert.ok(totals.bytes <= 1.3 * readBytes, `${totals.bytes / readBytes} times`);
    assert.ok(totals.requests <= readBytes / 24_000, `${totals.requests} requests`);
  });
}

test('readers use the budget for reads, and offloading that for uploads', () => {
  assert.deepEqual([...budgets].sort(), ['objects: uploads', 'ranges: reads']);
});

for (const [name, config] of [
  ['a tiny local retention', { 'local.retention.ms': '1' }],
  ['tiny segments', { 'local.retention.bytes': '0', 'segment.bytes': '4096' }],
]) {
  test(`a trickle with ${name} does not cost objects in every round`, async () => {
    const trickle = name.replaceAll(' ', '-');
    await admin.topics.create(trickle, { partitions: 1, config: { 'remote.storage.enable': 'true', ...config } });
    const { topicId } = (await admin.topics.describe(trickle)).topic;
    await using producer = client.producer({ compression: 'none' });
    const startMs = performance.now();
    for (let index = 0; index < 30; index++) {
      await producer.send({ topic: trickle, value: Buffer.alloc(3_000) });
      for (let round = 0; round < 3; round++) await admin.backup.sync();
    }
    await untilRemote(trickle);
    // The pauses double up to 6 s.
    const offloadsMax = 7 + (performance.now() - startMs) / 6_000;
    // The segments that the backup already has leave at once, and the rest of their offload in a second object.
    for (const [kind, objectsMax] of Object.entries({ chunks: offloadsMax, remote: 2 * offloadsMax })) {
      const { length } = objectsOf(store.path, kind).filter((path) => path.includes(topicId));
      assert.ok(length > 0 && length <= objectsMax, `${length} objects in ${kind}`);
    }
  });
}
