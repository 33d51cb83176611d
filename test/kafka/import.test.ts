/** `fleetmq import kafka` from one cluster, through Kafka's protocol, into another that has a backup. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { ApiVersions, OffsetCommit, OffsetFetch } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { run } from '../../apps/cli/src/program.ts';
import { commandsFor, testTerminal } from '../../apps/cli/src/testing/terminal.ts';
import { readAll, restore, startBackedUp, storeDirectory } from '../backup/cluster.ts';
import { connectWire } from './testing/wire-client.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const settings = { broker: { 'groups.partitions': 1, 'transactions.partitions': 1 } };
const source = stack.use(await startFleet({ controllers: 1, brokers: 1, settings }));
const target = stack.use(
  await startBackedUp(stack.use(storeDirectory()).path, {
    brokers: 2,
    broker: { 'broker.retention-check-ms': '200ms' },
  }),
);
const [from, to] = [stack.use(await connectWire(source.url)), stack.use(await connectWire(target.url))];
// A gateway closes a connection that never sends anything.
await Promise.all([from.call(ApiVersions, {}, 0), to.call(ApiVersions, {}, 0)]);
const { execute, succeed } = commandsFor(target.url);
const importing = (...args) => [
  'import',
  'kafka',
  '--bootstrap-server',
  new URL(source.url).host,
  '--settle',
  '1ms',
  ...args,
];

async function recordsOf(wire, topic, start = 0) {
  const all = [];
  for (let offset = start; offset !== undefined;) {
    const { records, nextOffset, error } = await wire.fetch(topic, offset);
    assert.equal(error, 'NONE');
    all.push(...records.filter((each) => each.offset >= start));
    offset = nextOffset;
  }
  return all;
}

test('records, settings and groups arrive at the same offsets, and a backup restores them', async () => {
  const { admin } = source.client;
  await admin.clusterConfig.alter({ config: { 'retention.ms': '-1' } });
  await admin.topics.create('a-plain', { partitions: 2 });
  await admin.topics.create('a-stamped', { config: { 'message.timestamp.type': 'LogAppendTime' } });
  await admin.topics.create('a-emptied');
  const headers = [
    ['h', null],
    ['h', Buffer.from('x')],
    ['', Buffer.alloc(0)],
  ];
  const records = [{ value: 'gone' }, { key: 'k', value: null, headers, timestampMs: 1e12 }, { key: '', value: '' }];
  const compression = { type: 1, compress: gzipSync };
  for (const topic of ['a-plain', 'a-stamped', 'a-emptied']) {
    await from.produce(topic, records);
    await from.produce(topic, [{ value: 'z'.repeat(5_000) }], { compression });
  }
  await admin.deleteRecords([
    { topic: 'a-plain', partition: 0, beforeOffset: 1 },
    { topic: 'a-emptied', partition: 0, beforeOffset: 4 },
  ]);
  const partitions = [{ partitionIndex: 0, committedOffset: 2n, committedMetadata: 'note' }];
  await from.call(
    OffsetCommit,
    { groupId: 'billing', generationIdOrMemberEpoch: -1, topics: [{ name: 'a-plain', partitions }] },
    8,
  );

  const plan = await succeed(importing('-t', 'a-*', '--dry-run'));
  assert.match(plan, /a-plain +2 +1 +3 .*billing +1.*all topics: the brokers' default retention.ms=-1/s);
  assert.deepEqual(await target.client.admin.topics.list(), []);
  const report = JSON.parse(await succeed(importing('-t', 'a-*', '-r', '2', '-o', 'json')));
  assert.equal(report.copiedRecords, 7);
  assert.deepEqual(report.topics[0].partitions, [{ partition: 0, startOffset: '4', endOffset: '4' }]);
  assert.deepEqual(await recordsOf(to, 'a-plain', 1), await recordsOf(from, 'a-plain', 1));
  assert.deepEqual(await recordsOf(to, 'a-stamped'), await recordsOf(from, 'a-stamped'));
  assert.equal((await recordsOf(to, 'a-plain'))[0].offset, 1);
  assert.equal(await to.produce('a-emptied', [{ value: 'next' }]), 4);
  const [committed] = (await to.call(OffsetFetch, { groupId: 'billing', topics: null }, 7)).topics[0].partitions;
  assert.deepEqual([committed.committedOffset, committed.metadata], [2n, 'note']);
  assert.match((await execute(importing('-t', 'a-*'))).err, /TOPIC_ALREADY_EXISTS.*a-plain/);

  await target.client.admin.backup.sync();
  await restore(target.client, { topic: 'a-plain', as: 'restored' });
  await waitFor('the gateway has the topic', async () => (await to.fetch('restored', 1)).error === 'NONE');
  assert.deepEqual(await recordsOf(to, 'restored', 1), await recordsOf(from, 'a-plain', 1));
});

test('an open transaction keeps the topics closed, and a second command finishes what --follow has copied', async () => {
  await source.client.admin.topics.create('b-paid');
  await using producer = source.client.transactionalProducer({ transactionalId: 'payer' });
  await producer.transaction((transaction) => transaction.send('b-paid', 'kept'));
  const aborted = producer.transaction(async (transaction) => {
    await transaction.send('b-paid', 'aborted');
    const { code, err } = await execute(importing('-t', 'b-*'));
    assert.deepEqual([code, /SOURCE_ACTIVE.*open transaction in b-paid-0 from offset 2/.test(err)], [1, true], err);
    throw new Error('roll back');
  });
  await assert.rejects(aborted, /roll back/);
  assert.match(await succeed(['topic', 'list']), /b-paid .* import-\d+/);
  assert.match(await succeed(['cluster', 'health']), /warning: import-.*keeps 1 topic closed.*--abandon/s);
  assert.match((await execute(['topic', 'describe', 'b-paid'])).err, /until its import finishes/);
  assert.deepEqual(await target.client.admin.backup.unfinishedRestores(), []);

  const terminal = testTerminal({ url: target.url });
  const following = run(terminal, importing('-t', 'b-*', '--follow'));
  await waitFor('it has caught up', () => terminal.err().includes('following Kafka'));
  await source.client.admin.topics.create('b-later');
  await source.client.admin.topics.addPartitions('b-paid', 2);
  await waitFor('it has found the topic', () => terminal.err().includes('adding the new topic b-later'));
  await from.produce('b-paid', [{ value: 'last' }]);
  await succeed(importing('-t', 'b-*'));
  assert.equal(await following, 0, terminal.err());
  const copied = (await recordsOf(to, 'b-paid')).map(({ offset, value }) => `${offset} ${value}`);
  assert.deepEqual(copied, ['0 kept', '4 last']);
  assert.equal((await target.client.admin.topics.describe('b-paid')).topic.partitions.length, 2);
});

test('a tiered topic is compared and opened although its records have moved to the store', async () => {
  const config = { 'segment.bytes': '4096', 'retention.ms': '-1' };
  await source.client.admin.topics.create('c-tiered', { config });
  for (let index = 0; index < 4; index++)
    await from.produce('c-tiered', [{ value: 'v'.repeat(70_000), timestampMs: 1e12 }]);
  const terminal = testTerminal({ url: target.url });
  const following = run(terminal, importing('-t', 'c-*', '--follow'));
  await waitFor('it has caught up', () => terminal.err().includes('following Kafka'));
  terminal.interrupt();
  await following;
  const { admin } = target.client;
  await admin.topics.configure('c-tiered', { config: { 'remote.storage.enable': 'true', 'local.retention.ms': '1' } });
  await waitFor('all records are in the store', async () => {
    const [usage] = (await admin.metrics.topics()).topics.filter(({ topic }) => topic === 'c-tiered');
    return usage?.remoteBytes > 280_000;
  });
  await succeed(importing('-t', 'c-*'));
  const copied = (await readAll(target.client, 'c-tiered')).map(({ offset, value }) => `${offset} ${value.length}`);
  assert.deepEqual(copied, ['0 70000', '1 70000', '2 70000', '3 70000']);
});
