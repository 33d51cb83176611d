/** Plain JavaScript may pass anything: a mistake is refused with its name. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { connect as connectWeb } from '../web.ts';

const cluster = await FakeCluster.start({ topics: { t: 1, copy: 1 } });
const { url } = cluster;
const client = await connect({ url });
const { admin } = client;
const producer = client.producer({ lingerMs: 0 });
after(() => client.close().then(() => cluster[Symbol.asyncDispose]()));

async function assertRefused(code, cases) {
  for (const [call, message] of cases) await assert.rejects(async () => call(), { code, message }, String(call));
}

test('refuses misspelled and invalid options', () =>
  assertRefused('INVALID_CONFIG', [
    [() => connect(url), /expected an object/],
    [() => connect({ url, clientID: 'x' }), /"clientID": did you mean clientId/],
    [() => connect({ url, ssl: true }), /"ssl": use an https/],
    [() => connect({ url, ping: 'false' }), /ping is "false"/],
    [() => connect({ url, clientId: 7 }), /clientId is 7/],
    [() => connectWeb({ url, protocol: 'grpc' }), /protocol is "grpc"/],
    [() => client.producer({ ack: 'all' }), /"ack": did you mean acks/],
    [() => client.producer({ idempotent: 'no' }), /idempotent is "no"/],
    [() => client.producer({ value: codec.json }), /value is a function/],
    [() => client.transactionalProducer({}), /transactionalId is undefined/],
  ]));

test('refuses invalid records, and sends nothing', async () => {
  await assertRefused('INVALID_REQUEST', [
    [() => producer.send('t', 'v', { header: {} }), /"header": did you mean headers/],
    [() => producer.trySend('t', 'v', { timestampMs: 1 }), /"timestampMs": did you mean timestamp/],
    [() => producer.send('t', 'v', 'key'), /"key", expected an object/],
    [() => producer.send({ topic: 't', messages: [] }), /expected a topic and a value/],
    [() => producer.send([{ topic: 't', value: 'v' }], { key: 'k' }), /takes no options/],
    [
      () =>
        producer.send([
          { topic: 't', value: 'v' },
          { topic: 't', value: 'v', kye: 1 },
        ]),
      /records\[1\]: .*"kye"/,
    ],
    [() => producer.sendBatch([{ value: 'v' }]), /records\[0\]: topic is undefined/],
    [() => producer.sendBatch([{ topic: 't' }]), /invalid value: undefined/],
    [() => producer.sendBatch({ topic: 't', value: 'v' }), /records is an object/],
    [() => producer.send('t', 'v', { key: '\ud83d' }), /invalid key: .* lone surrogate/],
    [() => producer.send('t', 'v', { headers: { h: '\ud83d' } }), /header h has a lone surrogate/],
    [() => producer.send('t', 'v', { headers: { '\ud83d': 'v' } }), /header name/],
    [() => producer.send('t', 'v', { headers: ['ab'] }), /a header is "ab"/],
    [() => producer.send('t', 'v', { headers: 'a=b' }), /headers is "a=b"/],
    [() => producer.send('t', 'v', { partition: '0' }), /partition is "0"/],
    [() => producer.send('t', new Uint16Array(1)), /a Uint16Array/],
    ...['', true, [], '2026-01-01'].map((timestamp) => [() => producer.send('t', 'v', { timestamp }), /timestamp is/]),
    [() => producer.flush({ timeout: 5 }), /did you mean timeoutMs/],
    [() => producer.close(5000), /given 5000/],
    [() => client.consumer('t'), /given "t"/],
  ]);
  assert.deepEqual([producer.buffered.records, cluster.seen.length], [0, 0]);
});

test('refuses invalid admin arguments before it changes anything', () =>
  assertRefused('INVALID_REQUEST', [
    [() => admin.topics.create('n', { numPartitions: 3 }), /did you mean partitions/],
    [() => admin.topics.create('n', { partitions: 0 }), /partitions is 0/],
    [() => admin.topics.create('n', { config: new Map() }), /config is a Map/],
    [() => admin.topics.create('n', { config: { 'retention.ms': Number.NaN } }), /retention.ms is NaN/],
    [() => admin.topics.create({ topic: 'n' }), /name is an object/],
    [() => admin.topics.delete('t', { validateOnly: true }), /"validateOnly"/],
    [() => admin.deleteRecords([{ topic: 't', partition: 0, beforeOffset: 1 }], { dryRun: true }), /"dryRun"/],
    [() => admin.deleteRecords([{ topic: 't', beforeOffset: 1 }]), /partition is undefined/],
    [() => admin.topics.configure('t', { 'retention.ms': '1' }), /"retention.ms": put settings in/],
    [() => admin.clusterConfig.alter({ remove: 'retention.ms' }), /remove is "retention.ms"/],
    [() => admin.unregisterBroker(1, { force: 'false' }), /force is "false"/],
    [() => admin.leaders.elect([{ topic: 't', partition: 0, leader: 2 }]), /did you mean leaderId/],
    [() => admin.reassignments.start([{ topic: 't', partition: 0, replicas: [1], replicationFactor: 2 }]), /lists 1/],
    [() => admin.features.update({ dryRun: true }), /"dryRun"/],
    [() => admin.topics.list({ timeoutMs: Number.NaN }), /timeoutMs is NaN/],
  ]));

test('accepts the other forms that JavaScript offers', async () => {
  const options = { timeoutMs: Number.POSITIVE_INFINITY };
  await admin.topics.create('n', options);
  await admin.topics.describe('n', options);
  await admin.topics.delete('n', options);
  const record = { topic: 't', value: 'v', headers: new Map([['h', '1']]), timestamp: '5000', partition: null };
  const receipt = await producer.send(record);
  assert.equal((await admin.listOffsets([receipt], 'latest', options))[0].offset, 1);
  const read = (topic) => Array.fromAsync(client.consumer({ topic, from: 'earliest', until: 'end' }));
  const [original] = await read('t');
  await producer.send('copy', original.value, { headers: original.headers, timestamp: null });
  const [copy] = await read('copy');
  assert.equal(original.timestampMs, 5000);
  assert.ok(copy.timestampMs > 1e12, 'a null timestamp means now');
  assert.deepEqual(
    copy.headers.map(({ key, value }) => [key, codec.string.decode(value)]),
    [['h', '1']],
  );
  await client.consumer({ topic: 't' }).close('SIGTERM');
});
